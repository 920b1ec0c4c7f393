package bench

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
)

// Options configures a run. The flags of the command set them; see Command.
type Options struct {
	// Connection is the connection to an existing server. Its Target is a single host:port, with or without dns:///
	// or static:///, because the other clients support nothing else. Without a target the run starts ServerBinary,
	// and connects to it without encryption and key.
	Connection   vector.Config
	ServerBinary string
	// ServerPID is the process id of the server behind the target, to read its processor time if it runs on this
	// machine. 0 means none.
	ServerPID int

	Tier     string
	Profiles []string
	Phases   []string
	// Against lists the Opponents to compare with, which must be available, or is "all" for those that are.
	Against []string

	// Rounds is the number of repetitions of the timed phases, Builds how often the graph is built, and Pairs the
	// number of pairs of a comparison.
	Rounds, Builds, Pairs int
	// Level is the total time of all rounds of a level of load.
	Level time.Duration
	EFs   []int
	// Points overrides the number of points of the tier, and Queries the default of 1,000 queries. 0 keeps the
	// defaults.
	Points, Queries int
	// Vectors is a file to use instead of the word vectors and the synthetic ones; see wordvectors.ReadExport.
	Vectors string
	// IdleConnections is the number of connections in the idle phase.
	IdleConnections int

	// Installations are what PhaseInstalled measures, with collections of each of the Sizes. Without Vectors, these have
	// synthetic vectors of so many Dimensions.
	Installations []string
	Sizes         []int
	Dimensions    int

	Python, Bfb, Helm string
	// CPUProfile is a file for a profile of the benchmark's own processor time, with the client under test as a
	// label of the samples. "" writes none.
	CPUProfile string
	// Out is the directory of the report, and Docs that of the performance.md which gets its tables, or "".
	Out, Docs string
	// Progress receives progress messages unless it is nil.
	Progress io.Writer

	// rehearsal, unless nil, is the data of a run against a server that builds no graph, which is then not asserted.
	// Its figures say nothing; that the phases work can be tested without a real server.
	rehearsal *data
}

// tiers are numbers of points: for a change, for continuous integration, and for a person with an hour.
var tiers = map[string]int{"quick": 20_000, "standard": 100_000, "full": 340_000}

// The phases, in the order in which they run.
const (
	PhaseInstalled = "installed"
	PhaseFilters   = "filters"
	PhaseCreate    = "create"
	PhaseCompare   = "compare"
	PhaseIngest    = "ingest"
	PhaseExact     = "exact"
	PhaseBatch     = "batch"
	PhaseIdle      = "idle"
	PhaseGuide     = "guide"
	PhaseDuring    = "during-ingest"
	PhaseRestart   = "restart"
)

// Phases returns all phases in the order in which they run. The run always builds and checks the graph before every
// phase except the first three. PhaseFilters is not among them: it waits for tend, and runs only on request.
func Phases() []string {
	return []string{
		PhaseInstalled, PhaseCreate, PhaseCompare, PhaseIngest, PhaseExact, PhaseBatch, PhaseIdle, PhaseGuide, PhaseDuring, PhaseRestart,
	}
}

// againstAll names all opponents that are there.
const againstAll = "all"

// Opponents returns the valid names of Options.Against: five ways to load, and three to search.
func Opponents() []string {
	return []string{againstNaive1, againstNaive64, againstRaw, againstPython, againstBfb, againstRawSearch, againstRawHits, againstExact}
}

// Profile configures how the graph is built and searched.
type Profile struct {
	Name string `json:"name"`
	// M and EFConstruct build the graph; EF searches it where a phase does not vary it.
	M           int `json:"m"`
	EFConstruct int `json:"ef_construct"`
	EF          int `json:"ef"`
	// OnDisk leaves the vectors on disk, and searches with 8-bit copies in memory.
	OnDisk bool `json:"vectors_on_disk,omitempty"`
	// Recall is the bar for recall@10 at EF; 0 where there is none. It stems from the same graphs in hnswlib over
	// 50,000 vectors of the same kind: .954, .997 and 1.000, less what a larger set costs.
	Recall float64 `json:"recall_bar,omitempty"`
}

func profiles() map[string]Profile {
	return map[string]Profile{
		"default":     {Name: "default", M: 16, EFConstruct: 100, EF: 128, Recall: 0.93},
		"development": {Name: "development", M: 48, EFConstruct: 512, EF: 256, Recall: 0.98},
		"production":  {Name: "production", M: 64, EFConstruct: 1024, EF: 512, Recall: 0.99},
		"tuned":       {Name: "tuned", M: 32, EFConstruct: 256, EF: 128},
		"low-memory":  {Name: "low-memory", M: 16, EFConstruct: 100, EF: 128, OnDisk: true},
	}
}

// What the collections of a run have in common: two shards of two segments, which is what two processors can search
// at a time, and thresholds of 1,000 KiB of vectors a segment, which a set of 20,000 reaches and the server's own
// 10,000 KiB does not.
const (
	shards      = 2
	segments    = 2
	indexFrom   = 1000
	recallAt    = 10
	truthDepth  = 100
	indexedPart = 0.99
)

// Validate checks everything that does not depend on the server.
func (o Options) Validate() error {
	var errs []error
	check := func(ok bool, format string, values ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, values...))
		}
	}
	target := o.Connection.Target
	check(target != "" || o.ServerBinary != "",
		"there is no server: name one with --target, or a binary to start with --server-binary or QDRANT_BIN")
	if target != "" {
		_, _, err := splitTarget(target)
		check(err == nil, "--target: %w", err)
	}
	check(target != "" || o.ServerPID == 0, "--server-pid: without --target the process is known")
	_, known := tiers[o.Tier]
	check(known, "--tier %q: there are %s", o.Tier, strings.Join(slices.Sorted(maps.Keys(tiers)), ", "))
	check(len(o.Profiles) > 0, "--profile: at least one is needed")
	for _, name := range o.Profiles {
		_, known := profiles()[name]
		check(known, "--profile %q: there are %s", name, strings.Join(slices.Sorted(maps.Keys(profiles())), ", "))
	}
	phases := append(Phases(), PhaseFilters)
	check(subset(o.Phases, phases), "--phases %v: there are %s", o.Phases, strings.Join(phases, ", "))
	check(subset(o.Against, append(Opponents(), againstAll)), "--against %v: there are %s; or %s", o.Against, strings.Join(Opponents(), ", "), againstAll)
	check(o.Rounds >= 1, "--rounds %d: at least 1", o.Rounds)
	check(o.Builds >= 1, "--builds %d: at least 1", o.Builds)
	check(o.Pairs >= 1, "--pairs %d: at least 1", o.Pairs)
	check(o.Level >= 100*time.Millisecond, "--seconds %v: at least 0.1", o.Level.Seconds())
	check(len(o.EFs) > 0 && slices.Min(o.EFs) >= recallAt, "--ef %v: numbers of at least %d", o.EFs, recallAt)
	check(subset(o.Installations, installationNames()), "--installations %v: there are %s", o.Installations, strings.Join(installationNames(), ", "))
	if len(o.Installations) > 0 {
		check(len(o.Sizes) > 0 && slices.Min(o.Sizes) >= 1000, "--sizes %v: numbers of at least 1000", o.Sizes)
		check(o.Dimensions >= 1, "--dimensions %d: at least 1", o.Dimensions)
	}
	check(o.Points == 0 || o.Points >= 1000, "--points %d: at least 1000", o.Points)
	check(o.Queries >= 0 && o.Queries <= wordvectors.Queries, "--queries %d: 1 to %d", o.Queries, wordvectors.Queries)
	check(o.IdleConnections >= 1, "--idle %d: at least 1", o.IdleConnections)
	check(o.Out != "", "--out: a directory is needed")
	return errors.Join(errs...)
}

func subset(some, all []string) bool {
	return !slices.ContainsFunc(some, func(s string) bool { return !slices.Contains(all, s) })
}

// points is the size of the base.
func (o Options) points() int {
	if o.Points > 0 {
		return o.Points
	}
	return tiers[o.Tier]
}

func (o Options) runs(phase string) bool { return slices.Contains(o.Phases, phase) }

// round is the time for one round of a level.
func (o Options) round() time.Duration { return o.Level / time.Duration(o.Rounds) }

// thresholdKiB is indexFrom, or less for sets that are too small for it: half of what a segment holds.
func thresholdKiB(points int) int {
	segment := points * wordvectors.Dim * 4 / 1024 / (shards * segments)
	return max(1, min(indexFrom, segment/2))
}

// hasOwnVectors is true if the run has only phases that start their own clusters.
func (o Options) hasOwnVectors() bool {
	return len(o.Phases) > 0 && !slices.ContainsFunc(o.Phases, func(phase string) bool { return phase != PhaseInstalled && phase != PhaseFilters })
}

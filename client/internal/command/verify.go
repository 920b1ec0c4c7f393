package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vector/tune"
)

// verifyOptions holds the flags of verify and promote.
type verifyOptions struct {
	points, minPoints uint64
	recall, hitRate   float64
	searches          tune.Options
	queries, output   string
	filter            string
	allowDegenerate   bool
	wait              time.Duration
	embedding         embedding
}

// verdict is the result in JSON.
type verdict struct {
	Collection string    `json:"collection"`
	Passed     bool      `json:"passed"`
	Checks     []finding `json:"checks"`
}

type finding struct {
	Check  string  `json:"check"`
	Passed bool    `json:"passed"`
	Value  float64 `json:"value"`
	Detail string  `json:"detail"`
}

func verifyCommand(p Process) *cobra.Command {
	o := &verifyOptions{}
	cmd := command(p, "verify COLLECTION", "Check the count, index, recall and expected hits of a collection", commandline.Arguments(1, 1), o.define, o.run)
	cmd.Long = "Wait for the index of a collection, and check its count, index, scores, vectors, recall and expected hits. The exit code is 1 if a check fails. " +
		"It also measures the recall with filters on each indexed field.\n" +
		"In a copy that vector copy has made, it records the result, so that the last pass does without these checks.\n\n" +
		"Each line of --queries has a text, a vector or the ID of a point (like), and the IDs that must be among the hits:\n\n" +
		`  {"text": "my disk is too small", "expect": [17, "grow.md"]}`
	return cmd
}

func (o *verifyOptions) define(f *commandline.Set) {
	f.Uint64Var(&o.points, "points", 0, "exact number of points")
	f.Uint64Var(&o.minPoints, "min-points", 1, "least number of points")
	f.Float64Var(&o.recall, "recall", 0.95, "least recall with the collection's search parameters; 0 skips the check, and all exact searches")
	f.IntVar(&o.searches.Sample, "sample", 200, "number of random points that measure the recall")
	f.IntVar(&o.searches.Limit, "limit", 10, "number of hits of a search")
	f.StringVar(&o.searches.Vector, "vector-name", "", "name of the vector in the collection; by default the unnamed or the only vector")
	f.StringVar(&o.queries, "queries", "", "JSON lines with queries and their expected hits")
	f.Float64Var(&o.hitRate, "hit-rate", 1, "least share of --queries that find all their expected hits")
	f.StringVar(&o.filter, "filter", "", "filter of the searches, such as one tenant; see vector query --help")
	f.BoolVar(&o.allowDegenerate, "allow-degenerate", false, "accept vectors that are zero, NaN or mostly equal")
	f.DurationVar(&o.wait, "wait", time.Hour, "how long to wait for the index")
	f.StringVar(&o.output, "output", "text", "text or json")
	o.embedding.define(f)
}

// defaultChecks returns the options of vector verify without flags.
func defaultChecks() *verifyOptions {
	o := &verifyOptions{}
	o.define(commandline.Of(pflag.NewFlagSet("verify", pflag.ContinueOnError)))
	return o
}

func (o *verifyOptions) check() error {
	areShares := min(o.recall, o.hitRate) >= 0 && max(o.recall, o.hitRate) <= 1
	if !areShares || o.searches.Sample < 1 || o.searches.Limit < 1 {
		return commandline.Usage("--recall and --hit-rate must be between 0 and 1, and --sample and --limit positive")
	}
	if _, err := filterOfFlag(o.filter); err != nil {
		return err
	}
	return checkOutput(o.output)
}

func (o *verifyOptions) run(ctx context.Context, s *settings, args []string) (err error) {
	if err := o.check(); err != nil {
		return err
	}
	db, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	v, err := o.verify(ctx, s, db, args[0])
	if err != nil {
		return err
	}
	markVerified(ctx, s, db, v)
	return errors.Join(writeResult(s, o.output, v), v.err())
}

func (o *verifyOptions) verify(ctx context.Context, s *settings, db *vector.DB, name string) (v verdict, err error) {
	expectations, err := readExpectations(o.queries)
	if err != nil {
		return v, err
	}
	c, info, err := openToRead(ctx, db, name)
	if err != nil {
		return v, err
	}
	if o.searches.Vector, err = chooseVector(name, info.Raw, o.searches.Vector); err != nil && (o.recall > 0 || o.queries != "") {
		return v, err
	}
	if o.searches.Filter, err = readableFilter(ctx, o.filter, c, info); err != nil {
		return v, err
	}
	if info, err = o.awaitIndex(ctx, s, c); err != nil {
		return v, err
	}
	points, err := o.checkCount(ctx, s, c, info)
	if err != nil {
		return v, err
	}
	v = verdict{Collection: name, Checks: []finding{points, checkIndex(info.Raw)}}
	hasDense := len(vectorconfig.Dense(info.Raw)) > 0
	samples := !o.allowDegenerate && hasDense
	measures := o.recall > 0 && points.Value > 1 && hasDense
	for _, check := range []struct {
		applies bool
		run     func() (finding, error)
	}{
		{samples, func() (finding, error) { return o.checkScores(ctx, c, info) }},
		{measures, func() (finding, error) { return o.checkRecall(ctx, s, db, name, info) }},
		{needsLinks(info, measures), func() (finding, error) { return o.checkFilters(ctx, db, c, info) }},
		{measures, func() (finding, error) { return o.checkOwnVectors(ctx, s, c, info) }},
		{o.queries != "", func() (finding, error) { return o.checkHits(ctx, s, c, info, expectations) }},
		{samples, func() (finding, error) { return o.checkSample(ctx, c, info) }},
	} {
		if !check.applies {
			continue
		}
		found, err := check.run()
		if err != nil {
			return v, err
		}
		v.Checks = append(v.Checks, found)
	}
	v.Passed = v.err() == nil
	return v, nil
}

// awaitIndex returns the state in which the wait ended, for checkIndex to judge.
func (o *verifyOptions) awaitIndex(ctx context.Context, s *settings, c *vector.Collection[document]) (vector.Info, error) {
	s.note("waiting until the index of collection %s is built", c.Name())
	waiting, cancel := context.WithTimeout(ctx, o.wait)
	defer cancel()
	if info, err := c.AwaitIndexed(waiting); err == nil {
		return info, nil
	}
	return c.Info(ctx)
}

func (o *verifyOptions) checkCount(ctx context.Context, s *settings, c *vector.Collection[document], info vector.Info) (_ finding, err error) {
	points, about := info.Points, "about "
	if !strictmode.RefusesCount(info.Raw) {
		points, err = c.Count(ctx, vector.Filter{})
		about = ""
	}
	passed := points >= o.minPoints
	wanted := "at least " + count(int64(o.minPoints))
	if s.flags.Changed("points") {
		passed = points == o.points
		wanted = count(int64(o.points))
	}
	return finding{"count", passed, float64(points), fmt.Sprintf("%s%s points, expected %s", about, count(int64(points)), wanted)}, err
}

func checkIndex(info *qdrant.CollectionInfo) finding {
	f := finding{Check: "index", Value: float64(info.GetIndexedVectorsCount())}

	switch off := indexingOff(info); {
	case off != "":
		f.Detail = "indexing is switched off: " + off
	case info.GetStatus() != qdrant.CollectionStatus_Green:
		f.Detail = fmt.Sprintf("the status is %s; see vector inspect, or raise --wait", strings.ToLower(info.GetStatus().String()))
	case f.Value == 0:
		f.Passed, f.Detail = true, noGraph(info)
	default:
		f.Passed = true
		f.Detail = fmt.Sprintf("green, %s vectors indexed", count(int64(f.Value)))
	}
	return f
}

func (o *verifyOptions) checkRecall(ctx context.Context, s *settings, db *vector.DB, name string, info vector.Info) (finding, error) {
	o.searches.OnExact = s.exactProgress()
	tuner, err := tune.New(ctx, db, name, o.searches)
	if err != nil {
		return finding{}, fmt.Errorf("%w; --recall 0 skips this check", err)
	}
	m, err := tuner.Measure(ctx)
	return o.judgeRecall(m, hasTenantGraphs(info.Raw, o.searches.Vector)), err
}

func (o *verifyOptions) judgeRecall(m tune.Measurement, ofTenants bool) finding {
	if m.Unknown() {
		return finding{Check: "recall", Detail: fmt.Sprintf("unknown, because all nearest points tie in %d of %d searches; remove the duplicates, or set --recall 0", m.Tied, m.Queries)}
	}
	f := finding{"recall", m.Recall >= o.recall, m.Recall, fmt.Sprintf("%.4f in %d searches, expected at least %g", m.Recall, m.Queries, o.recall)}
	switch {
	case f.Passed:
	case ofTenants && o.filter == "":
		f.Detail += "; " + tenantAdvice
	case o.filter != "":
		f.Detail += "; run vector tune --save with the same --filter"
	default:
		f.Detail += "; run vector tune --save"
	}
	return f
}

func (v *verdict) add(found finding) {
	v.Checks = append(v.Checks, found)
	v.Passed = v.err() == nil
}

// points returns what the first check has counted.
func (v verdict) points() uint64 { return uint64(v.Checks[0].Value) }

func (v verdict) err() error {
	if at := slices.IndexFunc(v.Checks, func(f finding) bool { return !f.Passed }); at >= 0 {
		return fmt.Errorf("collection %s fails the check %s: %s", v.Collection, v.Checks[at].Check, v.Checks[at].Detail)
	}
	return nil
}

func (v verdict) String() string {
	var b strings.Builder
	for _, f := range v.Checks {
		fmt.Fprintf(&b, "%-5s %-7s %s\n", map[bool]string{true: "ok", false: "FAIL"}[f.Passed], f.Check, f.Detail)
	}
	return b.String()
}

// Package sequences runs random sequences of the product's commands on two regions of real servers. A model says what
// each alias must serve and what each token may do. A command may refuse, but it may not succeed and leave the model wrong.
package sequences

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// step is something that an application or an operator does.
type step struct {
	name string
	// weight is how often it occurs in a sequence.
	weight int
	// run updates the model, and returns false if the step was refused or had nothing to work on.
	run func(*world) bool
}

var steps = []step{
	{"write", 9, (*world).write},
	{"delete", 3, (*world).deletePoints},
	{"erase", 4, (*world).erase},
	{"replay", 4, (*world).replay},
	{"expire", 3, (*world).expire},
	{"apply", 2, (*world).apply},
	{"reconcile", 4, (*world).reconcile},
	{"promote", 3, (*world).promote},
	{"rollback", 2, (*world).rollback},
	{"drop", 2, (*world).dropCollection},
	{"backup", 3, (*world).backUp},
	{"restore", 3, (*world).restore},
	{"declare", 5, (*world).declare},
	{"align", 2, (*world).alignValues},
	{"cycle", 4, (*world).cycle},
	{"rejoin", 4, (*world).rejoin},
	{"switch", 3, (*world).switchOver},
	{"failover", 2, (*world).failOver},
}

// TestSequences runs three fixed seeds, and then new ones for SEQUENCES_MINUTES. With SEQUENCES_SEED, it runs only that one.
func TestSequences(t *testing.T) {
	slowtest.Skip(t)
	servertest.RequireBinary(t) // skipped seeds would count as steps that never succeed
	store := objectstore.Start(t, "127.0.0.1")
	succeeded := map[string]int{}
	run := func(seed uint64) bool {
		return t.Run(fmt.Sprint("seed_", seed), func(t *testing.T) { newWorld(t, store, seed).runSequence(succeeded) })
	}
	if seed := setting(t, "SEQUENCES_SEED"); seed != 0 {
		run(seed)
		return
	}
	for seed := range uint64(3) {
		run(1 + seed)
	}
	end := time.Now().Add(time.Duration(setting(t, "SEQUENCES_MINUTES")) * time.Minute)
	for time.Now().Before(end) {
		run(uint64(rand.Uint32()))
	}
	t.Log("steps that succeeded:", succeeded)
	for _, s := range steps {
		assert.Positive(t, succeeded[s.name], "%s was always refused, so nothing is known of it", s.name)
	}
}

// Removing the last token deletes the collection of the ids, and the standby's Secret still has that token.
func TestAFailoverRevivesNoRemovedToken(t *testing.T) {
	slowtest.Skip(t)
	w := newWorld(t, nil, 1)
	w.tend(w.standby)
	w.values = values{keepDays: w.values.keepDays}
	w.upgrade(w.primary, w.values)
	require.True(t, w.cycle())
	w.failOverWith(w.standby.values)
	w.check()
}

func setting(t *testing.T, variable string) uint64 {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return 0
	}
	number, err := strconv.ParseUint(text, 10, 64)
	require.NoError(t, err, variable)
	return number
}

// world is the two regions, and the model of what they must do.
type world struct {
	t *testing.T
	*rand.Rand
	model
	primary, standby *region
	store            *objectstore.MinIO
	// record is the file of the erasures.
	record string
	// serial makes each version of a point and each name of a collection unique.
	serial int
	// history has a line for each step, and the output of its commands.
	history []string
}

func newWorld(t *testing.T, store *objectstore.MinIO, seed uint64) *world {
	t.Helper()
	w := &world{t: t, Rand: rand.New(rand.NewPCG(seed, 0)), model: newModel(), store: store, record: t.TempDir() + "/erasures"}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("make test-sequences SEED=%d repeats this sequence:\n%s", seed, strings.Join(w.history, "\n"))
		}
	})
	peers := 1
	if seed%3 == 0 {
		peers = 2
	}
	w.primary = startRegion(t, fmt.Sprint("east-", seed), peers, w.values)
	w.standby = startRegion(t, fmt.Sprint("west-", seed), peers, w.values)
	w.setRole(w.primary, false)
	w.setRole(w.standby, true)
	w.redeliverTokens()
	for _, alias := range declaredAliases {
		w.writeTo(alias, 20)
	}
	require.True(t, w.cycle(), "the first copy")
	return w
}

func (w *world) runSequence(succeeded map[string]int) {
	var sequence []step
	for _, s := range steps {
		sequence = append(sequence, slices.Repeat([]step{s}, s.weight)...)
	}
	w.Shuffle(len(sequence), func(i, j int) { sequence[i], sequence[j] = sequence[j], sequence[i] })
	for i, s := range sequence {
		w.history = append(w.history, fmt.Sprintf("%d. %s", 1+i, s.name))
		if s.run(w) {
			succeeded[s.name]++
		} else {
			w.note("(not done)")
		}
		w.check()
	}
}

// note adds a detail to the history of the current step.
func (w *world) note(format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		w.history = append(w.history, "      "+strings.TrimSuffix(line, "\n"))
	}
}

func (w *world) oneIn(n int) bool { return w.IntN(n) == 0 }

func oneOf[T any](w *world, choices ...T) T { return choices[w.IntN(len(choices))] }

// target returns the primary, and at times the other region, as for an operator with the wrong context. A command that
// succeeds there has changed what applications must see, and the model takes it at its word.
func (w *world) target() *region {
	if w.oneIn(6) {
		return w.standby
	}
	return w.primary
}

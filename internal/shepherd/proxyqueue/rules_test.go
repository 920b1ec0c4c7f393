package proxyqueue

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// tally is what came of the calls of one stream that ended from some second on.
type tally struct {
	answered, refused, late int
	// work is the share of the servers' time that went into the answers of all streams.
	work float64
}

func (t tally) share() float64 { return float64(t.answered) / float64(t.answered+t.refused+t.late) }

func (m *model) tally(stream, from, until int) (t tally) {
	for _, c := range m.calls {
		switch {
		case !c.done || c.ended < 1000*from || c.ended > 1000*until:
			continue
		case c.stream.number != stream:
		case c.answered:
			t.answered++
		case c.refused:
			t.refused++
		default:
			t.late++
		}
		if c.answered {
			t.work += float64(c.stream.cost) / float64(1000*len(m.free)*(until-from))
		}
	}
	return t
}

// The servers finish 250 single points a second, 40 batches, or 10 large ones.
var (
	single = stream{cost: 12, bytes: 2000}
	batch  = stream{cost: 75, bytes: 150_000}
	large  = stream{cost: 300, bytes: 2_000_000}
)

func (s stream) at(rate float64) stream {
	s.rate = rate
	return s
}

// loading returns 64 patient loaders on the first pod.
func (s stream) loading(from int) stream {
	s.loaders, s.pod, s.patience, s.from = 64, 1, 60, from
	return s
}

func overloadBy(s stream, factor float64) scene {
	other := single.at(6)
	other.key = "other"
	return scene{seconds: 30, streams: []stream{s.at(factor * 3000 / float64(s.cost)), other}}
}

func isAnswered(t *testing.T, m *model) {
	assert.Greater(t, m.tally(0, 10, 30).work, 0.8)
	assert.Greater(t, m.tally(1, 10, 30).share(), 0.75, "the other key")
	assert.Zero(t, m.tally(0, 0, 7).refused, "the first seconds")
}

func failsNone(from int, streams ...int) func(*testing.T, *model) {
	return func(t *testing.T, m *model) {
		for _, stream := range streams {
			got := m.tally(stream, from, 1000)
			assert.Positive(t, got.answered)
			assert.Zero(t, got.refused+got.late, "stream %d: %+v", stream, got)
		}
	}
}

// outlastsStall allows the failures of a client of plain Qdrant, and those of one lease more.
func outlastsStall(seconds int) func(*testing.T, *model) {
	return func(t *testing.T, m *model) {
		assert.Zero(t, m.tally(0, 0, 30).refused)
		assert.Zero(t, m.tally(0, 10+seconds+lease/perSecond+1, 30).late)
	}
}

func TestTheRules(t *testing.T) {
	t.Parallel()
	ordinary, quick := single.at(30), stream{cost: 6, latency: 40, rate: 300, pod: 1}
	ordinary.pod = 2
	later, burst := ordinary, batch.at(120)
	later.from, burst.until = 20, 20
	for name, c := range map[string]struct {
		scene
		check func(*testing.T, *model)
	}{
		"three times the capacity in single points": {overloadBy(single, 3), isAnswered},
		"three times the capacity in batches":       {overloadBy(batch, 3), isAnswered},
		"ten times the capacity": {
			overloadBy(batch, 10), func(t *testing.T, m *model) { assert.Greater(t, m.tally(0, 10, 30).work, 0.7) },
		},
		"impatient loaders that begin together": {
			scene{seconds: 40, streams: []stream{{cost: 600, bytes: 2_000_000, loaders: 64}}},
			func(t *testing.T, m *model) { assert.Greater(t, m.tally(0, 20, 40).work, 0.4) },
		},
		"a thousand calls at once":       {scene{seconds: 10, streams: []stream{{cost: 12, once: 1000, patience: 60, pod: 1}}}, failsNone(0, 0)},
		"nine tenths of the capacity":    {scene{seconds: 300, streams: []stream{batch.at(36)}}, failsNone(0, 0)},
		"a patient overload":             {scene{seconds: 40, streams: []stream{{cost: 75, rate: 80, until: 20, patience: 60}}}, failsNone(0, 0)},
		"slow answers that cost nothing": {scene{seconds: 30, streams: []stream{{cost: 7, latency: 800, rate: 100}}}, failsNone(0, 0)},
		"slow uploads": {
			scene{seconds: 90, streams: []stream{{cost: 30, latency: 4000, bytes: 500_000, loaders: 64, patience: 90, pod: 1}}},
			func(t *testing.T, m *model) { assert.Greater(t, m.tally(0, 60, 90).answered, 30*64/5) },
		},
		"searches of which some are slow": {
			scene{seconds: 30, kind: "searches", streams: []stream{{cost: 7, rate: 100}, {cost: 7, latency: 2000, rate: 10}}}, failsNone(0, 0, 1),
		},
		"a stall of six seconds":          {scene{seconds: 30, stall: 6, streams: []stream{quick}}, outlastsStall(6)},
		"a stall of eight seconds":        {scene{seconds: 30, stall: 8, streams: []stream{{cost: 10, latency: 100, rate: 40}}}, outlastsStall(8)},
		"loaders beside ordinary traffic": {scene{seconds: 60, streams: []stream{large.loading(5), ordinary}}, failsNone(0, 0, 1)},
		"the same after an overload":      {scene{seconds: 60, streams: []stream{large.loading(20), later, burst}}, failsNone(35, 0, 1)},
		"a burst after a client has left an idle cluster": {
			scene{seconds: 25, streams: []stream{
				{cost: 12, once: 1000, patience: 60, pod: 1, from: 15}, {cost: 12, once: 1, pod: 1}, {cost: 12, once: 1, pod: 1, hanging: 1},
			}},
			failsNone(0, 0),
		},
		"wrong keys after a restart": {
			scene{seconds: 20, streams: []stream{{cost: 10, rate: 100, from: 2}, {wrong: true, rate: 500}}}, failsNone(0, 0),
		},
		"a server that hangs": {
			scene{seconds: 30, kind: "searches", streams: []stream{{cost: 10, rate: 100, hanging: 0.05}}},
			func(t *testing.T, m *model) { assert.Greater(t, m.tally(0, 10, 30).share(), 0.9) },
		},
	} {
		for seed := range uint64(3) {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				t.Parallel()
				m := c.run(seed)
				c.check(t, m)
				assert.False(t, m.overtaken, "a request has overtaken one of its key")
			})
		}
	}
}

// admittedOf returns the ids of the admitted requests.
func admittedOf(decisions ...[]decision) (ids []string) {
	for _, d := range slices.Concat(decisions...) {
		if d.admitted {
			ids = append(ids, d.id)
		}
	}
	return ids
}

func (q *queue) pass(ticks int) (decisions []decision) {
	for range ticks {
		decisions = append(decisions, q.advance()...)
	}
	return decisions
}

func TestWhenAPlaceIsFree(t *testing.T) {
	t.Parallel()
	for outcome, atOnce := range map[Outcome][]string{Answered: {"4", "5"}, Failed: {"4"}, Unsent: {"4"}, Left: nil} {
		q := newQueue("writes")
		for id := range 3 * sparePlaces {
			q.arrive(fmt.Sprint(id), "key")
		}
		assert.Empty(t, q.pass(perSecond))
		assert.Equal(t, atOnce, admittedOf(q.end("0", outcome, 0)), outcome)
		assert.Empty(t, q.pass(lease-perSecond-1), outcome)
		assert.NotEmpty(t, admittedOf(q.pass(1)), "the leases end")
	}
}

func TestAWrongKeyCannotKeepThePlacesOfNginx(t *testing.T) {
	t.Parallel()
	q := newQueue("writes")
	var decisions []decision
	for id := range 1000 {
		decisions = append(decisions, q.arrive(fmt.Sprint(id), "wrong")...)
	}
	decisions = append(decisions, q.pass(unprovenWait)...)
	assert.Len(t, admittedOf(decisions), 1000)
	assert.False(t, slices.ContainsFunc(decisions, func(d decision) bool { return d.proven }))
}

func TestTheQueueForgets(t *testing.T) {
	t.Parallel()
	q := newQueue("writes")
	for id := range 100 {
		q.arrive(fmt.Sprint(id), fmt.Sprint(id%7))
	}
	for id := range 50 { // the other lines of the log are lost
		q.end(fmt.Sprint(id), Outcome(id%4), 0)
	}
	q.pass(2 * forgetAfter)
	assert.Empty(t, q.requests)
	assert.Empty(t, q.own)
	assert.Equal(t, newPool(true), q.shared)
}

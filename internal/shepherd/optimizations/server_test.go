package optimizations

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

func at(second int) time.Time { return time.Date(2027, 1, 4, 12, 0, second, 0, time.UTC) }

var docs = clusterapi.ShardName{Collection: "docs"}

// seen is an observation of a server with one replica of docs.
func seen(second int, applied uint64) Observation {
	return Observation{Asked: at(second), Answered: at(second).Add(time.Millisecond), State: clusterapi.State{
		Started: at(0), Collections: []clusterapi.CollectionState{{Name: "docs", Replicas: []clusterapi.Replica{{}, {Local: true, Applied: applied}}}},
	}}
}

func cancelled(start, end int) clusterapi.Optimization {
	return clusterapi.Optimization{Status: map[string]any{"cancelled": "stopped"}, Start: at(start), End: at(end)}
}

func TestAnOptimizationIsHarmlessOnlyWithTheSameOpNumBeforeAndAfter(t *testing.T) {
	t.Parallel()
	recreated := seen(25, 7)
	recreated.State.Collections[0].UUID = "another"
	for name, c := range map[string]struct {
		observations []Observation
		harmless     bool
	}{
		"no write":                     {[]Observation{seen(5, 7), seen(15, 7), seen(25, 7)}, true},
		"writes well before and after": {[]Observation{seen(2, 6), seen(5, 7), seen(22, 7), seen(25, 8), seen(28, 9)}, true},
		"a write during it":            {[]Observation{seen(5, 7), seen(15, 7), seen(18, 8), seen(25, 8)}, false},
		"a write around its start":     {[]Observation{seen(8, 6), seen(11, 7), seen(25, 7)}, false},
		"a write around its end":       {[]Observation{seen(5, 7), seen(19, 7), seen(22, 8), seen(25, 8)}, false},
		"within the skew of its start": {[]Observation{seen(9, 7), seen(25, 7)}, false},
		"within the skew of its end":   {[]Observation{seen(5, 7), seen(20, 7), seen(25, 8)}, false},
		"tend has started since":       {[]Observation{seen(15, 7), seen(25, 7)}, false},
		"a server without op_num":      {[]Observation{seen(5, 0), seen(25, 0)}, false},
		"another collection before":    {[]Observation{seen(5, 7), recreated}, false},
		"another replica before":       {[]Observation{seen(5, 7), {Asked: at(8), Answered: at(8)}, seen(25, 7)}, false},
		"an answer that was overtaken": {[]Observation{seen(5, 7), seen(15, 7), seen(4, 6), seen(25, 7)}, true},
	} {
		var s server
		for _, o := range c.observations {
			s.observe(o)
		}
		assert.Equal(t, []finding{{"docs", at(10), at(20), c.harmless}}, s.judge(Logs{docs: {cancelled(10, 20)}}, s.asked), name)
	}
}

func TestEachOptimizationThatWasGivenUpIsJudgedOnce(t *testing.T) {
	t.Parallel()
	logs := Logs{
		docs: {
			{Status: "optimizing", Start: at(21)}, cancelled(10, 20), {Status: "done", Start: at(5), End: at(6)},
			{Status: map[string]any{"error": "no space"}, Start: at(1), End: at(2)},
		},
		{Collection: marks.ScratchPrefix + "1-a"}: {cancelled(1, 2)},
	}
	var s server
	assert.Equal(t, []finding{{"docs", at(1), at(2), false}}, s.judge(logs, at(20)), "the op_num after the second is unknown yet")
	assert.Equal(t, []finding{{"docs", at(10), at(20), false}}, s.judge(logs, at(23)))
	assert.Empty(t, s.judge(logs, at(26)))
}

// readings observes a written replica every three seconds for an hour, and returns the seconds at which its logs were
// read after the first ten minutes.
func readings(change func(second int, state *clusterapi.State), logs func(second int) Logs) (seconds []int) {
	var s server
	for second := 0; second < 3600; second += 3 {
		o := seen(second, uint64(second)+1)
		change(second, &o.State)
		s.observe(o)
		if !s.due() {
			continue
		}
		s.pause(o.Answered)
		s.judge(logs(second), s.asked)
		if second >= 600 {
			seconds = append(seconds, second)
		}
	}
	return seconds
}

func noLogs(int) Logs { return nil }

func TestTheLogsAreReadOnlyAfterASign(t *testing.T) {
	t.Parallel()
	assert.Empty(t, readings(func(int, *clusterapi.State) {}, noLogs), "writes are no sign")
	for name, sign := range map[string]func(*clusterapi.State){
		"a consensus operation": func(s *clusterapi.State) { s.Commit++ },
		"one that was pending":  func(s *clusterapi.State) { s.Pending++ },
		"a failure":             func(s *clusterapi.State) { s.FailedOptimizations++ },
		"a restart":             func(s *clusterapi.State) { s.Started = at(899) },
	} {
		assert.Equal(t, []int{906, 912, 918, 924, 930, 936}, readings(func(second int, s *clusterapi.State) {
			if second >= 900 {
				sign(s)
			}
		}, noLogs), name)
	}
}

func TestAnOptimizationThatRanAtASignIsFollowedToItsEnd(t *testing.T) {
	t.Parallel()
	seconds := readings(func(second int, s *clusterapi.State) { s.Commit = uint64(min(second/900, 1)) }, func(second int) Logs {
		switch {
		case second < 800:
			return nil
		case second < 1500:
			return Logs{docs: {{Status: "optimizing", Start: at(800)}}}
		default:
			return Logs{docs: {{Status: "optimizing", Start: at(1500)}, cancelled(800, 1500)}}
		}
	})
	assert.Equal(t, 1506, seconds[len(seconds)-1])
}

func TestALargeServerIsReadSeldom(t *testing.T) {
	t.Parallel()
	replicas := make([]clusterapi.Replica, 1000)
	for i := range replicas {
		replicas[i] = clusterapi.Replica{Shard: clusterapi.ShardID(i), Local: true}
	}
	seconds := readings(func(second int, s *clusterapi.State) { s.Commit, s.Collections[0].Replicas = uint64(second), replicas }, noLogs)
	assert.InDelta(t, 52, len(seconds), 1, "of 1,000 observations, each with a sign")
}

func TestAServerThatIsGoneIsNotAskedAgain(t *testing.T) {
	t.Parallel()
	var s server
	s.observe(seen(0, 1))
	s.observe(seen(6, 1))
	assert.True(t, s.due())
	s.pause(at(7))
	assert.False(t, s.due())
}

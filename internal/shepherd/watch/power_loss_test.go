package watch

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// lossOf is that of pod 2 in a cluster with one shard.
func lossOf(factor int, states []clusterapi.ReplicaState, down ...int) powerLoss {
	f := newFixture(len(states)).shard(0, states...).down(down...)
	for i := range f.views {
		f.views[i].State.Collections[0].WriteConsistencyFactor = factor
		f.views[i].State.Quota = &clusterapi.Quota{Limits: clusterapi.Quotas{Enabled: true, Disk: 90}}
	}
	return powerLoss{
		picture: f.draw(), own: id(2), before: uncleanStarts{}, now: uncleanStarts{2: began},
		reported: map[int]bool{0: true, 1: true, 3: true, 4: true}, room: plan.Room{Known: true, Size: 100, Free: 11},
		hasClocks: func(plan.ShardName) bool { return true },
	}
}

func TestWhichReplicasAPowerLossMarksDead(t *testing.T) {
	t.Parallel()
	const active, dead, none = clusterapi.Active, clusterapi.Dead, clusterapi.ReplicaState("")
	type states = []clusterapi.ReplicaState
	for name, c := range map[string]struct {
		states states
		factor int
		down   []int
		by     []int
	}{
		"the default":                 {states: states{active, active, active}, factor: 2, down: []int{2}, by: []int{0}},
		"by an Active replica":        {states: states{none, dead, active, active, active}, factor: 2, down: []int{2}, by: []int{3}},
		"another peer without a copy": {states: states{active, active, active, none, none}, factor: 2, down: []int{2, 4}, by: []int{0}},
		"a factor of 1":               {states: states{active, active, active}, factor: 1, down: []int{2}},
		"all replicas are needed":     {states: states{active, active, active}, factor: 3, down: []int{2}},
		"another one is Dead":         {states: states{active, dead, active}, factor: 2, down: []int{2}},
		"another one does not answer": {states: states{active, active, active, active, active}, factor: 2, down: []int{2, 4}},
		"no quorum":                   {states: states{active, active, active, none, none}, factor: 2, down: []int{2, 3, 4}},
		"it is Dead already":          {states: states{active, active, dead}, factor: 2, down: []int{2}},
		"its server answers":          {states: states{active, active, active}, factor: 2},
	} {
		marks, _ := lossOf(c.factor, c.states, c.down...).marks()
		var by []int
		for _, m := range marks {
			by = append(by, int(m.by-id(0)))
		}
		assert.Equal(t, c.by, by, name)
	}
}

func TestWhenAPowerLossMarksNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*powerLoss)
		why    string
	}{
		"another pod a year ago":       {func(l *powerLoss) { l.now[1] = began.AddDate(-1, 0, 0) }, "(q-1) has lost its power too"},
		"one whose clock went back":    {func(l *powerLoss) { l.before[1], l.now[1] = began, began.Add(-time.Hour) }, "(q-1) has lost its power too"},
		"one before the last start":    {func(l *powerLoss) { l.before[1], l.now[1] = began, began }, ""},
		"one that has not reported":    {func(l *powerLoss) { l.reported[0] = false }, "unknown whether"},
		"a volume of an older sidecar": {func(l *powerLoss) { l.before = nil }, "has no record"},
		"paused":                       {func(l *powerLoss) { l.paused = true }, "paused"},
		"over the quota":               {func(l *powerLoss) { l.room.Free = 10 }, "quota"},
	} {
		loss := lossOf(2, []clusterapi.ReplicaState{clusterapi.Active, clusterapi.Active, clusterapi.Active}, 2)
		c.change(&loss)
		marks, why := loss.marks()
		assert.Contains(t, why, c.why, name)
		assert.Equal(t, c.why == "", len(marks) == 1, name)

		loss.hasClocks = func(plan.ShardName) bool { return false }
		marks, _ = loss.marks()
		assert.Empty(t, marks, "a replica without clocks would be copied whole")
	}
}

func TestStoredUncleanStarts(t *testing.T) {
	t.Parallel()
	const formats = "../../../tests/compatibility/testdata/formats/"
	assert.Equal(t, uncleanStarts{1: time.Date(2027, 1, 5, 6, 0, 0, 0, time.UTC)}, readUncleanStarts(formats+"unclean-starts"))
	assert.Nil(t, readUncleanStarts(formats+"boot-id"))
}

func TestHasClocks(t *testing.T) {
	t.Parallel()
	storage := fstest.MapFS{
		"collections/c/0/newest_clocks.json": {Data: []byte(`{"clocks":[{"peer_id":1,"clock_id":0,"current_tick":4,"token":7}]}`)},
		"collections/c/1/newest_clocks.json": {Data: []byte(`{"clocks":[]}`)},
	}
	for shard, want := range []bool{true, false, false} {
		assert.Equal(t, want, hasClocks(storage, plan.ShardName{Collection: "c", Shard: clusterapi.ShardID(shard)}))
	}
}

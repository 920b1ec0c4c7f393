package watch

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lostpeers"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

func TestWhoDeactivatesTheReplicaOfALostPeer(t *testing.T) {
	t.Parallel()
	const active, dead, none = clusterapi.Active, clusterapi.Dead, clusterapi.ReplicaState("")
	type states = []clusterapi.ReplicaState
	for name, c := range map[string]struct {
		states states
		factor int
		// down and lost have ordinals; the replica in question is that of ordinal 2.
		down, lost []int
		noClocks   bool
		by         []int
	}{
		"the default":                   {states: states{active, active, active}, factor: 2, down: []int{2}, lost: []int{2}, by: []int{0}},
		"the lowest with a replica":     {states: states{none, dead, active, active, active}, factor: 2, down: []int{2}, lost: []int{2}, by: []int{3}},
		"another peer without a copy":   {states: states{active, active, active, none, none}, factor: 2, down: []int{2, 4}, lost: []int{2, 4}, by: []int{0}},
		"a factor of 1":                 {states: states{active, active, active}, factor: 1, down: []int{2}, lost: []int{2}},
		"all replicas are needed":       {states: states{active, active, active}, factor: 3, down: []int{2}, lost: []int{2}},
		"another one is Dead":           {states: states{active, dead, active}, factor: 2, down: []int{2}, lost: []int{2}},
		"another one does not answer":   {states: states{active, none, active, none, active}, factor: 2, down: []int{2, 4}, lost: []int{2}},
		"another one is on a lost peer": {states: states{active, active, active, active, active}, factor: 2, down: []int{2, 4}, lost: []int{2, 4}},
		"no quorum":                     {states: states{active, active, active, none, none}, factor: 2, down: []int{2, 3, 4}, lost: []int{2}},
		"it is Dead already":            {states: states{active, active, dead}, factor: 2, down: []int{2}, lost: []int{2}},
		"its server answers":            {states: states{active, active, active}, factor: 2, lost: []int{2}},
		"it is not lost":                {states: states{active, active, active}, factor: 2, down: []int{2}},
		"no clocks":                     {states: states{active, active, active}, factor: 2, down: []int{2}, lost: []int{2}, noClocks: true},
	} {
		f := newFixture(len(c.states)).shard(0, c.states...).down(c.down...)
		for i := range f.views {
			f.views[i].State.Collections[0].WriteConsistencyFactor = c.factor
		}
		var by []int
		for ordinal := range c.states {
			seen := lostCase{picture: f.draw(), own: id(ordinal), lost: c.lost, hasClocks: func(plan.ShardName) bool { return !c.noClocks }}
			if len(seen.toDeactivate(id(2))) > 0 {
				by = append(by, ordinal)
			}
		}
		assert.Equal(t, c.by, by, name)
	}
}

func TestOnlyADeadNodeGetsReplicasDeactivated(t *testing.T) {
	t.Parallel()
	lost := lostpeers.Lost{Since: began, IPs: []string{"10.0.0.7"}, Agreed: true}
	assert.True(t, overdue(lost, began.Add(15*time.Second)))
	assert.False(t, overdue(lost, began.Add(14*time.Second)))
	assert.False(t, overdue(lostpeers.Lost{Since: began}, began.Add(time.Hour)), "the others reach it again")

	assert.True(t, nodeIsDead(lost, kube.Pod{IP: "10.0.0.7"}))
	assert.True(t, nodeIsDead(lost, kube.Pod{IP: "10.0.0.7", Deleting: true}), "no kubelet ends an evicted pod")
	assert.False(t, nodeIsDead(lost, kube.Pod{IP: "10.0.0.7", Crashing: true}))
	assert.False(t, nodeIsDead(lost, kube.Pod{Starting: true}))
	assert.False(t, nodeIsDead(lost, kube.Pod{IP: "10.0.0.8"}), "DNS still gives the address of the pod before")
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

package decide

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// TestScaleTasks: the number of pods is lowered only when no shard needs any of the pods above it.
func TestScaleTasks(t *testing.T) {
	t.Parallel()
	texts := func(s *scene) []string {
		var list []string
		for _, task := range scaleTasks(s.f, s.State()) {
			list = append(list, task.String())
		}
		return list
	}
	for _, test := range []struct {
		name   string
		change func(s *scene)
		want   []string
	}{
		{name: "no request", change: func(s *scene) { s.f.Scale = protocol.ScaleRequest{} }},
		{name: "drained", change: func(*scene) {}, want: []string{"scaling down from 3 to 2: the pods above are drained"}},
		{name: "shards are left", change: func(s *scene) { s.Replicas["c"] = replicasOn(101, 103) }},
		{name: "the only copy of a shard is dead, on a pod that stays", change: func(s *scene) {
			s.Replicas["c"] = replicasOn(101)
			s.Replicas["c"][0].State = clusterapi.Dead
		}, want: []string{"scaling down from 3 to 2: the pods above are drained"}},
		{name: "the guard does not know yet", change: func(s *scene) { s.f.State[protocol.KeyDrainable] = "3" }},
		{name: "the others would have no quorum", change: func(s *scene) { s.Replicas["c"] = replicasOn(101); s.Silence(1) }},
		{name: "too few for a collection", change: func(s *scene) { s.f.Scale.To, s.Factor = 1, 2 }},
		{name: "done", change: func(s *scene) { s.f.Scale = protocol.ScaleRequest{From: 4, To: 3} }, want: []string{"scaled down from 4 to 3: removing the request"}},
		{name: "somebody else has scaled", change: func(s *scene) { s.f.Scale = protocol.ScaleRequest{From: 5, To: 2} },
			want: []string{"not scaling down from 5 to 2, because somebody has set the number of pods to 3: removing the request"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			s := wellScene(3)
			s.Factor, s.Replicas = 1, map[string][]clusterapi.Replica{"c": replicasOn(101, 102)}
			s.f.Scale, s.f.State = protocol.ScaleRequest{From: 3, To: 2}, map[string]string{protocol.KeyDrainable: "2"}
			test.change(s)
			assert.Equal(t, test.want, texts(s))
		})
	}
}

func replicasOn(ids ...clusterapi.PeerID) []clusterapi.Replica {
	var list []clusterapi.Replica
	for _, id := range ids {
		list = append(list, clusterapi.Replica{Peer: id, State: clusterapi.Active})
	}
	return list
}

func TestDrainAhead(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name    string
		wish    int
		holders []clusterapi.PeerID
		factor  int
		want    int
	}{
		{"no wish", 0, replicasAll, 1, 5},
		{"the highest pod first", 2, replicasAll, 1, 4},
		{"then the next one", 2, replicasAll[:4], 1, 3},
		{"no more than it wants", 3, replicasAll[:2], 1, 3},
		{"no more than a collection can do without", 1, replicasAll[:2], 3, 3},
		{"it wants as many as there are", 5, replicasAll, 1, 5},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			s := wellScene(5)
			s.Factor, s.f.DesiredReplicas = test.factor, test.wish
			s.Hold("c", test.holders...)
			assert.Equal(t, test.want, drainAhead(s.f, s.State()))
		})
	}
}

func TestAWishHoldsForAWhile(t *testing.T) {
	t.Parallel()
	var w desiredReplicas
	assert.Zero(t, w.last(0, now))
	assert.Equal(t, 3, w.last(3, now))
	assert.Equal(t, 3, w.last(0, now.Add(desiredFor-1)), "the autoscaler lacks metrics")
	assert.Equal(t, 4, w.last(4, now.Add(desiredFor-1)))
	assert.Equal(t, 4, w.last(0, now.Add(2*desiredFor-2)))
	assert.Zero(t, w.last(0, now.Add(2*desiredFor-1)))
	assert.Equal(t, 2, w.last(2, now.Add(2*desiredFor)), "a new wish holds at once")
}

var replicasAll = []clusterapi.PeerID{101, 102, 103, 104, 105}

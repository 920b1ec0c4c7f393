package tend

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestDrainable(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	for _, test := range []struct {
		name   string
		change func(s *scene, p *topology.ClusterState)
		want   int
	}{
		{"three shards of 10 GiB take 20 minutes, and six take 40", func(*scene, *topology.ClusterState) {}, 4},
		{"transfers were faster", func(s *scene, _ *topology.ClusterState) { s.h.Speed = 100 << 20 }, 1},
		{"transfers were slower", func(s *scene, _ *topology.ClusterState) { s.h.Speed = 5 << 20 }, 5},
		{"a pod has a shorter grace period", func(s *scene, _ *topology.ClusterState) { s.f.Pods[4].Grace = time.Minute }, 5},
		{"a collection needs three peers", func(s *scene, p *topology.ClusterState) {
			s.h.Speed, p.Collections = 100<<20, append(p.Collections, topology.Collection{Name: "d", ReplicationFactor: 3})
		}, 3},
		{"no other pod has room for the shards", func(s *scene, _ *topology.ClusterState) {
			for i := range s.f.Claims {
				s.f.Claims[i].Free, s.f.Claims[i].Size = gib, 100*gib
			}
		}, 5},
		{"nobody would drain it", func(s *scene, _ *topology.ClusterState) { s.f.StatefulSet.Paused = true }, 5},
		{"the last pods are empty, and a shard is not whole", func(_ *scene, p *topology.ClusterState) {
			for i := range p.Collections[0].Shards {
				p.Collections[0].Shards[i].Replicas[0].Peer = 101
			}
			p.Collections[0].Shards[0].Replicas[0].State = clusterapi.Dead
		}, 1},
		{"a shard is not whole, and the others are not drained", func(_ *scene, p *topology.ClusterState) {
			p.Collections[0].Shards[0].Replicas[0].State = clusterapi.Dead
		}, 5},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			s := wellScene(5)
			p := s.State()
			p.Collections = []topology.Collection{{Name: "c", ReplicationFactor: 1}}
			for id := range clusterapi.ShardID(15) {
				p.Collections[0].Shards = append(p.Collections[0].Shards, topology.Shard{ID: id, Agreed: true, Replicas: []topology.Replica{
					{Peer: 101 + clusterapi.PeerID(id%5), State: clusterapi.Active, Bytes: 10 * gib},
				}})
			}
			for i := range s.f.Pods {
				s.f.Pods[i].Grace = time.Hour
			}
			test.change(s, &p)
			whole, _ := p.Whole()
			assert.Equal(t, test.want, drainable(s.f, p, s.h, Settings{Strategy: plan.Count}, whole))
		})
	}
}

// TestTheGuardsConfigMapIsCorrected: somebody else may write it, such as a process that no longer leads, or create it
// again.
func TestTheGuardsConfigMapIsCorrected(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{NoHealing: true})
		w.cluster.Place("c", 0, 0, 1)
		w.cluster.SetState("c", 0, 1, "Dead")
		w.run(w.options())
		w.eventually("it is written", func() bool { return w.kept(protocol.KeyWhole) == "false" })
		w.edit(func() { w.state[protocol.KeyWhole] = "true" })
		w.eventually("it is corrected", func() bool { return w.kept(protocol.KeyWhole) == "false" })
		w.edit(func() { clear(w.state) })
		w.eventually("it is written again", func() bool { return w.kept(protocol.KeyWhole) == "false" && w.kept(protocol.KeyMinReplicas) != "" })
	})
}

// TestTheGuardIsLoosenedSlowly: more is allowed after several looks, and less at once.
func TestTheGuardIsLoosenedSlowly(t *testing.T) {
	t.Parallel()
	w := newFixture(t, 1, qdranttest.Options{})
	l, err := newLoop(w.options())
	assert.NoError(t, err)
	l.snapshot.StatefulSet = kube.StatefulSet{Replicas: 5}
	tell := func(g protocol.Guard) string {
		l.snapshot.State, _ = w.State(t.Context())
		l.reconcileGuard(t.Context(), g, time.Now())
		return w.kept(protocol.KeyWhole) + " " + w.kept(protocol.KeyDrainable)
	}
	assert.Equal(t, "false 5", tell(protocol.Guard{MinReplicas: 1, Drainable: 3}))
	assert.Equal(t, "false 5", tell(protocol.Guard{MinReplicas: 1, Drainable: 3}))
	assert.Equal(t, "false 3", tell(protocol.Guard{MinReplicas: 1, Drainable: 3}))
	assert.Equal(t, "false 4", tell(protocol.Guard{MinReplicas: 1, Drainable: 4}))
	assert.Equal(t, "false 4", tell(protocol.Guard{MinReplicas: 1, Drainable: 2, Whole: true}), "it is not whole for long enough")
	assert.Equal(t, "false 4", tell(protocol.Guard{MinReplicas: 1, Drainable: 2, Whole: true}))
	assert.Equal(t, "true 2", tell(protocol.Guard{MinReplicas: 1, Drainable: 2, Whole: true}))
	assert.Equal(t, "false ", tell(protocol.Guard{MinReplicas: 1}))
	l.options.Leading = func() bool { return false }
	assert.Equal(t, "false ", tell(protocol.Guard{MinReplicas: 1, Drainable: 5}), "another process writes it")
}

package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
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

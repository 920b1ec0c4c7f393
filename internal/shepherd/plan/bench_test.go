package plan

import (
	"fmt"
	"testing"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// many is a cluster of many small collections of 3 shards with 2 copies each, which are on the first peers only. Plans
// are longest for such.
func many(n, collections, used int) (topology.ClusterState, Goal) {
	var p topology.ClusterState
	w := Goal{Targets: peers(), Repair: true, Strategy: Count, Zones: map[clusterapi.PeerID]string{}}
	for i := range clusterapi.PeerID(n) {
		p.Members = append(p.Members, topology.Member{ID: i + 1, Answers: true})
		w.Targets[i+1] = true
		w.Zones[i+1] = fmt.Sprintf("zone-%d", i%3)
	}
	introduce(&p)
	for c := range collections {
		collection := topology.Collection{Name: fmt.Sprintf("c%05d", c), ReplicationFactor: 2}
		for id := range clusterapi.ShardID(3) {
			s := topology.Shard{ID: id, Agreed: true}
			for k := range 2 {
				put(&s, topology.Replica{Peer: clusterapi.PeerID((c+int(id)+k)%used + 1), State: clusterapi.Active, Bytes: 100})
			}
			collection.Shards = append(collection.Shards, s)
		}
		p.Collections = append(p.Collections, collection)
	}
	return p, w
}

// BenchmarkMake shows that a plan takes time in proportion to the number of shards.
func BenchmarkMake(b *testing.B) {
	measure := func(name string, p topology.ClusterState, w Goal) {
		b.Run(fmt.Sprintf("%s/%d_peers_%d_collections", name, len(p.Members), len(p.Collections)), func(b *testing.B) {
			for b.Loop() {
				b.ReportMetric(float64(len(Make(p, w).Moves)), "moves")
			}
			b.ReportMetric(b.Elapsed().Seconds()*1e6/float64(b.N*3*len(p.Collections)), "us/shard")
		})
	}
	for _, size := range []struct{ peers, collections int }{{4, 1250}, {4, 5000}, {100, 1000}} {
		p, w := many(size.peers, size.collections, size.peers-1)
		measure("balance", p, w)
		w.Strategy = Size
		measure("size", p, w)
		w.Leaving = peers(1)
		measure("drain", p, w)
		w.Leaving = nil
		for i := range p.Collections { // one peer knows none of them yet
			p.Doubts = append(p.Doubts, topology.Doubt{Text: "unknown", Collection: p.Collections[i].Name})
			for j := range p.Collections[i].Shards {
				p.Collections[i].Shards[j].Agreed = false
			}
		}
		measure("doubts", p, w)
	}
}

package plan

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// recreate copies an Active replica over those that their peers could not load. The server does so only for Dead
// ones, which a suspended replica never becomes. Without an Active replica, they stay as they are.
func (d *draft) recreate() {
	for _, s := range d.shards {
		if s.frozen != "" || len(s.Transfers) > 0 {
			continue
		}
		for _, r := range slices.Clone(s.Replicas) {
			if d.mayRecreate(r) {
				d.recreateReplica(s, r)
			}
		}
	}
}

func (d *draft) recreateReplica(s *shard, r topology.Replica) {
	from, found := d.source(s)
	if !found {
		return
	}
	if d.hasRoom(r.Peer, s) {
		d.do(s, Move{Kind: ReplicateShard, From: from, To: r.Peer, Why: WhyRepair})
		return
	}
	d.hinder(s, r.Peer, NoRoom, fmt.Sprintf("%s has no room to recreate shard %s beside its damaged files: expand the volume, "+
		"or delete storage/collections/%[2]s/segments and storage/.shepherd/damaged/%[2]s/segments in that pod",
		d.picture.Name(r.Peer), s.name))
}

func (d *draft) mayRecreate(r topology.Replica) bool {
	if r.State != topology.Dummy || !d.goal.Recreate[r.Peer] {
		return false
	}
	return d.live[r.Peer] && d.staying(r.Peer)
}

package plan

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// recreate copies an Active replica over those that their peers could not load. The server would do so only after a
// write has failed on them. Without an Active replica, they stay as they are.
func (d *draft) recreate() {
	for _, s := range d.shards {
		if s.frozen != "" || len(s.Transfers) > 0 {
			continue
		}
		for _, r := range slices.Clone(s.Replicas) {
			if !d.mayRecreate(r) {
				continue
			}
			if from, found := d.source(s); found {
				d.do(s, Move{Kind: ReplicateShard, From: from, To: r.Peer, Why: WhyRepair})
			}
		}
	}
}

func (d *draft) mayRecreate(r topology.Replica) bool {
	if r.State != topology.Dummy || !d.goal.Recreate[r.Peer] {
		return false
	}
	return d.live[r.Peer] && d.staying(r.Peer) && !d.goal.Full[r.Peer]
}

package plan

import (
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Temporary is a second replica, on To, for the time in which the peer with a shard's only replica restarts. It ends as a move back to
// From, so it is dropped only after a comparison: see Received.
type Temporary struct {
	Shard ShardName         `json:"shard"`
	From  clusterapi.PeerID `json:"from"`
	To    clusterapi.PeerID `json:"to"`
}

// keepTemporaries keeps drains and balancing from choosing between the two replicas.
func (d *draft) keepTemporaries() {
	for _, t := range d.goal.Temporaries {
		for _, s := range d.shards {
			if s.name == t.Shard && d.comparable(s, t.From) && d.comparable(s, t.To) && !d.goal.Differing[s.name] {
				s.uncompared = true
			}
		}
	}
}

// addTemporaries copies the shards whose only replica is on a peer that is about to restart.
func (d *draft) addTemporaries() {
	for _, s := range d.shards {
		if len(s.Replicas) != 1 || s.frozen != "" || len(s.Transfers) > 0 || d.wanted(s) != 1 {
			continue
		}
		from := s.Replicas[0].Peer
		if !d.goal.Restarting[from] || !d.serves(s, from) {
			continue
		}
		if to, found := d.target(s, from); found {
			d.do(s, Move{Kind: ReplicateShard, From: from, To: to, Instead: from, Why: WhyRestart})
		}
	}
}

package plan

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// relieve replaces the Dead copies on peers that have been full for long, and drops them when they are replaced. The
// server recovers them only when it has room again, which the drop gives it. Its other copies stay: they serve reads.
func (d *draft) relieve() {
	if !d.goal.Repair {
		return
	}
	for _, full := range d.joined(d.goal.Relieve) {
		if !d.live[full] || !d.staying(full) {
			continue
		}
		for _, s := range d.shards {
			if r, holds := s.On(full); !holds || r.State != clusterapi.Dead || s.frozen != "" || len(s.Transfers) > 0 {
				continue
			}
			if d.replaced(s, full) {
				d.do(s, Move{Kind: DropReplica, From: full, Why: WhyRepair})
				continue
			}
			from, found := d.source(s)
			if !found || d.lasting(s) >= d.wanted(s) {
				continue
			}
			to, found := d.target(s, full)
			if !found {
				d.hinder(s, full, NoRoom, fmt.Sprintf("shard %s has a Dead copy on %s, which is full, and no other peer can take it: make room, or add peers",
					s.name, d.picture.Name(full)))
				continue
			}
			d.do(s, Move{Kind: ReplicateShard, From: from, To: to, Instead: full, Why: WhyRepair})
		}
	}
}

// replaced reports whether another copy that lasts was made to replace the one on the peer, or a search or spare replica does.
func (d *draft) replaced(s *shard, id clusterapi.PeerID) bool {
	hasExtra := len(s.forSearch) > 0 || s.withSpares > 0
	if hasExtra && d.dispensable(s, id) {
		return true
	}
	lasts := func(other clusterapi.PeerID) bool { return other != id && d.serves(s, other) && d.staying(other) }
	return slices.ContainsFunc(d.surplus(s), func(group []clusterapi.PeerID) bool {
		return slices.Contains(group, id) && slices.ContainsFunc(group, lasts)
	})
}

package plan

import (
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// A spare replica is one beyond the replication factor of a collection whose writes would otherwise need every replica.
// It is not required: drains and repairs go by the factor, and the spare one is added again after them.

// withSpares returns how many replicas the shards of a collection should have with their spare ones, or 0 if they get none.
func withSpares(c topology.Collection, upTo int) int {
	needsAll := c.WriteConsistencyFactor >= max(2, c.ReplicationFactor)
	// A shard key may be confined to some peers on purpose, and the server does not report that.
	if !needsAll || c.Keyed || strings.HasPrefix(c.Name, marks.SmokePrefix) {
		return 0
	}
	wanted := min(c.WriteConsistencyFactor+1, upTo)
	if wanted <= c.ReplicationFactor {
		return 0
	}
	return wanted
}

// reconcileSpareReplicas drops those whose transfers have failed. If nothing else is to be done, it adds the missing ones,
// and returns the shards for which they do not fit.
func (d *draft) reconcileSpareReplicas() (unfit []ShardName) {
	for _, s := range d.shards {
		for _, id := range peersOf(s) {
			if d.goal.Avoid[s.name][id] && d.isUnfinishedSpare(s, id) {
				d.do(s, Move{Kind: DropReplica, From: id, Why: WhySpare})
			}
		}
	}
	if len(d.moves) > 0 || !d.goal.Search.MayAdd || !d.settled() {
		return nil
	}
	for _, s := range d.shards {
		missing := min(s.withSpares, len(d.targets)) - len(s.Replicas)
		inDoubt := s.frozen != "" || d.goal.Differing[s.name]
		if missing <= 0 || inDoubt || d.awaitsAnyComparison(s) {
			continue
		}
		// With only some of them, the writes would depend on even more pods.
		if len(d.fitting(s)) < missing {
			unfit = append(unfit, s.name)
			continue
		}
		d.addSpareReplicas(s, missing)
	}
	return unfit
}

func (d *draft) addSpareReplicas(s *shard, missing int) {
	for range missing {
		from, hasSource := d.source(s)
		to, hasTarget := d.bestTarget(s, 0, d.fitting(s))
		if !hasSource || !hasTarget || d.goal.avoids(s.name, to) {
			return
		}
		d.do(s, Move{Kind: ReplicateShard, From: from, To: to, Why: WhySpare})
	}
}

// fitting returns the targets without a replica of the shard that have memory and disk space for one.
func (d *draft) fitting(s *shard) []clusterapi.PeerID {
	return slices.DeleteFunc(slices.Clone(d.targets), func(id clusterapi.PeerID) bool {
		_, holds := s.On(id)
		return holds || !d.fitsMore(id, s.size(), d.arriving[id], toAdd)
	})
}

// isUnfinishedSpare reports whether the replica of a peer is not Active, and the shard has its replication factor without it.
func (d *draft) isUnfinishedSpare(s *shard, id clusterapi.PeerID) bool {
	r, _ := s.On(id)
	unfinished := r.State == clusterapi.Dead || r.State == clusterapi.Partial || r.State == clusterapi.Recovery
	return s.withSpares > 0 && unfinished && d.dispensable(s, id)
}

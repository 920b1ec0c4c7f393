package watch

import (
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// ForCopies holds a stop while tend gives its shards temporary replicas.
const ForCopies Reason = protocol.HeldForCopies

func (c StopCase) copyDeadline() time.Duration { return min(c.Limits.CopyWait, c.waiver()) }

// noteOnlyReplicas adds the shards whose only replica is on a peer to a set.
func noteOnlyReplicas(set map[plan.ShardName]bool, p topology.ClusterState, peer clusterapi.PeerID) {
	for _, r := range p.Replicas(peer) {
		shard, _ := p.Shard(r.Collection, r.Shard)
		if len(shard.Replicas) == 1 {
			set[plan.ShardName{Collection: r.Collection, Shard: r.Shard}] = true
		}
	}
}

// tendMayAnswer reports whether tend can still give its answer about temporary replicas, and the stop wants it.
func (c StopCase) tendMayAnswer() bool {
	possible := c.APIAway == 0 && c.OwnPod.Deleting && !c.StatefulSet.Paused && c.Claim.Name != ""
	return possible && c.Claim.CopiedFor != c.OwnPod.UID && !c.overridden(ForCopies)
}

// waitsForCopies returns the hold of a stop that waits for temporary replicas.
func (c StopCase) waitsForCopies() (v StopVerdict, held bool) {
	switch {
	case c.heals():
		return StopVerdict{}, false
	case c.awaitsCopies():
		return hold(ForCopies, "waiting up to %s for shepherd tend to give the shards with one replica a temporary second one", c.copyDeadline()), true
	case c.awaitsComparison():
		return hold(ForCopies, "waiting up to %s for shepherd tend to compare the temporary replicas with their originals", c.waiver()), true
	default:
		return StopVerdict{}, false
	}
}

// awaitsComparison reports whether a shard has got its second replica during this stop, and tend has yet to confirm or drop it.
// The server calls a replica Active even if its transfer has missed updates.
func (c StopCase) awaitsComparison() bool {
	if c.Limits.CopyWait == 0 || c.Held >= c.waiver() || !c.tendMayAnswer() {
		return false
	}
	for ref := range c.WereOnly {
		shard, _ := c.Picture.Shard(ref.Collection, ref.Shard)
		if len(shard.Replicas) > 1 {
			return true
		}
	}
	return false
}

// awaitsCopies reports whether the pod may have a shard that is meant to have one replica, and tend may still answer.
func (c StopCase) awaitsCopies() bool {
	if c.Held >= c.copyDeadline() || !c.tendMayAnswer() {
		return false
	}
	// A request outlasts an election.
	if c.Claim.HeldStop.Pod == c.OwnPod.UID && c.Claim.HeldStop.Reason == string(ForCopies) {
		return true
	}
	// Of two peers, one cannot take the other's replica out of the write path.
	if quorum, _ := c.Picture.Quorum(); !quorum || c.Picture.Size() <= 2 {
		return false
	}
	for _, collection := range c.Picture.Collections {
		for _, shard := range collection.Shards {
			// Only tend knows whether the second replica of a shard key is temporary.
			unknown := collection.Keyed && len(shard.Replicas) == 2
			if _, here := shard.On(c.Self.Peer); here && (unknown || collection.Wanted(shard, c.Picture.Size()) == 1) {
				return true
			}
		}
	}
	return false
}

package watch

import (
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// ForCopies holds a stop while tend gives its shards temporary replicas.
const ForCopies Reason = protocol.HeldForCopies

func (c StopCase) copyDeadline() time.Duration { return min(c.Limits.CopyWait, c.waiver()) }

// awaitsCopies reports whether the pod may have a shard that is meant to have one replica, and tend may still answer.
func (c StopCase) awaitsCopies() bool {
	possible := c.APIAway == 0 && c.OwnPod.Deleting && !c.StatefulSet.Paused && c.Claim.Name != ""
	if !possible || c.Held >= c.copyDeadline() || c.Claim.CopiedFor == c.OwnPod.UID || c.overridden(ForCopies) {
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

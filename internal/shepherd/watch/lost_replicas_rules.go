package watch

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lostpeers"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// This file decides which replicas of a lost peer are marked Dead. A node that loses its power also loses the last writes that
// its server has acknowledged. The server marks a replica Dead only when a write to it fails, so that of an idle shard would
// return Active without them. A Dead one is recovered by a delta.

// deactivateAfter outlasts a short interruption of the network.
const deactivateAfter = 15 * time.Second

func overdue(lost lostpeers.Lost, now time.Time) bool {
	return lost.Agreed && now.Sub(lost.Since) >= deactivateAfter
}

// nodeIsDead reports whether the silent pod is the one that Kubernetes shows as running. A rollout leaves a silent address too,
// but its server has ended, or runs in a new pod whose address DNS does not give yet.
func nodeIsDead(lost lostpeers.Lost, pod kube.Pod) bool {
	return !pod.ServerEnded() && slices.Contains(lost.IPs, pod.IP)
}

// lostCase is the cluster as one sidecar sees it.
type lostCase struct {
	picture topology.ClusterState
	own     clusterapi.PeerID
	// lost has the ordinals of all lost peers.
	lost []int
	// hasClocks reports whether the own replica has any. A replica without them is recovered by a whole copy.
	hasClocks func(plan.ShardName) bool
}

// toDeactivate returns the shards whose replicas on a lost peer this sidecar gets marked Dead.
func (c lostCase) toDeactivate(peer clusterapi.PeerID) (names []plan.ShardName) {
	if quorum, _ := c.picture.Quorum(); !quorum || !c.isLost(peer) {
		return nil
	}
	for _, collection := range c.picture.Collections {
		for _, shard := range collection.Shards {
			name := plan.ShardName{Collection: collection.Name, Shard: shard.ID}
			if c.mayDeactivate(collection, shard, peer) && c.hasClocks(name) {
				names = append(names, name)
			}
		}
	}
	return names
}

func (c lostCase) isLost(peer clusterapi.PeerID) bool {
	member, _ := c.picture.Member(peer)
	return !member.Answers && slices.Contains(c.lost, member.Ordinal)
}

func (c lostCase) mayDeactivate(collection topology.Collection, shard topology.Shard, peer clusterapi.PeerID) bool {
	replica, _ := shard.On(peer)
	settled := shard.Agreed && !collection.Resharding
	// With a factor of 1, the lost replica may be the only one that has a write.
	if replica.State != clusterapi.Active || !settled || collection.WriteConsistencyFactor < 2 {
		return false
	}
	var staying []topology.Member
	for _, r := range shard.Replicas {
		member, _ := c.picture.Member(r.Peer)
		switch {
		case r.Peer == peer || r.State != clusterapi.Active:
		case c.isLost(r.Peer):
			return false
		case c.picture.Live(r.Peer):
			staying = append(staying, member)
		}
	}
	// The server checks the factor only if a replica fails in that write, so it would take writes with fewer.
	if len(staying) < collection.WriteConsistencyFactor {
		return false
	}
	lowest := slices.MinFunc(staying, func(a, b topology.Member) int { return a.Ordinal - b.Ordinal })
	return lowest.ID == c.own
}

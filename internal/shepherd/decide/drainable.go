package decide

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

const (
	// AssumedSpeed is how many bytes of a shard a transfer moves in a second, as long as this process has not seen a
	// large one end. It is a fifth of what a common cloud disk writes (AWS gp3: 125 MiB/s), because the receiving
	// server writes a shard twice and serves requests meanwhile.
	AssumedSpeed = 25 << 20
	// perShard is what a transfer takes however small the shard is: some rounds of the consensus, and two observations of
	// tend.
	perShard = 2 * time.Second
	// largeShard is the smallest size of a shard whose transfer says something about the speed.
	largeShard = 64 << 20
)

// drainable returns the smallest number of pods to which the StatefulSet may be scaled now. The pods above are drained
// already, or their drain takes half of their grace periods at most; the other half is for what is slower than
// expected, or fails and is tried again.
func drainable(f Snapshot, p topology.ClusterState, h History, s Settings, whole bool) int {
	least, _ := MinReplicas(p)
	empty := f.StatefulSet.Replicas
	for empty > least && drainedAbove(p, empty-1) {
		empty--
	}
	if !whole || empty <= least {
		return empty
	}
	fits := drainedInTime(f, p, h, empty, least)
	for _, n := range []int{fits, empty - 1} {
		if fits <= n && n < empty && possible(f, p, h, s, n) {
			return n
		}
	}
	return empty
}

// emptyAbove returns the peers above a number of pods, and whether all of them are empty.
func emptyAbove(p topology.ClusterState, pods int) (above []clusterapi.PeerID, empty bool) {
	for _, m := range p.Members {
		if m.Ordinal < pods || !p.Joined(m.ID) {
			continue
		}
		if p.Involves(m.ID) {
			return nil, false
		}
		above = append(above, m.ID)
	}
	return above, true
}

// noQuorumWithout returns a sentence if the cluster would have no quorum without the peers, which then could not even
// be removed; otherwise "".
func noQuorumWithout(p topology.ClusterState, peers []clusterapi.PeerID) string {
	if working, voters := p.Voters(peers...); 2*working <= voters {
		return fmt.Sprintf("without the pods above, only %d of %d voters would answer, and the cluster would have no quorum", working, voters)
	}
	return ""
}

// drainedAbove reports whether the cluster can do without the pods above a number at once.
func drainedAbove(p topology.ClusterState, pods int) bool {
	above, empty := emptyAbove(p, pods)
	return empty && noQuorumWithout(p, above) == ""
}

// drainedInTime returns the smallest number of pods, from least to pods, above which the drain of all others takes half
// of their grace periods at most.
func drainedInTime(f Snapshot, p topology.ClusterState, h History, pods, least int) int {
	times := drainTimes(p, f.Comparisons.SearchReplicas, cmp.Or(h.Speed, AssumedSpeed))
	total, grace := time.Duration(0), time.Duration(math.MaxInt64)
	for ; pods > least; pods-- {
		for _, m := range p.Members {
			if m.Ordinal == pods-1 && p.Joined(m.ID) {
				total += times[m.ID]
			}
		}
		pod, _ := f.Pod(pods - 1)
		if grace = min(grace, pod.Grace); total > grace/2 {
			break
		}
	}
	return pods
}

// drainTimes returns how long it takes to move the replicas off each peer, one after another.
func drainTimes(p topology.ClusterState, searchReplicas plan.SearchReplicas, speed float64) map[clusterapi.PeerID]time.Duration {
	onlyDropped := map[plan.SearchReplica]bool{}
	for _, r := range searchReplicas {
		onlyDropped[r] = true
	}
	toCopy := func(name plan.ShardName, r topology.Replica) int64 {
		if onlyDropped[plan.SearchReplica{Shard: name, Peer: r.Peer}] {
			return 0
		}
		return max(0, r.Bytes)
	}
	times := map[clusterapi.PeerID]time.Duration{}
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			name := plan.ShardName{Collection: c.Name, Shard: s.ID}
			for _, r := range s.Replicas {
				times[r.Peer] += TransferTime(toCopy(name, r), speed)
			}
		}
	}
	return times
}

// TransferTime returns the expected time to move a replica, at a speed in bytes a second.
func TransferTime(bytes int64, speed float64) time.Duration {
	return perShard + time.Duration(float64(bytes)/speed*float64(time.Second))
}

// possible reports whether the pods above the number could be drained: the others have room for their shards, and the
// cluster keeps its quorum.
func possible(f Snapshot, p topology.ClusterState, h History, s Settings, pods int) bool {
	f.StatefulSet.Replicas, f.Scale, f.DesiredReplicas = pods, protocol.ScaleRequest{}, 0
	d := Next(f, p, h, s)
	return d.Held == "" && len(d.Plan.Blocked) == 0
}

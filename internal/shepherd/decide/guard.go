package decide

import (
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// reasonLimit keeps the sentence readable in the answer to a kubectl command.
const reasonLimit = 3

// MinReplicas returns the smallest number of peers that satisfies the replication factor of each collection, and the
// collection that needs most; it is empty if one peer is enough.
func MinReplicas(p topology.ClusterState) (least int, greediest string) {
	least = 1
	for _, c := range p.Collections {
		if c.ReplicationFactor > least {
			least, greediest = c.ReplicationFactor, c.Name
		}
	}
	return least, greediest
}

// Guarding derives the limits for scaling down from the snapshot and a cluster state.
func Guarding(f Snapshot, p topology.ClusterState, h History, s Settings) protocol.Guard {
	least, greediest := MinReplicas(p)
	g := protocol.Guard{MinReplicas: least}
	if ok, why := p.Quorum(); !ok {
		g.Reason = "the cluster cannot decide: " + why
		return g
	}
	g.Deletable = deletable(f, p, s)
	for _, claim := range f.Unreadable {
		// A claim above the number of replicas without a pod is of no pod that could leave.
		if _, running := f.Pod(claim.Ordinal); running || claim.Ordinal < f.StatefulSet.Replicas {
			g.Reason = "it is unknown which peer a claim belongs to: " + claim.Unreadable
			return g
		}
	}
	// Until the new peer has joined, the pods that stay would be fewer peers than they seem.
	if f.Replacement != nil {
		g.Reason = fmt.Sprintf("the peer of pod %s is being replaced", f.Replacement.Pod)
		return g
	}
	whole, reasons := f.Whole(p)
	g.Whole = whole
	g.Drainable = drainable(f, p, h, s, whole)
	switch {
	case !whole:
		g.Reason = "shards are not whole: " + strings.Join(reasons[:min(len(reasons), reasonLimit)], "; ")
		if more := len(reasons) - reasonLimit; more > 0 {
			g.Reason += fmt.Sprintf("; and %d more", more)
		}
	case greediest != "":
		g.Reason = fmt.Sprintf("collection %s has a replication factor of %d, which needs as many peers", greediest, g.MinReplicas)
	default:
		g.Reason = "one peer is enough for all collections"
	}
	return g
}

// ClosedGuard is the guard while the release cannot be read. What was last known of it may no longer be true, except the
// smallest number of replicas, which only a change of a collection changes.
func ClosedGuard(g protocol.Guard, err error) protocol.Guard {
	return protocol.Guard{MinReplicas: g.MinReplicas, Reason: "shepherd cannot read the release: " + err.Error()}
}

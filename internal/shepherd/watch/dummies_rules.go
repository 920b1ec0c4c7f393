package watch

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// This file decides how the server starts with a replica that it cannot load, a Dummy. The chart's
// isolate-replicas.sh.tpl asks for that, and carries it out.

// dummyVerdict is a word of that script.
type dummyVerdict string

const (
	// startDead lets the server recover the replica from an Active twin, which deletes its files.
	startDead dummyVerdict = "dead"
	// startSuspended leaves the replica as it is, until tend or an operator recreates it.
	startSuspended dummyVerdict = "suspended"
	// startAsLast is startSuspended for a replica that has missed no write, and may serve again once it loads.
	startAsLast dummyVerdict = "last"
)

// dummy is a replica of this pod, with what its volume says about the shard.
type dummy struct {
	name     plan.ShardName
	peer     clusterapi.PeerID
	replicas []topology.Replica
}

// dummyDecision has the verdict for a start right now.
type dummyDecision struct {
	verdict dummyVerdict
	// wait says why a later start may get a better verdict; it is empty if waiting cannot help.
	wait string
	// deactivateBy is the twin with which to get the replica marked Dead, or 0.
	deactivateBy clusterapi.PeerID
}

// decideDummies needs the state that the other peers report while this pod's server is down.
func decideDummies(others topology.ClusterState, dummies []dummy, room plan.Room) []dummyDecision {
	var decisions []dummyDecision
	for _, d := range dummies {
		decision, bytes := decideDummy(others, d, room)
		room.Free -= bytes
		decisions = append(decisions, decision)
	}
	return decisions
}

// decideDummy also returns the space that the recovery will take beside the preserved files.
func decideDummy(others topology.ClusterState, d dummy, room plan.Room) (dummyDecision, int64) {
	quorum, whyNoQuorum := others.Quorum()
	shard, known := others.Shard(d.name.Collection, d.name.Shard)
	if !known && quorum { // it was deleted meanwhile
		return dummyDecision{verdict: startSuspended}, 0
	}
	if !known {
		shard = topology.Shard{Replicas: d.replicas}
	}
	twin, found := intactTwin(others, shard, d.peer)
	if !found {
		return withoutIntactTwin(others, shard, d), 0
	}
	own, _ := shard.On(d.peer)
	_, voters := others.Voters()
	switch {
	case !room.Holds(twin.Bytes), mixedVersions(others), voters <= 2:
		// tend decides on these when the server runs: it may have been rolled back onto intact data of a newer version.
		return dummyDecision{verdict: startSuspended}, 0
	case !quorum:
		return waitWith("the other peers cannot mark %s Dead: %s", d.name, whyNoQuorum), twin.Bytes
	case !shard.Agreed:
		return waitWith("the other peers disagree on %s", d.name), twin.Bytes
	case own.State == clusterapi.Active:
		decision := waitWith("the other peers have yet to mark %s Dead", d.name)
		decision.deactivateBy = twin.Peer
		return decision, twin.Bytes
	default:
		return dummyDecision{verdict: startDead}, twin.Bytes
	}
}

func waitWith(format string, args ...any) dummyDecision {
	return dummyDecision{verdict: startSuspended, wait: fmt.Sprintf(format, args...)}
}

func withoutIntactTwin(others topology.ClusterState, shard topology.Shard, d dummy) dummyDecision {
	for _, r := range shard.Replicas {
		mayBeIntact := r.State == clusterapi.Active || r.State == topology.Unknown
		if r.Peer != d.peer && mayBeIntact {
			return waitWith("the twin of %s on %s may return", d.name, others.Name(r.Peer))
		}
	}
	own, _ := shard.On(d.peer)
	if own.State == clusterapi.Active || own.State == clusterapi.ManualRecovery {
		return dummyDecision{verdict: startAsLast}
	}
	return dummyDecision{verdict: startSuspended}
}

// intactTwin returns another replica that is Active and loaded. It prefers one that sends to nobody, because a replica
// takes part in one transfer at a time.
func intactTwin(p topology.ClusterState, shard topology.Shard, own clusterapi.PeerID) (twin topology.Replica, found bool) {
	for _, r := range shard.Replicas {
		loaded := p.Live(r.Peer) && r.Points >= 0
		if r.Peer == own || r.State != clusterapi.Active || !loaded {
			continue
		}
		if !found || sends(shard, twin.Peer) {
			twin, found = r, true
		}
	}
	return twin, found
}

func sends(shard topology.Shard, peer clusterapi.PeerID) bool {
	return slices.ContainsFunc(shard.Transfers, func(t clusterapi.Transfer) bool { return t.From == peer })
}

func mixedVersions(p topology.ClusterState) bool {
	versions := map[string]bool{}
	for _, m := range p.Members {
		if m.Reported {
			versions[m.Version] = true
		}
	}
	return len(versions) > 1
}

// blockingDummies returns the running server's dummies that a Dead replica has asked for the shard, each with the intact
// twin that it should have asked. Such a transfer never ends, and keeps tend from recreating the Dummy.
func blockingDummies(p topology.ClusterState, own clusterapi.PeerID) map[plan.ShardName]clusterapi.PeerID {
	twins := map[plan.ShardName]clusterapi.PeerID{}
	for _, r := range p.Replicas(own) {
		shard, _ := p.Shard(r.Collection, r.Shard)
		twin, found := intactTwin(p, shard, own)
		if r.State == topology.Dummy && sends(shard, own) && found {
			twins[plan.ShardName{Collection: r.Collection, Shard: r.Shard}] = twin.Peer
		}
	}
	return twins
}

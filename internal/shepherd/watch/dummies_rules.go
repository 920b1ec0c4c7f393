package watch

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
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
	// outdated: an intact twin has served meanwhile. Writes skip a suspended replica without marking it Dead.
	outdated bool
}

// recoveryLimits keep a Dummy from being recovered, which deletes its files.
type recoveryLimits struct {
	room plan.Room
	// version is that of the own server, which may have been rolled back onto intact data of a newer one.
	version serverversion.Minor
	// paused: an operator may want to salvage the files.
	paused bool
}

func (l recoveryLimits) allow(p topology.ClusterState, twin topology.Replica) bool {
	versions := map[serverversion.Minor]bool{l.version: true}
	for _, m := range p.Members {
		versions[serverversion.Parse(m.Version)] = true
	}
	delete(versions, serverversion.Minor{})
	return !l.paused && len(versions) <= 1 && l.room.Holds(twin.Bytes)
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
func decideDummies(others topology.ClusterState, dummies []dummy, limits recoveryLimits) []dummyDecision {
	var decisions []dummyDecision
	for _, d := range dummies {
		decision, bytes := decideDummy(others, d, limits)
		limits.room.Free -= bytes
		decisions = append(decisions, decision)
	}
	return decisions
}

// decideDummy also returns the space that the recovery will take beside the preserved files.
func decideDummy(others topology.ClusterState, d dummy, limits recoveryLimits) (dummyDecision, int64) {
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
	case !limits.allow(others, twin), voters <= 2: // tend decides on these when the server runs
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
	wasActive := own.State == clusterapi.Active || own.State == clusterapi.ManualRecovery
	if wasActive && !d.outdated {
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

// runningDummy is the decision on a replica while the own server runs.
type runningDummy struct {
	outdated     bool
	deactivateBy clusterapi.PeerID
	// redirectTo is the twin that takes over the transfers from the replica, or 0.
	redirectTo clusterapi.PeerID
}

// decideRunningDummy removes what keeps tend from recreating a Dummy: a transfer from it never ends, and its peer
// rejects the changes of the shard that follow from such a transfer.
//
// It does not deactivate a Dummy that is asked for the shard. The receiver asks again soon after an abort. If it came
// first, only the Dummy's peer would accept the transfer that deactivates it, and would wait for its end for ever.
func decideRunningDummy(p topology.ClusterState, d dummy, limits recoveryLimits) runningDummy {
	shard, _ := p.Shard(d.name.Collection, d.name.Shard)
	own, _ := shard.On(d.peer)
	twin, found := intactTwin(p, shard, d.peer)
	if own.State != topology.Dummy || !found {
		return runningDummy{}
	}
	receives := slices.ContainsFunc(shard.Transfers, func(t clusterapi.Transfer) bool { return t.To == d.peer })
	decision := runningDummy{outdated: true}
	switch {
	case receives || limits.paused:
	case sends(shard, d.peer):
		decision.redirectTo = twin.Peer
	case !shard.Agreed && limits.allow(p, twin):
		decision.deactivateBy = twin.Peer
	}
	return decision
}

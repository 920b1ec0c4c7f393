// Package lone finds out whether the server beside a sidecar acknowledges writes alone, has it fenced, and records when that was.
//
// Qdrant checks the write consistency factor only if a replica fails in that very write, and leaves out the replicas that it
// has given up before the consensus knows (lib/collection/src/shards/replica_set/update.rs). A server that has given up all but one
// acknowledges what only that one has, and the majority overwrites it later. It also refuses a read of two replicas at once,
// while it still lists all as Active, and that is how this package tells.
package lone

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
)

// leastActive is the number of Active replicas from which a refusal means that the server has given up two. With fewer, the
// loss of one peer would explain it.
const leastActive = 3

// action is what follows from a refusal that has held twice.
type action int

const (
	letRun action = iota
	recordOnly
	fenceAndRecord
)

// standing is what counts beside a refusal.
type standing struct {
	// allGone is true if all other peers are gone on which the server lists the shard as Active.
	allGone bool
	// allSilent is true if a majority finds those silent. strandedFor is how long the server has been without the consensus.
	allSilent   bool
	strandedFor time.Duration
	// survivor is true if they were gone, since the server has been refusing. ledFor is how long it has known a leader.
	survivor bool
	ledFor   time.Duration
	// exempt is true if an operator has lifted the fence.
	exempt bool
}

// reportsPassIn is longer than the pause after which a server repeats its reports of the replicas that it has given up.
const reportsPassIn = 15 * time.Second

// electedIn is about two elections, with a tick of 100 ms.
const electedIn = 10 * time.Second

func decide(s standing) action {
	switch {
	case s.allGone: // nobody is left who could overwrite its writes
		return letRun
	// A majority of sidecars need not be one of servers. Without that, the silent peers may go on and win.
	case s.allSilent && s.strandedFor < electedIn:
		return letRun
	// Its reports are only in its memory. They make the peers that return recover from it, and a fence would leave them stale.
	case s.survivor && s.ledFor < reportsPassIn:
		return letRun
	case s.exempt:
		return recordOnly
	default:
		return fenceAndRecord
	}
}

// crashShowsIn is how long a kubelet may take to report that a container has ended.
const crashShowsIn = 3 * time.Second

// patience returns the time between a refusal and the second look.
func patience(found fence.Findings, withoutConsensus bool) time.Duration {
	switch {
	case found.AllGone, found.AllSilent:
		return askEvery
	case found.AllDown: // it may be the last survivor
		return crashShowsIn
	case found.Answered && withoutConsensus: // no report is on its way
		return 0
	default:
		return askEvery
	}
}

// withoutConsensus reports whether the reports of a server cannot pass. The failures of a follower's messages to another one
// say nothing, because only an election renews them.
func withoutConsensus(view clusterapi.Cluster) bool {
	failing := 0
	for _, peer := range view.Peers {
		if _, fails := view.MessageSendFailures[peer.URI]; fails {
			failing++
			if peer.ID == view.Raft.Leader {
				return true
			}
		}
	}
	return view.Raft.Leader == 0 || view.Raft.Leader == view.PeerID && 2*failing >= len(view.Peers)
}

// troubled reports whether a server may be cut off. An entry of its failures can outlast the peer, so only a change counts; the
// count begins again after each message that gets through.
func troubled(before, now clusterapi.Cluster) bool {
	if now.Raft.Leader == 0 {
		return true
	}
	if !before.Enabled {
		return false // this is the first view
	}
	for uri, failure := range now.MessageSendFailures {
		if failure.Count != before.MessageSendFailures[uri].Count {
			return true
		}
	}
	return false
}

// otherActivePeers returns the peers, besides the own one, on which the server lists a shard as Active.
func otherActivePeers(listed clusterapi.CollectionCluster, shard clusterapi.ShardID) (peers []clusterapi.PeerID) {
	for _, r := range listed.Replicas {
		if r.Shard == shard && r.State == clusterapi.Active && !r.Local {
			peers = append(peers, r.Peer)
		}
	}
	return peers
}

// ownState returns that of this peer's replica of a shard, or "" if it has none.
func ownState(listed clusterapi.CollectionCluster, shard clusterapi.ShardID) clusterapi.ReplicaState {
	for _, r := range listed.Replicas {
		if r.Shard == shard && r.Local {
			return r.State
		}
	}
	return ""
}

// worthReading reports whether a refusal for any shard would count.
func worthReading(listed clusterapi.CollectionCluster) bool {
	for _, active := range listed.ActiveReplicas() {
		if active >= leastActive {
			return true
		}
	}
	return false
}

func hasShardKeys(listed clusterapi.CollectionCluster) bool {
	return slices.ContainsFunc(listed.Replicas, func(r clusterapi.Replica) bool { return r.ShardKey != "" })
}

// keysWorthReading returns the shard keys of the shards whose refusal would count. The first refusal ends a read, so
// a shard key that lacks replicas anyway would hide all others.
func keysWorthReading(listed clusterapi.CollectionCluster, keys map[clusterapi.ShardID]json.RawMessage) []json.RawMessage {
	worth := map[string]bool{}
	for shard, active := range listed.ActiveReplicas() {
		if key, has := keys[shard]; has && active >= leastActive {
			worth[string(key)] = true
		}
	}
	var selected []json.RawMessage
	for _, key := range slices.Sorted(maps.Keys(worth)) {
		selected = append(selected, json.RawMessage(key))
	}
	return selected
}

package decide

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// recreatingPeers returns the peers whose unloaded replicas are damaged. Those of a peer in recovery mode are intact, and
// during a restore a replica is unloaded while it takes a snapshot. A server that is older than another one may have been
// rolled back onto intact data of that version.
func recreatingPeers(p topology.ClusterState, h History) map[clusterapi.PeerID]bool {
	var newest serverversion.Minor
	for _, m := range p.Members {
		if version := serverversion.Parse(m.Version); version.Compare(newest) > 0 {
			newest = version
		}
	}
	peers := map[clusterapi.PeerID]bool{}
	for _, m := range p.Members {
		older := serverversion.Parse(m.Version).Compare(newest) < 0
		peers[m.ID] = m.Reported && !m.RecoveryMode && !older && !h.Restoring
	}
	return peers
}

// damagedShards reports, for each collection, the shards with a damaged replica and no Active one.
func damagedShards(p topology.ClusterState, recreating map[clusterapi.PeerID]bool) []Note {
	damaged := func(r topology.Replica) bool { return r.State == topology.Dummy && recreating[r.Peer] }
	var notes []Note
	for _, c := range p.Collections {
		var shards []clusterapi.ShardID
		var outdated []string
		allSuspended := false
		for _, s := range c.Shards {
			if slices.ContainsFunc(s.Replicas, damaged) && !p.WholeWithout(s) {
				shards = append(shards, s.ID)
				outdated = append(outdated, outdatedReplicas(p, s)...)
				allSuspended = allSuspended || onlyUnloadedTwins(s)
			}
		}
		if len(shards) == 0 {
			continue
		}
		text := fmt.Sprintf("shards %v of collection %s could not be loaded, and no Active replica answers: their files are kept; ", shards, c.Name)
		if allSuspended {
			text += "if all replicas of a shard failed for one cause, they may be intact: " +
				"remove that cause, and delete one of their pods alone, while the others run; if that does not help, "
		}
		if len(outdated) > 0 {
			text += FirstNames(outdated, MostNames) + ": such a replica may be newer than your backup, so consider it first; otherwise, "
		}
		text += fmt.Sprintf("unless a peer with a replica comes back, run shepherd restore --collections %s --as %[1]s-restored "+
			"(docs/operations/damaged-files.md)", c.Name)
		notes = append(notes, Note{Reason: ShardDamaged, Subject: c.Name, Text: text, Warning: true, Count: len(shards)})
	}
	return notes
}

// onlyUnloadedTwins reports whether a shard has several replicas, and none is loaded. Pods that start together then wait
// for one another, and suspend their replicas again even if they could load them.
func onlyUnloadedTwins(s topology.Shard) bool {
	loaded := func(r topology.Replica) bool { return r.State != topology.Dummy }
	return len(s.Replicas) > 1 && !slices.ContainsFunc(s.Replicas, loaded)
}

// outdatedReplicas describes the replicas that are not Active and have points.
func outdatedReplicas(p topology.ClusterState, s topology.Shard) (texts []string) {
	for _, r := range s.Replicas {
		if r.State != clusterapi.Active && r.Points > 0 {
			texts = append(texts, fmt.Sprintf("%s has a %s replica of shard %d with %d points", p.Name(r.Peer), r.State, s.ID, r.Points))
		}
	}
	return texts
}

// stoppedConsensus reports the members that answer, and take no part in the consensus.
func stoppedConsensus(p topology.ClusterState) (notes []Note) {
	unloaded := func(r topology.ShardReplica) bool { return r.State == topology.Dummy }
	for _, m := range p.Members {
		removed := !p.Joined(m.ID) && p.Size() > 0
		if !m.Answers || m.Working || removed {
			continue
		}
		remedy, page := "delete its pod", "docs/alerts/QdrantConsensusStopped.md"
		switch {
		case slices.ContainsFunc(p.Replicas(m.ID), unloaded):
			page = "docs/operations/damaged-files.md"
		case m.Raft.PendingOperations > 0:
			remedy = "look at its disk, and run shepherd skip-entry before any restart"
		}
		text := fmt.Sprintf("the consensus of %s has stopped: if that lasts, %s (%s)", m, remedy, page)
		notes = append(notes, Note{Reason: ConsensusStopped, Subject: m.String(), Text: text, Warning: true})
	}
	return notes
}

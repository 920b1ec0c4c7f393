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
		for _, s := range c.Shards {
			if slices.ContainsFunc(s.Replicas, damaged) && !p.WholeWithout(s) {
				shards = append(shards, s.ID)
			}
		}
		if len(shards) == 0 {
			continue
		}
		text := fmt.Sprintf("shards %v of collection %s could not be loaded, and no Active replica answers: their files are kept; "+
			"unless a peer with a replica comes back, run shepherd restore --collections %[2]s --as %[2]s-restored "+
			"(docs/operations/damaged-files.md)", shards, c.Name)
		notes = append(notes, Note{Reason: ShardDamaged, Subject: c.Name, Text: text, Warning: true, Count: len(shards)})
	}
	return notes
}

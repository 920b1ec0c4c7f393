package plan

import (
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// PendingReplacements are copies that shepherd made to replace others: of each shard the peer of the new copy, and the peer of the
// copy that it replaces. While both exist, one of them is surplus, which the picture alone does not show: somebody may
// have made a copy for reads, or a shard key may have a higher replication factor than its collection.
type PendingReplacements map[ShardName]map[clusterapi.PeerID]clusterapi.PeerID

// Clone returns a copy that shares nothing.
func (made PendingReplacements) Clone() PendingReplacements {
	cloned := PendingReplacements{}
	for shard, copies := range made {
		cloned[shard] = maps.Clone(copies)
	}
	return cloned
}

// Add adds what a move makes, and forgets what an earlier copy on the same peer replaced: that copy is gone. It reports
// whether it has changed anything.
func (made PendingReplacements) Add(m Move) bool {
	copies := m.Kind == ReplicateShard && !m.Overwrites || m.Kind == MoveShard || m.Instead != 0
	if !copies || m.Instead != 0 && made[m.Shard][m.To] == m.Instead {
		return false
	}
	changed := made.release(m.Shard, m.To)
	if m.Instead == 0 {
		return changed
	}
	made.Set(m.Shard, m.To, m.Instead)
	return true
}

// Set has the copy on a peer replace the one on another, whatever else is known of the two.
func (made PendingReplacements) Set(shard ShardName, by, of clusterapi.PeerID) {
	if made[shard] == nil {
		made[shard] = map[clusterapi.PeerID]clusterapi.PeerID{}
	}
	made[shard][by] = of
}

// release takes the peer out of the chains of replacements. Copies that replaced its copy still replace one another,
// and the copy that it replaced. It reports whether the peer was in a chain.
func (made PendingReplacements) release(name ShardName, id clusterapi.PeerID) bool {
	if !made.has(name, id) {
		return false
	}
	base, replaced := made[name][id]
	delete(made[name], id)
	for _, by := range slices.Sorted(maps.Keys(made[name])) {
		if made[name][by] != id {
			continue
		}
		if !replaced {
			base, replaced = by, true
			delete(made[name], by)
			continue
		}
		made[name][by] = base
	}
	if len(made[name]) == 0 {
		delete(made, name)
	}
	return true
}

// has reports whether the peer's copy was made to replace another, or another was made to replace it.
func (made PendingReplacements) has(name ShardName, id clusterapi.PeerID) bool {
	for by, of := range made[name] {
		if by == id || of == id {
			return true
		}
	}
	return false
}

// groups returns the peers of the replicas that replace one another, each group in order of the ids. A peer whose copy
// is gone still joins a copy that replaced it to the one that it replaced.
func (made PendingReplacements) groups(name ShardName, replicas []topology.Replica) [][]clusterapi.PeerID {
	if len(made[name]) == 0 {
		return nil
	}
	byFirst := map[clusterapi.PeerID][]clusterapi.PeerID{}
	for _, r := range replicas {
		first := made.first(name, r.Peer)
		byFirst[first] = append(byFirst[first], r.Peer)
	}
	var groups [][]clusterapi.PeerID
	for _, first := range slices.Sorted(maps.Keys(byFirst)) {
		if len(byFirst[first]) > 1 {
			groups = append(groups, byFirst[first])
		}
	}
	return groups
}

// first returns the peer of the copy that began the chain of replacements. Add makes no circles; of one that an edited
// ConfigMap holds, it is the lowest id.
func (made PendingReplacements) first(name ShardName, id clusterapi.PeerID) clusterapi.PeerID {
	chain := []clusterapi.PeerID{id}
	for {
		of, replaces := made[name][chain[len(chain)-1]]
		if !replaces {
			return chain[len(chain)-1]
		}
		if i := slices.Index(chain, of); i >= 0 {
			return slices.Min(chain[i:])
		}
		chain = append(chain, of)
	}
}

// Settle forgets the shards whose copies no longer replace one another, except those that are busy: the copy may be
// about to begin. It reports whether it has forgotten any. The replicas of a shard that peers disagree on are in doubt,
// so it forgets nothing of it.
func (made PendingReplacements) Settle(p topology.ClusterState, busy func(ShardName) bool) bool {
	settled := false
	for name := range made {
		shard, found := p.Shard(name.Collection, name.Shard)
		changing := found && (!shard.Agreed || len(shard.Transfers) > 0)
		if busy(name) || changing || len(made.groups(name, shard.Replicas)) > 0 {
			continue
		}
		settled = true
		delete(made, name)
	}
	return settled
}

package consistency

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// remainingSearchReplicas leaves out those that are gone, and those that have taken the place of a declared replica.
func (s State) remainingSearchReplicas(p topology.ClusterState) plan.SearchReplicas {
	if quorum, _ := p.Quorum(); !quorum || p.Unreported || len(s.SearchReplicas) == 0 {
		return s.SearchReplicas
	}
	factors := map[string]int{}
	for _, c := range p.Collections {
		factors[c.Name] = c.ReplicationFactor
	}
	return slices.DeleteFunc(slices.Clone(s.SearchReplicas), func(r plan.SearchReplica) bool {
		shard, found := p.Shard(r.Shard.Collection, r.Shard.Shard)
		inDoubt := found && !shard.Agreed
		underWay := s.index(r.Shard, r.Peer) >= 0
		if inDoubt || underWay {
			return false
		}
		_, exists := shard.On(r.Peer)
		return !exists || len(shard.Replicas) <= factors[r.Shard.Collection]
	})
}

// isMereSearchCopy reports whether a search replica has nothing that its source lacks. One that has restarted may have
// acknowledged writes alone.
func (s State) isMereSearchCopy(p topology.ClusterState, t Transfer) bool {
	receiver, _ := p.Member(t.To)
	recorded := slices.Contains(s.SearchReplicas, plan.SearchReplica{Shard: t.Shard, Peer: t.To})
	copyOfSource := t.onlyFromSource() && !t.FromSubstitute
	return recorded && copyOfSource && receiver.Started.Equal(t.ReceiverStarted)
}

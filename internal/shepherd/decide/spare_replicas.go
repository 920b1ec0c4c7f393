package decide

import (
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// unfitSpares reports the shards that get no spare replicas. It is no warning, because they have what their collections ask for.
func unfitSpares(shards []plan.ShardName) []Note {
	if len(shards) == 0 {
		return nil
	}
	var names []string
	for _, s := range shards {
		names = append(names, s.String())
	}
	text := fmt.Sprintf("the shards %s get no spare replica, because too few peers have the memory and the disk space for one: "+
		"raise the memory limit, expand the volumes, or add pods", FirstNames(names, MostNames))
	return []Note{{Reason: NoRoomForSpare, Subject: "spare replicas", Text: text, Count: len(names)}}
}

// outgrownSpares reports the collections whose spare replicas no longer fit. The alerts on memory and disk space fire by themselves.
func outgrownSpares(collections []string) []Note {
	if len(collections) == 0 {
		return nil
	}
	text := fmt.Sprintf("the spare replicas of %s are on peers that exceed their bound for memory or disk space: raise the memory limit, "+
		"expand the volumes, add pods, or give them up with collection.spareReplicasExcept (docs/operations/scale.md#spare-replicas)",
		FirstNames(collections, MostNames))
	return []Note{{Reason: SparesOutgrown, Subject: "spare replicas", Text: text, Count: len(collections)}}
}

// WritesNeedingAllReplicas warns of the shards that refuse writes while any of their two or more replicas is away. It is
// for the status alone: a warning of tend would fire an alert, and a user may have chosen these settings.
func WritesNeedingAllReplicas(p topology.ClusterState) []Note {
	var names []string
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			if len(s.Replicas) >= 2 && len(s.Replicas) <= c.WriteConsistencyFactor {
				names = append(names, plan.ShardName{Collection: c.Name, Shard: s.ID}.String())
			}
		}
	}
	if len(names) == 0 {
		return nil
	}
	text := fmt.Sprintf("the shards %s need all their replicas for each write, so writes fail while one of their pods restarts, "+
		"and the replicas can differ afterwards: add a replica, or lower write_consistency_factor (docs/operations/scale.md#spare-replicas)",
		FirstNames(names, MostNames))
	return []Note{{Reason: WritesNeedAllReplicas, Subject: "write_consistency_factor", Text: text, Warning: true, Count: len(names)}}
}

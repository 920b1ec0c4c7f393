package decide

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

const tenantsPage = "docs/applications.md#tiered-tenants"

// ShardKeyNotes reports the shard keys that wait for their promotion, and those with fewer replicas than their collection's
// factor. It is for the status alone, because a user may have chosen either.
func ShardKeyNotes(p topology.ClusterState) (notes []Note) {
	var waiting, few []string
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			name := c.Name + "/" + s.Key
			switch {
			case s.Key == "":
			case awaitsPromotion(s):
				waiting = append(waiting, name)
			case len(s.Replicas) < c.ReplicationFactor:
				few = append(few, name)
			}
		}
	}
	waiting, few = distinct(waiting), distinct(few)
	if len(waiting) > 0 {
		text := fmt.Sprintf("the shard keys %s are Partial, and wait for their promotion; until then, backups leave out their collections, and "+
			"their pods are not ready after a restart: send replicate_points to a server, or delete the key (%s)", FirstNames(waiting, MostNames), tenantsPage)
		notes = append(notes, Note{Reason: ShardKeyNotPromoted, Subject: "shard keys", Text: text, Warning: true, Count: len(waiting)})
	}
	if len(few) > 0 {
		text := fmt.Sprintf("the shard keys %s have fewer replicas than the replication factor of their collection: "+
			"unless you want that, set collection.minReplicationFactor (%s)", FirstNames(few, MostNames), tenantsPage)
		notes = append(notes, Note{Reason: ShardKeyHasFewReplicas, Subject: "shard keys", Text: text, Count: len(few)})
	}
	return notes
}

// awaitsPromotion is true of a shard that was created Partial, and that nothing fills.
func awaitsPromotion(s topology.Shard) bool {
	other := slices.ContainsFunc(s.Replicas, func(r topology.Replica) bool { return r.State != clusterapi.Partial })
	return len(s.Replicas) > 0 && !other && len(s.Transfers) == 0
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

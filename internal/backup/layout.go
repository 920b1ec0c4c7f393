package backup

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

type object = clusterapi.Object

func keyed(c catalog.Collection) bool { return collectionconfig.HasShardKeys(c.Config) }

// withFactor returns a collection in which each shard has the replicas that it gets in a restore: so many, or with 0
// as many as it should have had.
func withFactor(c catalog.Collection, factor int) catalog.Collection {
	if factor > 0 {
		c.Config = collectionconfig.WithReplicationFactor(c.Config, factor)
	}
	c.Shards = slices.Clone(c.Shards)
	if factor == 0 && keyed(c) {
		return c // each shard key has a factor of its own
	}
	for i := range c.Shards {
		c.Shards[i].Replicas = collectionconfig.ReplicationFactor(c.Config)
	}
	return c
}

// keyStep creates a shard key.
type keyStep struct {
	key              json.RawMessage
	shards, replicas int
	// placeholder is true for a key that only uses up ids. It is deleted after the next step.
	placeholder bool
}

// layout returns the steps that create the shard keys of a collection, and the id that each shard gets.
//
// The server spreads the points of a key over its shards by a hash of their ids, and numbers new shards from the highest
// id on. So a key with several shards needs its old ids, and placeholders fill the gaps that deleted keys have left.
func layout(c catalog.Collection) (steps []keyStep, ids map[clusterapi.ShardID]clusterapi.ShardID, err error) {
	ids = map[clusterapi.ShardID]clusterapi.ShardID{}
	if !keyed(c) {
		if want := collectionconfig.ShardNumber(c.Config); len(c.Shards) != want {
			return nil, nil, fmt.Errorf("collection %s has %d of %d shards in the backup", c.Name, len(c.Shards), want)
		}
		for _, s := range c.Shards {
			ids[s.ID] = s.ID
		}
		return nil, ids, nil
	}
	next := clusterapi.ShardID(1)
	for _, shards := range groupByKey(c.Shards) {
		first, last := shards[0], shards[len(shards)-1]
		if len(shards) > 1 {
			consecutive := int(last.ID-first.ID) == len(shards)-1
			if first.ID < next || !consecutive {
				return nil, nil, fmt.Errorf("shard key %s of collection %s was resharded, and its ids cannot be created again", first.Key, c.Name)
			}
			steps = append(steps, placeholders(next, first.ID)...)
			next = first.ID
		}
		step := keyStep{key: first.Key, shards: len(shards)}
		for _, s := range shards {
			ids[s.ID] = next
			step.replicas = max(step.replicas, s.Replicas)
			next++
		}
		steps = append(steps, step)
	}
	return steps, ids, nil
}

// checkRestorable refuses to back up a collection whose shards a restore could not create.
func checkRestorable(name string, c catalog.Collection) error {
	c.Name = name
	if _, _, err := layout(c); err != nil {
		return clusterclient.Refuse("its backup could not be restored, because %w: move it to a new collection with vector copy", err)
	}
	return nil
}

// groupByKey returns the shards of each key, in the order of the keys' first shards.
func groupByKey(shards []catalog.Shard) [][]catalog.Shard {
	var groups [][]catalog.Shard
	position := map[string]int{}
	for _, s := range shards {
		i, known := position[string(s.Key)]
		if !known {
			i = len(groups)
			position[string(s.Key)] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], s)
	}
	return groups
}

// placeholders use up the ids from next to before end.
func placeholders(next, end clusterapi.ShardID) []keyStep {
	var steps []keyStep
	for next < end {
		shards := min(end-next, collectionconfig.MaxPlaceholderShards)
		key := fmt.Appendf(nil, `"shepherd-placeholder-%d"`, next)
		steps = append(steps, keyStep{key: key, shards: int(shards), replicas: 1, placeholder: true})
		next += shards
	}
	return steps
}

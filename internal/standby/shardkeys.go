package standby

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// shardKey is a shard key, as JSON, with the ids of its shards from first to before end.
type shardKey struct {
	key        string
	first, end clusterapi.ShardID
}

// isKey is false without custom sharding.
func isKey(key json.RawMessage) bool { return key != nil && string(key) != "null" }

// keysOf returns the shard keys in order of their ids.
func keysOf(c details) []shardKey {
	var keys []shardKey
	for _, s := range c.Shards {
		if !isKey(s.Key) {
			continue
		}
		last := len(keys) - 1
		if last >= 0 && keys[last].key == string(s.Key) && keys[last].end == s.ID {
			keys[last].end++
			continue
		}
		keys = append(keys, shardKey{string(s.Key), s.ID, s.ID + 1})
	}
	return keys
}

func (k shardKey) has(id clusterapi.ShardID) bool { return k.first <= id && id < k.end }

// reachableKeys returns the keys that a copy is to have for now, and those of the primary that have to wait. The held
// keys have a halted shard, so they stay, and no key can get their names, their ids or lower ones.
func reachableKeys(have, onPrimary, held []shardKey, mayCreate bool) (want, waiting []shardKey) {
	want = slices.Clone(held)
	for _, k := range onPrimary {
		blocked := slices.ContainsFunc(held, func(h shardKey) bool { return h.key == k.key || k.first < h.end })
		switch {
		case slices.Contains(held, k):
		case slices.Contains(have, k), mayCreate && !blocked:
			want = append(want, k)
		default:
			waiting = append(waiting, k)
		}
	}
	slices.SortFunc(want, func(a, b shardKey) int { return cmp.Compare(a.first, b.first) })
	return want, waiting
}

// whyKeysWait returns nil if none does. unplaceable is the result of mayPlaceShards.
func whyKeysWait(waiting []shardKey, unplaceable error) error {
	switch {
	case len(waiting) == 0:
		return nil
	case unplaceable != nil:
		return fmt.Errorf("the shard key %s has no copy yet: %w", waiting[0].key, unplaceable)
	}
	return fmt.Errorf("the shard key %s has no copy yet, because a halted shard is in its way", waiting[0].key)
}

// keyStep creates or deletes a shard key.
type keyStep struct {
	shardKey
	deletes bool
}

// keySteps returns the steps that give the shards the same keys and ids as on the primary, because the ids decide where
// a point belongs. The server numbers new shards from the highest id on. So placeholders fill the gaps, and a key whose
// ids are above those of a missing key has to be deleted and created again.
func keySteps(have, want []shardKey) []keyStep {
	kept := 0
	for kept < len(want) && slices.Contains(have, want[kept]) {
		kept++
	}
	var steps []keyStep
	next := clusterapi.ShardID(1)
	for _, k := range have {
		if slices.Contains(want[:kept], k) {
			next = k.end
			continue
		}
		steps = append(steps, keyStep{shardKey: k, deletes: true})
	}
	for _, k := range want[kept:] {
		steps = append(steps, creationSteps(next, k)...)
		next = k.end
	}
	return steps
}

// creationSteps create a key, while the next free id is a lower one. Each placeholder is deleted as soon as a key with
// higher ids exists.
func creationSteps(next clusterapi.ShardID, k shardKey) []keyStep {
	var keys []shardKey
	for next < k.first {
		end := min(k.first, next+collectionconfig.MaxPlaceholderShards)
		keys = append(keys, shardKey{fmt.Sprintf(`"shepherd-placeholder-%d"`, next), next, end})
		next = end
	}
	keys = append(keys, k)

	var steps []keyStep
	for i, key := range keys {
		steps = append(steps, keyStep{shardKey: key})
		if i > 0 {
			steps = append(steps, keyStep{shardKey: keys[i-1], deletes: true})
		}
	}
	return steps
}

// replicasOfKey returns how many replicas the shards of a new key get on so many peers. A placeholder gets one.
func replicasOfKey(k shardKey, onPrimary details, peers int) int {
	for _, s := range onPrimary.Shards {
		if s.ID == k.first {
			return max(1, min(len(s.States), peers))
		}
	}
	return 1
}

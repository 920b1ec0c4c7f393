package standby

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type object = clusterapi.Object

func threadsOf(config object) any {
	return config.Child("optimizer_config")["max_optimization_threads"]
}

func uuidOf(config object) string { return fmt.Sprint(config["uuid"]) }

func number(value any) int {
	n, _ := strconv.Atoi(fmt.Sprint(value)) // 0 for a missing one
	return n
}

// copyConfig returns the configuration for the copy of a collection on so many peers. Optimizers would change its segments.
func copyConfig(theirs object, peers int) (config object) {
	_ = json.Unmarshal([]byte(encode(theirs)), &config) // a deep copy
	delete(config, "uuid")
	params, hnsw := config.Child("params"), config.Child("hnsw_config")
	for _, factor := range []string{"replication_factor", "write_consistency_factor"} {
		params[factor] = min(number(params[factor]), peers)
	}
	hnsw["full_scan_threshold"] = max(number(hnsw["full_scan_threshold"]), backup.LeastFullScan)
	config.Child("optimizer_config")["max_optimization_threads"] = 0
	return config
}

// vectorsOf returns the dense vectors by name; the unnamed one has "".
func vectorsOf(config object) object {
	vectors := config.Child("params").Child("vectors")
	if _, unnamed := vectors["distance"].(string); unnamed {
		return object{"": map[string]any(vectors)}
	}
	return vectors
}

// vectorSchemas returns for each vector the request that creates it. It has what no update can change.
func vectorSchemas(config object) map[string]object {
	schemas := map[string]object{}
	dense, sparse := vectorsOf(config), config.Child("params").Child("sparse_vectors")
	for name := range dense {
		v := dense.Child(name)
		schemas[name] = object{"dense": object{"size": v["size"], "distance": v["distance"], "datatype": v["datatype"], "multivector_config": v["multivector_config"]}}
	}
	for name := range sparse {
		schemas[name] = object{"sparse": object{"datatype": sparse.Child(name).Child("index")["datatype"]}}
	}
	return schemas
}

// settingsUpdate returns the update from one configuration to another. The server ignores the fields that cannot change.
func settingsUpdate(have, want object) object {
	quantization := func(have, want object) any {
		if have["quantization_config"] != nil && want["quantization_config"] == nil {
			return "Disabled"
		}
		return want["quantization_config"]
	}
	vectors, metadata := object{}, object{}
	for name := range vectorsOf(want) {
		v := maps.Clone(vectorsOf(want).Child(name))
		v["quantization_config"] = quantization(vectorsOf(have).Child(name), v)
		vectors[name] = v
	}
	for key := range have.Child("metadata") {
		if !strings.HasPrefix(key, protocol.FollowMark) {
			metadata[key] = nil
		}
	}
	maps.Copy(metadata, want.Child("metadata"))
	// A failback from a smaller region must not cost replicas.
	params := maps.Clone(want.Child("params"))
	if number(params["replication_factor"]) < number(have.Child("params")["replication_factor"]) {
		delete(params, "replication_factor")
		delete(params, "write_consistency_factor")
	}
	strict := object{"enabled": false}
	maps.Copy(strict, want.Child("strict_mode_config"))
	return object{
		"params": params, "vectors": vectors, "sparse_vectors": want.Child("params")["sparse_vectors"], "hnsw_config": want["hnsw_config"],
		"optimizers_config": want["optimizer_config"], "quantization_config": quantization(have, want), "strict_mode_config": strict,
		"metadata": map[string]any(metadata),
	}
}

// sameShape reports whether the follower can turn one collection into a copy of another.
func sameShape(a, b object) bool {
	shape := func(config object) string {
		params := config.Child("params")
		return encode([]any{params["shard_number"], params["sharding_method"] == "custom", vectorSchemas(config)[""]})
	}
	return shape(a) == shape(b)
}

// compatible reports whether the shards of a collection still fit a copy that was defined earlier.
func compatible(before, now clusterapi.CollectionDetails) bool {
	keys := keysOf(now)
	return uuidOf(before.Config) == uuidOf(now.Config) && len(now.Resharding) == 0 && sameShape(before.Config, now.Config) &&
		encode(vectorSchemas(before.Config)) == encode(vectorSchemas(now.Config)) &&
		!slices.ContainsFunc(keysOf(before), func(k shardKey) bool { return !slices.Contains(keys, k) })
}

// shardKey is a shard key, as JSON, with the ids of its shards from first to before end.
type shardKey struct {
	key        string
	first, end clusterapi.ShardID
}

// keysOf returns the shard keys in order of their ids.
func keysOf(c clusterapi.CollectionDetails) (keys []shardKey) {
	for _, s := range c.Shards {
		switch last := len(keys) - 1; {
		case s.Key == nil || string(s.Key) == "null":
		case last >= 0 && keys[last].key == string(s.Key) && keys[last].end == s.ID:
			keys[last].end++
		default:
			keys = append(keys, shardKey{string(s.Key), s.ID, s.ID + 1})
		}
	}
	return keys
}

// keyStep creates or deletes a shard key.
type keyStep struct {
	shardKey
	deletes bool
}

// keySteps returns the steps that give the shards the same keys and ids as on the primary, because the ids decide where a point belongs.
// The server numbers new shards from the highest id on. So placeholders fill gaps, and a key above a missing one was created again.
func keySteps(have, want []shardKey) (steps []keyStep) {
	kept := 0
	for kept < len(want) && slices.Contains(have, want[kept]) {
		kept++
	}
	next := clusterapi.ShardID(1)
	for _, k := range have {
		if slices.Contains(want[:kept], k) {
			next = k.end
		} else {
			steps = append(steps, keyStep{k, true})
		}
	}
	for _, k := range want[kept:] {
		var cleanup []keyStep
		for next < k.first {
			gap := shardKey{fmt.Sprintf(`"shepherd-placeholder-%d"`, next), next, min(k.first, next+backup.MaxPlaceholder)}
			steps, cleanup, next = append(append(steps, keyStep{gap, false}), cleanup...), []keyStep{{gap, true}}, gap.end
		}
		steps, next = append(append(steps, keyStep{k, false}), cleanup...), k.end
	}
	return steps
}

// conflict says why a collection of the standby must not be overwritten with that of the primary.
func conflict(mine, theirs object) error {
	switch mark, followed := protocol.FollowedOf(mine); {
	case !followed:
		return halt("the follower has not created it")
	case mark.UUID != uuidOf(theirs):
		return halt("it was deleted and created again on the primary")
	case !sameShape(mine, theirs):
		return halt("its shards or its unnamed vector have changed on the primary")
	}
	return nil
}

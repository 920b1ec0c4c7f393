package backup

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

type object = clusterapi.Object

func keyed(c catalog.Collection) bool { return c.Config.Child("params")["sharding_method"] == "custom" }

func param(c catalog.Collection, name string) int {
	n, _ := strconv.Atoi(fmt.Sprint(c.Config.Child("params")[name]))
	return max(1, n)
}

// with returns a copy of an object in which one field is set.
func with(o object, field string, value any) map[string]any {
	changed := map[string]any{}
	maps.Copy(changed, o)
	changed[field] = value
	return changed
}

// LeastFullScan is the lowest full_scan_threshold that a request may have (config_diff.rs). A collection can inherit a
// lower one from the configuration of its server.
const LeastFullScan = 10

// creatable returns a collection whose settings a request can ask for.
func creatable(c catalog.Collection) catalog.Collection {
	hnsw := c.Config.Child("hnsw_config")
	if n, err := strconv.Atoi(fmt.Sprint(hnsw["full_scan_threshold"])); err == nil && n < LeastFullScan {
		c.Config = with(c.Config, "hnsw_config", with(hnsw, "full_scan_threshold", LeastFullScan))
	}
	return c
}

// withFactor returns a collection in which each shard has the replicas that it gets in a restore: so many, or with 0
// as many as it should have had.
func withFactor(c catalog.Collection, factor int) catalog.Collection {
	if factor > 0 {
		params := with(c.Config.Child("params"), "replication_factor", factor)
		params["write_consistency_factor"] = min(factor, param(c, "write_consistency_factor"))
		c.Config = with(c.Config, "params", params)
	}
	c.Shards = slices.Clone(c.Shards)
	for i := range c.Shards {
		if factor > 0 || !keyed(c) {
			c.Shards[i].Replicas = param(c, "replication_factor")
		}
	}
	return c
}

// Creation returns the request that creates a collection. It turns off what would hide points from the checks of a
// restore; completion turns it on again.
func Creation(config object) object {
	request := object(with(config, "strict_mode_config", with(config.Child("strict_mode_config"), "enabled", false)))
	delete(request, "params")
	maps.Copy(request, config.Child("params"))
	if optimizers := config.Child("optimizer_config"); optimizers["prevent_unoptimized"] == true {
		request["optimizer_config"] = with(optimizers, "prevent_unoptimized", false)
	}
	return request
}

// correction returns the update for what a creation ignores, or takes from the defaults of the server; nil if the
// collection needs none.
func correction(want, got object) object {
	request, params := object{}, object{}
	for _, field := range []string{"read_fan_out_factor", "read_fan_out_delay_ms"} {
		if value := want.Child("params")[field]; value != nil {
			params[field], request["params"] = value, params
		}
	}
	if want["quantization_config"] == nil && got["quantization_config"] != nil {
		request["quantization_config"] = "Disabled"
	}
	if len(request) == 0 {
		return nil
	}
	return request
}

// completion returns the update that undoes the changes of creation. A change of the optimizers would undo the deletes of
// removeDeleted, but a collection with prevent_unoptimized has no lists of ids.
func completion(config object) object {
	request := object{}
	if config.Child("strict_mode_config")["enabled"] == true {
		request["strict_mode_config"] = config["strict_mode_config"]
	}
	if config.Child("optimizer_config")["prevent_unoptimized"] == true {
		request["optimizers_config"] = object{"prevent_unoptimized": true}
	}
	return request
}

// differences returns a sentence for each field of want that got lacks or has with another value. A field that want
// does not set follows the defaults of the server.
func differences(path string, want, got object) (found []string) {
	for _, field := range slices.Sorted(maps.Keys(want)) {
		if child := want.Child(field); child != nil {
			found = append(found, differences(path+field+".", child, got.Child(field))...)
			continue
		}
		wanted, _ := json.Marshal(want[field]) // both came from JSON
		is, _ := json.Marshal(got[field])
		if want[field] != nil && string(wanted) != string(is) {
			found = append(found, fmt.Sprintf("%s%s is %s instead of %s", path, field, is, wanted))
		}
	}
	return found
}

// keyStep creates a shard key.
type keyStep struct {
	key              json.RawMessage
	shards, replicas int
	// placeholder is true for a key that only uses up ids. It is deleted after the next step.
	placeholder bool
}

// MaxPlaceholder bounds the shards of a placeholder, each of which has files and threads.
const MaxPlaceholder = 16

// layout returns the steps that create the shard keys of a collection, and the id that each shard gets.
//
// The server spreads the points of a key over its shards by a hash of their ids, and numbers new shards from the highest
// id on. So a key with several shards needs its old ids, and placeholders fill the gaps that deleted keys have left.
func layout(c catalog.Collection) (steps []keyStep, ids map[clusterapi.ShardID]clusterapi.ShardID, err error) {
	ids = map[clusterapi.ShardID]clusterapi.ShardID{}
	byKey := map[string][]catalog.Shard{}
	for _, s := range c.Shards {
		ids[s.ID], byKey[string(s.Key)] = s.ID, append(byKey[string(s.Key)], s)
	}
	if !keyed(c) {
		if len(c.Shards) != param(c, "shard_number") {
			return nil, nil, fmt.Errorf("collection %s has %d of %d shards in the backup", c.Name, len(c.Shards), param(c, "shard_number"))
		}
		return nil, ids, nil
	}
	next := clusterapi.ShardID(1)
	for _, first := range c.Shards {
		shards := byKey[string(first.Key)]
		if shards[0].ID != first.ID {
			continue
		}
		if len(shards) > 1 && (first.ID < next || int(shards[len(shards)-1].ID-first.ID) != len(shards)-1) {
			return nil, nil, fmt.Errorf("shard key %s of collection %s was resharded, and its ids cannot be created again", first.Key, c.Name)
		}
		for len(shards) > 1 && next < first.ID {
			gap := min(first.ID-next, MaxPlaceholder)
			steps = append(steps, keyStep{key: fmt.Appendf(nil, `"shepherd-placeholder-%d"`, next), shards: int(gap), replicas: 1, placeholder: true})
			next += gap
		}
		step := keyStep{key: first.Key, shards: len(shards)}
		for _, s := range shards {
			ids[s.ID], step.replicas = next, max(step.replicas, s.Replicas)
			next++
		}
		steps = append(steps, step)
	}
	return steps, ids, nil
}

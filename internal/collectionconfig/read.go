// Package collectionconfig knows the configuration of a collection as Qdrant reports and takes it: where each setting
// is, its defaults and synonyms, and which request leads to it. A configuration stays a JSON object, so that the fields
// of a newer server pass through. No function changes its arguments, and none makes a request.
package collectionconfig

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

type object = clusterapi.Object

// The server reports the settings of the optimizers under one name, and an update takes them under another. A creation
// takes both.
const (
	reportedOptimizers  = "optimizer_config"
	requestedOptimizers = "optimizers_config"
)

const rescoring = "rescoring_strategy"

// Number returns the value of a setting, or 0 if it is missing or not a whole number.
func Number(value any) int {
	n, _ := strconv.Atoi(fmt.Sprint(value))
	return n
}

// UUID tells a collection from an earlier one of the same name. Only the telemetry reports it.
func UUID(config object) string { return fmt.Sprint(config["uuid"]) }

// Metadata returns the collection's own map of metadata, or nil.
func Metadata(config object) object { return config.Child("metadata") }

// HasShardKeys reports whether the collection has custom sharding.
func HasShardKeys(config object) bool { return config.Child("params")["sharding_method"] == "custom" }

// ShardNumber returns the number of shards. With shard keys, it is only the default for a new key.
func ShardNumber(config object) int { return atLeastOne(config, "shard_number") }

// ReplicationFactor returns the number of replicas that each shard should have.
func ReplicationFactor(config object) int { return atLeastOne(config, "replication_factor") }

// WriteConsistencyFactor returns the number of replicas that must acknowledge a write.
func WriteConsistencyFactor(config object) int { return atLeastOne(config, "write_consistency_factor") }

func atLeastOne(config object, param string) int {
	return max(1, Number(config.Child("params")[param]))
}

// Threads returns max_optimization_threads: a number, "auto" or nil.
func Threads(config object) any { return config.Child(reportedOptimizers)["max_optimization_threads"] }

// OptimizersOff reports whether no optimizer ever runs. The replicas of such a collection can stay yellow for good.
func OptimizersOff(config object) bool { return fmt.Sprint(Threads(config)) == "0" }

// HidesUnindexed reports whether reads leave out new points until they are indexed.
func HidesUnindexed(config object) bool {
	return config.Child(reportedOptimizers)["prevent_unoptimized"] == true
}

// Strict has the limits of strict mode. The nil value has none.
type Strict map[string]any

// StrictMode returns the limits that the server applies. It reports them also while strict mode is off.
func StrictMode(config object) Strict {
	strict := config.Child("strict_mode_config")
	if strict["enabled"] != true {
		return nil
	}
	return Strict(strict)
}

// AllowsExactCount reports whether the server counts points exactly on request.
func (s Strict) AllowsExactCount() bool { return s["search_allow_exact"] != false }

// AllowsUnindexedFilters reports whether both reads and updates may filter by a field that has no fitting index.
func (s Strict) AllowsUnindexedFilters() bool {
	return s["unindexed_filtering_retrieve"] != false && s["unindexed_filtering_update"] != false
}

// WriteRateLimit returns how many points each replica lets clients change in a minute, or 0 for any number.
func (s Strict) WriteRateLimit() int { return Number(s["write_rate_limit"]) }

// MostIDs lowers a number of ids to what a read may return, and a condition may list.
func (s Strict) MostIDs(wanted int) int {
	for _, key := range []string{"max_query_limit", "condition_max_size"} {
		if limit, err := strconv.Atoi(fmt.Sprint(s[key])); err == nil {
			wanted = min(wanted, limit)
		}
	}
	return wanted
}

// DenseVectors returns the parameters of the dense vectors by name. The unnamed vector has the name "".
func DenseVectors(config object) object { return ByName(config.Child("params").Child("vectors")) }

// ByName is DenseVectors for the value of "vectors" that the server reports.
func ByName(vectors object) object {
	if _, unnamed := vectors["distance"].(string); unnamed {
		return object{"": map[string]any(vectors)}
	}
	return vectors
}

// DeclaresUnnamed reports whether a declared value of "vectors" describes one vector, and not several by name. Unlike
// the server's report, a declaration may lack the distance.
func DeclaresUnnamed(vectors any) bool {
	fields, _ := vectors.(map[string]any)
	for key, value := range fields {
		_, nested := value.(map[string]any)
		if !nested || key == "hnsw_config" || key == "quantization_config" {
			return true
		}
	}
	return false
}

// Index returns the parameters of a payload index that is given by them, or by its type. It returns nil for nil.
func Index(schema any) map[string]any {
	params, isObject := schema.(map[string]any)
	if isObject || schema == nil {
		return params
	}
	return map[string]any{"type": schema}
}

// exactDatatypes store a vector that they have returned unchanged.
var exactDatatypes = []any{nil, defaultDatatype, "float16", "uint8"}

// LossyDatatype returns a datatype with which the server may change a vector that it has returned when it stores that again,
// such as turbo4, or "". An unknown datatype counts as lossy.
func LossyDatatype(config object) string {
	vectors := DenseVectors(config)
	for _, name := range slices.Sorted(maps.Keys(vectors)) {
		if datatype := vectors.Child(name)["datatype"]; !slices.Contains(exactDatatypes, datatype) {
			return fmt.Sprint(datatype)
		}
	}
	return ""
}

// RequiresTenant reports whether the server refuses every scroll, count and search that names no tenant, whatever the key.
func RequiresTenant(config, indexes object) bool {
	ofTenant := func(schema any) bool {
		return Index(schema)["is_tenant"] == true || Index(schema)["is_principal"] == true
	}
	return StrictMode(config)["require_tenant_filter"] == true && slices.ContainsFunc(slices.Collect(maps.Values(indexes)), ofTenant)
}

// RetainedMiB returns how much of its WAL each replica keeps at least.
func RetainedMiB(config object) int {
	wal := config.Child("wal_config")
	return Number(wal["wal_capacity_mb"]) * max(1, Number(wal["wal_retain_closed"]))
}

// AllowsFilters reports whether a read may have a condition at all.
func (s Strict) AllowsFilters() bool {
	return fmt.Sprint(s["filter_max_conditions"]) != "0" && fmt.Sprint(s["condition_max_size"]) != "0"
}

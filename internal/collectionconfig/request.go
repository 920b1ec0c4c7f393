package collectionconfig

import (
	"maps"
	"slices"
)

// MaxPlaceholderShards bounds a shard key that is created only to use up shard ids. Each shard has files and threads.
const MaxPlaceholderShards = 16

// Creation returns the request that creates a collection with a reported configuration. It turns off strict mode and
// prevent_unoptimized, which would hide points from the checks of a restore. Completion turns them on again.
func Creation(config object) object {
	request := withSetting(config, "strict_mode_config", "enabled", false)
	delete(request, "params")
	maps.Copy(request, config.Child("params"))
	// That is how a server before 1.21 rescores, and what its collections keep. Such a server ignores the field.
	if config[rescoring] == nil {
		request[rescoring] = "by_segment"
	}
	if HidesUnindexed(config) {
		request = withSetting(request, reportedOptimizers, "prevent_unoptimized", false)
	}
	return request
}

// Correction returns the update for what a Creation ignores, or takes from the defaults of the server. It is empty if
// the collection needs none.
func Correction(want, created object) object {
	request := object{}
	params := object{}
	for _, field := range []string{fanOutFactor, fanOutDelay} {
		if value := want.Child("params")[field]; value != nil {
			params[field] = value
		}
	}
	if len(params) > 0 {
		request["params"] = params
	}
	if dropsQuantization(created, want) {
		request["quantization_config"] = QuantizationOff
	}
	return withResets(request, created, want)
}

// whenUnset has what some settings mean in a collection that lacks them. A new collection gets them from the configuration of its
// server instead. It would then build all graphs of a snapshot again, or refuse the searches of its applications.
var whenUnset = map[string]object{
	"hnsw_config":        {"indexing_algorithm": "auto", "indexing_effort": "medium"},
	"strict_mode_config": {"require_tenant_filter": false},
}

// withResets adds those of these settings to an update that a collection has, and should lack.
func withResets(request, have, want object) object {
	for section, settings := range whenUnset {
		for setting, unset := range settings {
			if have.Child(section)[setting] != nil && want.Child(section)[setting] == nil {
				request = withSetting(request, section, setting, unset)
			}
		}
	}
	return request
}

// Completion returns the update that turns on what Creation has turned off.
func Completion(config object) object {
	request := object{}
	if StrictMode(config) != nil {
		request["strict_mode_config"] = config["strict_mode_config"]
	}
	if HidesUnindexed(config) {
		request[requestedOptimizers] = object{"prevent_unoptimized": true}
	}
	return request
}

// QuantizationOff removes the quantization in an update, where null would keep it.
const QuantizationOff = "Disabled"

func dropsQuantization(have, want object) bool {
	return have["quantization_config"] != nil && want["quantization_config"] == nil
}

func quantizationUpdate(have, want object) any {
	if dropsQuantization(have, want) {
		return QuantizationOff
	}
	return want["quantization_config"]
}

// Update returns the request that leads from one reported configuration to another, except for the metadata. The server
// ignores the fields that cannot change. The request never lowers the replication factor, so that a collection which
// comes back from a smaller cluster keeps its replicas.
func Update(have, want object) object {
	vectors := object{}
	had, wanted := DenseVectors(have), DenseVectors(want)
	for name := range wanted {
		quantization := quantizationUpdate(had.Child(name), wanted.Child(name))
		vectors[name] = with(wanted.Child(name), "quantization_config", quantization)
	}

	params := maps.Clone(want.Child("params"))
	if ReplicationFactor(want) < ReplicationFactor(have) {
		delete(params, "replication_factor")
		delete(params, "write_consistency_factor")
	}

	strict := map[string]any{"enabled": false}
	maps.Copy(strict, want.Child("strict_mode_config"))
	request := object{
		"params":              params,
		"vectors":             vectors,
		"sparse_vectors":      want.Child("params")["sparse_vectors"],
		"hnsw_config":         want["hnsw_config"],
		requestedOptimizers:   want[reportedOptimizers],
		"quantization_config": quantizationUpdate(have, want),
		"strict_mode_config":  strict,
	}
	for section, value := range want {
		if !slices.Contains(knownSections, section) {
			request[section] = value
		}
	}
	return withResets(request, have, want)
}

// knownSections are those of a reported configuration. Update passes the others on as they are, such as rescoring_strategy.
var knownSections = []string{
	"params", "hnsw_config", reportedOptimizers, "wal_config", "quantization_config", "strict_mode_config", "metadata", "uuid",
}

// MetadataUpdate returns the request that sets keys of the metadata, and removes those whose value is nil.
func MetadataUpdate(changes object) object { return object{"metadata": changes} }

// ThreadsUpdate returns the request that sets max_optimization_threads. An update ignores null, so nil becomes "auto".
func ThreadsUpdate(threads any) object {
	if threads == nil {
		threads = "auto"
	}
	return object{requestedOptimizers: object{"max_optimization_threads": threads}}
}

// ReplicationFactorUpdate returns the request that sets the replication factor.
func ReplicationFactorUpdate(factor int) object {
	return object{"params": object{"replication_factor": factor}}
}

// VectorSchemas returns for each dense and sparse vector the request that adds it. It has what no update can change.
func VectorSchemas(config object) map[string]object {
	schemas := map[string]object{}
	dense := DenseVectors(config)
	for name := range dense {
		fixed := object{}
		for _, field := range fixedVectorFields {
			fixed[field] = dense.Child(name)[field]
		}
		schemas[name] = object{"dense": fixed}
	}
	sparse := config.Child("params").Child("sparse_vectors")
	for name := range sparse {
		schemas[name] = object{"sparse": object{"datatype": sparse.Child(name).Child("index")["datatype"]}}
	}
	return schemas
}

// fixedVectorFields are the parameters of a dense vector that no update can change.
var fixedVectorFields = []string{"size", "distance", "datatype", "multivector_config"}

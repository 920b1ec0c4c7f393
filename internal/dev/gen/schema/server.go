package schema

import (
	"cmp"
	"strings"
)

// The server exits if a setting has a wrong type or an unknown word. It ignores keys that it does not know, and so do these schemas.

// oneOf accepts some words, and null.
func oneOf(words string) *node {
	n := &node{Type: types{"string", "null"}}
	n.restrict(strings.Fields(words))
	return n
}

const memoryTiers = "cold cached pinned"

// quantization is QuantizationConfig of lib/segment/src/types.rs. The server converts no types inside it.
func quantization() *node {
	method := func(fields map[string]*node, required ...string) *node {
		fields["always_ram"], fields["memory"] = &node{Type: types{"boolean", "null"}}, oneOf(memoryTiers)
		for _, name := range required {
			fields[name].Type = types{"string"}
		}
		return &node{Type: types{"object", "null"}, Properties: fields, Required: required}
	}
	return &node{Type: types{"object", "null"}, AdditionalProperties: false, Properties: map[string]*node{
		"scalar":  method(map[string]*node{"type": oneOf("int8"), "quantile": {Type: types{"number", "null"}}}, "type"),
		"product": method(map[string]*node{"compression": oneOf("x4 x8 x16 x32 x64")}, "compression"),
		"binary":  method(map[string]*node{"encoding": oneOf("one_bit two_bits one_and_half_bits"), "query_encoding": oneOf("default binary scalar4bits scalar8bits")}),
		"turbo":   method(map[string]*node{"bits": oneOf("bits1 bits1_5 bits2 bits4 bits8")}),
	}}
}

// serverWords has the settings that take words.
var serverWords = map[string]string{
	"audit.rotation":                             "daily hourly",
	"logger.format":                              "text json",
	"logger.on_disk.format":                      "text json",
	"storage.collection.vectors.memory":          memoryTiers,
	"storage.hnsw_index.indexing_algorithm":      "auto hnsw",
	"storage.hnsw_index.indexing_effort":         "low medium high xhigh",
	"storage.hnsw_index.memory":                  memoryTiers,
	"storage.low_memory_mode":                    "disabled no_resident no_populate",
	"storage.mmap_advice":                        "normal random sequential",
	"storage.node_type":                          "Normal Listener",
	"storage.payload.memory":                     memoryTiers,
	"storage.performance.io_uring":               "auto disabled",
	"storage.shard_transfer_method":              "stream_records snapshot wal_delta resharding_stream_records",
	"storage.snapshots_config.snapshots_storage": "local s3 gcs azure",
}

// serverScalars has the other settings of src/settings.rs, by section and type.
var serverScalars = map[string]struct{ booleans, numbers, positive string }{
	"audit":             {booleans: "enabled trust_forwarded_headers log_api", numbers: "max_log_files"},
	"cluster":           {booleans: "resharding_enabled", numbers: "grpc_timeout_ms connection_timeout_ms"},
	"cluster.consensus": {numbers: "tick_period_ms bootstrap_timeout_sec message_timeout_ticks compact_wal_entries", positive: "max_message_queue_size"},
	"cluster.p2p":       {positive: "connection_pool_size keepalive_interval_ms keepalive_timeout_ms"},
	"feature_flags":     {booleans: "all incremental_hnsw_building appendable_quantization pipnn_graph_building"},
	"gpu":               {booleans: "indexing force_half_precision allow_integrated allow_emulated", numbers: "groups_count parallel_indexes"},
	"inference":         {numbers: "timeout"},
	"logger.on_disk":    {booleans: "enabled"},
	"service": {
		booleans: "enable_cors jwt_rbac enforce_internal_auth hide_jwt_dashboard enable_static_content hardware_reporting enable_snapshot_url_recovery",
		numbers:  "max_request_size_mb max_workers slow_query_secs http_keep_alive_timeout_sec http_client_request_timeout_sec http_client_disconnect_timeout_sec",
	},
	"storage":                      {booleans: "on_disk_payload handle_collection_load_errors", numbers: "update_queue_size max_collections", positive: "update_concurrency"},
	"storage.collection":           {numbers: "shard_number shard_number_per_node"},
	"storage.collection.vectors":   {booleans: "on_disk"},
	"storage.hnsw_global_config":   {numbers: "healing_threshold"},
	"storage.hnsw_index":           {booleans: "on_disk inline_storage", numbers: "m ef_construct full_scan_threshold_kb max_indexing_threads payload_m"},
	"storage.optimizers":           {booleans: "prevent_unoptimized", numbers: optimizerNumbers + " max_optimization_threads"},
	"storage.optimizers_overwrite": {booleans: "prevent_unoptimized", numbers: optimizerNumbers},
	"storage.performance": {
		booleans: "async_scorer",
		numbers:  "max_search_threads max_optimization_runtime_threads update_rate_limit search_timeout_sec optimizer_io_budget incoming_shard_transfers_limit outgoing_shard_transfers_limit",
		positive: "max_concurrent_collection_loads max_concurrent_shard_loads max_concurrent_segment_loads",
	},
	"storage.quotas": {booleans: "enabled", numbers: "release_margin_percent", positive: "max_resident_memory_percent max_disk_usage_percent"},
	"storage.wal":    {numbers: "wal_capacity_mb wal_segments_ahead wal_retain_closed"},
}

const optimizerNumbers = "deleted_threshold vacuum_min_vector_number default_segment_number max_segment_size_kb memmap_threshold_kb indexing_threshold_kb flush_interval_sec"

// serverConfig is the server's configuration file. The server converts between texts, numbers and booleans where it can.
func serverConfig() *node {
	root := &node{}
	for path, words := range serverWords {
		*root.at(path) = *oneOf(words)
	}
	scalar := types{"string", "number", "boolean", "null"}
	for path, names := range serverScalars {
		section := root.at(path)
		section.PatternProperties = map[string]*node{}
		for list, schema := range map[string]*node{
			names.booleans: {Type: scalar, Pattern: `^([01]|true|True|TRUE|false|False|FALSE|[Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF)$`},
			names.numbers:  {Type: scalar, Pattern: `^[0-9]+(\.[0-9]+)?$`, Minimum: "0"},
			names.positive: {Type: scalar, Pattern: `^[1-9][0-9]*$`, Minimum: "1"},
		} {
			if list != "" {
				section.PatternProperties["^("+strings.ReplaceAll(list, " ", "|")+")$"] = schema
			}
		}
	}
	*root.at("storage.collection.quantization") = *quantization()
	return root
}

// at returns the schema of a dotted path, which it adds if there is none.
func (n *node) at(path string) *node {
	for name := range strings.SplitSeq(path, ".") {
		if n.Properties == nil {
			n.Properties = map[string]*node{}
		}
		n.Properties[name] = cmp.Or(n.Properties[name], &node{})
		n = n.Properties[name]
	}
	return n
}

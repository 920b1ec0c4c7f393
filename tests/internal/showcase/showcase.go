// Package showcase creates collections that use what a backup could lose: settings, indexes, aliases and shard keys.
package showcase

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// Needle is the value of one payload field of one point. Its letters do not repeat, so no compression hides it.
const Needle = "QzXwJvKpYfGb"

// Server is the REST API of one peer.
type Server struct{ URL, Key string }

// Call sends JSON, requires success, and returns the result.
func (s Server) Call(t *testing.T, method, path, body string) any {
	t.Helper()
	answer := resttest.OK(t, s.Key, method, s.URL+path, body)
	var decoded clusterapi.Object
	require.NoError(t, json.Unmarshal([]byte(answer), &decoded))
	return decoded["result"]
}

func points(from, n int, vector string) string {
	var list []string
	for id := from; id < from+n; id++ {
		list = append(list, fmt.Sprintf(`{"id": %d, "vector": %s, "payload": {"n": %[1]d, "text": "point %[1]d", "deep": {"b": 1e30, "a": [9007199254740993]}}}`, id, strings.ReplaceAll(vector, "N", fmt.Sprint(id))))
	}
	return "[" + strings.Join(list, ",") + "]"
}

// CreateTuned creates the collection "tuned" with the alias "live": two shards, 200 points, and no default settings.
func (s Server) CreateTuned(t *testing.T, replicas int) {
	t.Helper()
	s.Call(t, "PUT", "/collections/tuned?timeout=120", fmt.Sprintf(`{
		"vectors": {"dense": {"size": 3, "distance": "Euclid", "datatype": "float16", "hnsw_config": {"m": 9}}, "multi": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}},
		"sparse_vectors": {"words": {"modifier": "idf"}}, "shard_number": 2, "replication_factor": %d, "write_consistency_factor": %[1]d,
		"hnsw_config": {"m": 7, "ef_construct": 33, "payload_m": 5}, "wal_config": {"wal_capacity_mb": 2},
		"optimizers_config": {"default_segment_number": 1, "deleted_threshold": 0.3, "max_optimization_threads": 1},
		"quantization_config": {"scalar": {"type": "int8", "quantile": 0.97}}, "metadata": {"owner": "search", "big": 9007199254740993},
		"strict_mode_config": {"enabled": true, "max_query_limit": 300, "search_max_oversampling": 1.2}}`, replicas))
	s.Call(t, "PATCH", "/collections/tuned", `{"params": {"read_fan_out_factor": 1, "read_fan_out_delay_ms": 70}}`)
	s.Call(t, "PUT", "/collections/tuned/index?wait=true", `{"field_name": "n", "field_schema": "integer"}`)
	s.Call(t, "PUT", "/collections/tuned/index?wait=true", `{"field_name": "text", "field_schema": {"type": "text", "tokenizer": "prefix", "min_token_len": 2}}`)
	s.Call(t, "PUT", "/collections/tuned/points?wait=true", `{"points": `+points(0, 200, `{"dense": [1, 2, N], "multi": [[0.5, N], [N, 0.5]], "words": {"indices": [N], "values": [1]}}`)+`}`)
	s.Call(t, "POST", "/collections/tuned/points/payload?wait=true", `{"points": [7], "payload": {"needle": "`+Needle+`"}}`)
	s.Call(t, "POST", "/collections/aliases", `{"actions": [{"create_alias": {"alias_name": "live", "collection_name": "tuned"}}]}`)
}

// keys are a number and a text that look alike, and a key with several shards. A key between them is deleted.
var keys = []string{`7`, `"7"`, `"big one"`}

// CreateKeyed creates the collection "keyed" with 60 points for each shard key. It needs two peers.
func (s Server) CreateKeyed(t *testing.T) {
	t.Helper()
	s.Call(t, "PUT", "/collections/keyed?timeout=120", `{"vectors": {"size": 2, "distance": "Dot"}, "sharding_method": "custom", "shard_number": 1,
		"replication_factor": 2, "write_consistency_factor": 1}`)
	for _, key := range []string{keys[0], `"deleted"`, keys[1], keys[2] + `, "shards_number": 2`} {
		s.Call(t, "PUT", "/collections/keyed/shards?timeout=120", `{"shard_key": `+key+`}`)
	}
	s.Call(t, "POST", "/collections/keyed/shards/delete", `{"shard_key": "deleted"}`)
	s.WriteKeyed(t)
}

// WriteKeyed writes the same points each time. If a point belongs to another shard than before, it is there twice.
func (s Server) WriteKeyed(t *testing.T) {
	t.Helper()
	for i, key := range keys {
		s.Call(t, "PUT", "/collections/keyed/points?wait=true", `{"shard_key": `+key+`, "points": `+points(100*i, 60, `[1, N]`)+`}`)
	}
}

// Read returns all that a client can see of a collection or alias, except the numbers of replicas.
func (s Server) Read(t *testing.T, name string) map[string]any {
	t.Helper()
	definition, err := clusterapi.New(s.URL, s.Key).Definition(t.Context(), name)
	require.NoError(t, err)
	// That configuration may have passed through gRPC, which rounds numbers.
	aliases, err := clusterapi.New(s.URL, s.Key).Aliases(t.Context())
	require.NoError(t, err)
	require.NoError(t, clusterapi.New(s.URL, s.Key).EachConfig(t.Context(), func(collection string, config clusterapi.Object) {
		if collection == cmp.Or(aliases[name], name) {
			delete(config, "uuid")
			definition.Config = config
		}
	}))
	config := definition.Config
	delete(config.Child("params"), "replication_factor")
	delete(config.Child("params"), "write_consistency_factor")
	delete(config.Child("metadata"), marks.Origin)
	// tend limits the fan-out at a time of its own. The collection tuned has another limit, which stays.
	if params := config.Child("params"); params["read_fan_out_factor"] == json.Number("0") {
		delete(params, "read_fan_out_factor")
		delete(params, "read_fan_out_delay_ms")
	}
	// No request removes these two once they are set. They mean the same as none.
	if len(config.Child("metadata")) == 0 {
		delete(config, "metadata")
	}
	if config.Child("strict_mode_config")["enabled"] != true {
		delete(config, "strict_mode_config")
	}
	return map[string]any{
		"definition": definition,
		"count":      s.Call(t, "POST", "/collections/"+name+"/points/count", `{"exact": true}`),
		"points":     s.Call(t, "POST", "/collections/"+name+"/points/scroll", `{"limit": 300, "with_vector": true}`),
	}
}

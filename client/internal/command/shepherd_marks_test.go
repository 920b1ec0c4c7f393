package command

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACopyOfAStandbysCollectionIsAnOrdinaryOne(t *testing.T) {
	s := startServer(t)
	s.rest("PUT", "/collections/followed", `{
		"vectors": {"size": 2, "distance": "Dot"}, "optimizers_config": {"max_optimization_threads": 0},
		"metadata": {
			"owner": "search", "shepherd-restore": "{}",
			"shepherd-follow-v1": "{\"uuid\": \"u\", \"threads\": 2}", "shepherd-follow-v1-0": "{}"
		}
	}`)
	s.rest("PUT", "/collections/followed/points?wait=true", `{"points": [{"id": 1, "vector": [1, 0]}]}`)

	s.line("copy followed copied")
	s.line("export followed rows.jsonl")
	s.line("load rows.jsonl --collection loaded")
	settings, err := os.ReadFile("rows.jsonl.collection.json")
	require.NoError(t, err)
	assert.NotContains(t, string(settings), "shepherd-")
	const mark = `"shepherd-follow-v1": {"string_value": "{\"threads\": null}"},
		"shepherd-origin-v1": {"string_value": "[]"}, "owner":`
	require.NoError(t, os.WriteFile("earlier.json", bytes.Replace(settings, []byte(`"owner":`), []byte(mark), 1), 0o600))
	s.line("load rows.jsonl --collection earlier --settings earlier.json")

	// The primary's optimizers are off too while a load defers its index.
	s.rest("PATCH", "/collections/followed", `{"metadata": {
		"shepherd-follow-v1": "{\"threads\": 0}", "indexing_deferred": {"since": "2026-01-01T00:00:00Z"}
	}}`)
	s.line("export followed deferred.jsonl")
	s.line("load deferred.jsonl --collection deferred")

	const two = json.Number("2")
	for name, threads := range map[string]any{"copied": two, "loaded": two, "earlier": nil, "deferred": nil} {
		config, _ := s.rest("GET", "/collections/"+name, "")["config"].(map[string]any)
		optimizers, _ := config["optimizer_config"].(map[string]any)
		kept, _ := config["metadata"].(map[string]any)
		delete(kept, "copied_from") // the copy's own record
		assert.Equal(t, map[string]any{"owner": "search"}, kept, name)
		assert.Equal(t, threads, optimizers["max_optimization_threads"], name)
	}
}

func TestACopyOfAStandbysCollectionHasThePrimarysLimits(t *testing.T) {
	var request qdrant.CreateCollection
	request.StrictModeConfig = &qdrant.StrictModeConfig{MaxQueryLimit: new(uint32(7)), UpsertMaxBatchsize: new(uint64(1 << 50))}
	request.Metadata = qdrant.NewValueMap(map[string]any{
		followMark: `{"limits": {"upsert_max_batchsize": 100, "sparse_config": {"terms": {"max_length": 5}}}}`,
	})
	removeShepherdMarks(&request)
	strict := request.GetStrictModeConfig()
	assert.EqualValues(t, 7, strict.GetMaxQueryLimit())
	assert.EqualValues(t, 100, strict.GetUpsertMaxBatchsize())
	assert.EqualValues(t, 5, strict.GetSparseConfig().GetSparseConfig()["terms"].GetMaxLength())
}

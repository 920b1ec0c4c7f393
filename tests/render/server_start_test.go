package render

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/randomvalues"
)

// startOn starts a real server on a configuration file, and stops it.
func startOn(t *testing.T, configuration string) error {
	t.Helper()
	servertest.RequireBinary(t)
	directory := t.TempDir()
	file := filepath.Join(directory, "q-0", "config", "production.yaml")
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(t, os.WriteFile(file, []byte(configuration), 0o600))
	cluster, err := qdrantprocess.New(t.Context(), directory, 1, qdrantprocess.Options{Single: true, Env: []string{"RUN_MODE=production", "QDRANT__CLUSTER__ENABLED=false", "QDRANT__AUDIT__DIR=" + directory}})
	if err == nil {
		cluster.Close()
	}
	return err
}

func TestSettingsThatEndTheServerAreRefused(t *testing.T) {
	t.Parallel()
	for _, quantization := range []string{`{scalar: {always_ram: true}}`, `{type: int8}`, `{scalar: {type: INT8}}`, `{product: {compression: 16}}`, `{binary: {always_ram: "true"}}`} {
		require.ErrorContains(t, chart.RenderErr(t, "collection: {quantization: "+quantization+"}"), "quantization")
	}
	each(t, map[string]string{
		"quantization":        `{storage: {collection: {quantization: {scalar: {always_ram: true}}}}}`,
		"a word in capitals":  `{storage: {snapshots_config: {snapshots_storage: S3}}}`,
		"a word without them": `{storage: {node_type: listener}}`,
		"a unit":              `{service: {max_request_size_mb: 32Mi}}`,
		"no boolean":          `{service: {enable_cors: enabled}}`,
		"zero":                `{storage: {update_concurrency: 0}}`,
	}, func(t *testing.T, config string) {
		require.ErrorContains(t, chart.RenderErr(t, "config: "+config), "schema")
		assert.Error(t, startOn(t, config), "the control: the server does exit")
	})
}

func TestAServerStartsOnRandomValues(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	generator, started := randomvalues.New(t, chart.Loaded(t).Schema), 0
	sections := strings.Fields("cluster collection strictMode quotas hnsw optimizers performance wal server logging audit")
	for seed := range 100 {
		drawn := generator.Draw(seed)
		maps.DeleteFunc(drawn, func(name string, _ any) bool { return !slices.Contains(sections, name) })
		values, err := json.Marshal(drawn)
		require.NoError(t, err)
		base := chart.Below(`{strictMode: {enabled: true}, quotas: {enabled: true}, metrics: {enabled: false}}`)
		if _, err := chart.Files(t, string(values), base); err == nil {
			started++
			assert.NoError(t, startOn(t, chart.Render(t, string(values), base).ConfigMap(t, chart.Fullname).Data["production.yaml"]), "%s", values)
		}
	}
	assert.Greater(t, started, 50)
}

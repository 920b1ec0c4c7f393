package randomvalues

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/gen/schema"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// Every value of the chart is drawn sooner or later, and each sample belongs to one.
func TestEveryValueIsDrawn(t *testing.T) {
	t.Parallel()
	generator := New(t, chart.Loaded(t).Schema)
	drawn := map[string]bool{}
	for seed := range 1000 {
		note(drawn, "", generator.Draw(seed))
	}
	text, err := os.ReadFile(filepath.Join(chart.Dir(), "values.yaml"))
	require.NoError(t, err)
	keys, err := schema.Keys(text)
	require.NoError(t, err)
	for _, key := range keys {
		assert.True(t, drawn[key.Path], "%s is never drawn", key.Path)
	}
	for path := range samples {
		assert.True(t, slices.ContainsFunc(keys, func(key schema.Key) bool { return key.Path == path }), "there is no value %s", path)
	}
}

// Most of what is drawn is accepted: values that the chart refuses say nothing about the API server.
func TestMostValuesAreAccepted(t *testing.T) {
	t.Parallel()
	generator := New(t, chart.Loaded(t).Schema)
	refused := map[string]int{}
	const draws = 100
	for seed := range draws {
		values, err := json.Marshal(generator.Draw(seed))
		require.NoError(t, err)
		if _, err := chart.Files(t, string(values), chart.Below(Base)); err != nil {
			refused[err.Error()]++
		}
	}
	assert.Less(t, len(refused), draws/4, "%v", refused)
}

// note adds the paths of values.
func note(drawn map[string]bool, path string, values map[string]any) {
	for name, value := range values {
		at := path + name
		drawn[at] = true
		if object, ok := value.(map[string]any); ok {
			note(drawn, at+".", object)
		}
	}
}

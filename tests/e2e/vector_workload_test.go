//go:build e2e

package e2e

import (
	"testing"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
)

// testVectors does what users do, with the profile's own settings: a graph is built and searched, and real vectors are
// filtered, updated and deleted.
func testVectors(t *testing.T, d *deployment) {
	const name = "words"
	count := byRun(10_000, 100_000)
	db := d.connect(t, d.keys["api-key"])
	words, err := wordvectors.Load(t.Context(), count)
	require.NoError(t, err)

	testGraph(t, db)

	require.NoError(t, workload.Create(t.Context(), db, workload.Collection{Name: name, Dim: wordvectors.Dim}))
	require.NoError(t, workload.CreatePayloadIndexes(t.Context(), db, name))
	loaded, err := workload.Load(t.Context(), db, name, words.Base)
	require.NoError(t, err)
	t.Logf("FIGURE loaded %d points at %.0f/s", loaded.Points, loaded.PerSecond())
	indexed, err := workload.AwaitOptimized(t.Context(), db, name)
	require.NoError(t, err)
	t.Logf("FIGURE indexed: %+v", indexed)
	if full() {
		assert.Greater(t, 2*indexed.Vectors, count, "most words are in a graph")
	}

	recall, err := workload.MeasureRecall(t.Context(), db, name, words.Base, words.Queries.Vectors[:200], workload.Search{})
	require.NoError(t, err)
	t.Logf("FIGURE words, without parameters: %s", recall)
	assert.GreaterOrEqual(t, recall.Value, 0.95)
	exact, err := workload.MeasureRecall(t.Context(), db, name, words.Base, words.Queries.Vectors[:50], workload.Search{Exact: true})
	require.NoError(t, err)
	assert.GreaterOrEqual(t, exact.Value, 0.999, "an exact search finds the true neighbours")

	filtered, err := workload.CheckFilters(t.Context(), db, name, words.Base, words.Queries.Vectors[:20])
	require.NoError(t, err)
	t.Logf("FIGURE filtered: %+v", filtered)
	changed, err := workload.CheckChanges(t.Context(), db, name, words.Base)
	require.NoError(t, err)
	t.Logf("FIGURE changed: %+v", changed)
	scores, err := workload.CheckDistances(t.Context(), db, "distance")
	require.NoError(t, err)
	t.Logf("FIGURE %d scores of four distances agree with our own", scores)
	require.NoError(t, workload.Drop(t.Context(), db, name))
}

func testGraph(t *testing.T, db *client.Client) {
	t.Helper()
	const name = "graph"
	least, err := workload.LeastGraphPoints(t.Context(), db, name)
	require.NoError(t, err)
	data := wordvectors.Clustered(byRun(least, workload.GraphPoints), workload.GraphDimensions)
	indexed, err := workload.LoadDefault(t.Context(), db, name, data.Base)
	require.NoError(t, err)
	recall, err := workload.MeasureRecall(t.Context(), db, name, data.Base, data.Queries.Vectors[:100], workload.Search{})
	require.NoError(t, err)
	t.Logf("FIGURE graph, without parameters: %+v, %s", indexed, recall)
	assert.GreaterOrEqual(t, recall.Value, 0.95)
	require.NoError(t, workload.Drop(t.Context(), db, name))
}

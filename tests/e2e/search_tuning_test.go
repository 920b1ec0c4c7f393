//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/slo"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
	"github.com/stretchr/testify/assert"
)

// TestSearchTuning: Given production's values, and a small graph that is used as that of a large collection is; When searches filter by
// a field that gets its index after the load; Then they come to find the right hits, and a collection with fewer replicas than pods asks only one.
func TestSearchTuning(t *testing.T) {
	t.Parallel()
	d := installShepherd(t, requireCluster(t))
	const name, size = "teams", 3000
	peer := d.peers(t)[0].Client
	require.NoError(t, peer.CreateCollection(t.Context(), name, clusterapi.Object{
		"vectors": clusterapi.Object{"size": 16, "distance": "Cosine"}, "shard_number": 1,
		"hnsw_config":       clusterapi.Object{"m": 8, "ef_construct": 64, "full_scan_threshold": 10},
		"optimizers_config": clusterapi.Object{"indexing_threshold": 10},
	}))
	points := make([]clusterapi.Object, size)
	for id := range points {
		vector := make([]float64, 16)
		for i := range vector {
			vector[i] = rand.NormFloat64()
		}
		points[id] = clusterapi.Object{"id": id, "vector": vector, "payload": clusterapi.Object{"team": fmt.Sprint("t", id%10)}}
	}
	require.NoError(t, peer.Upsert(t.Context(), name, points...))
	searches := declaration.Objectives{EF: 64, Filter: map[string]any{"must": map[string]any{"key": "team", "match": map[string]any{"value": "t3"}}}}
	awaitRecall := func(what string, holds func(float64) bool) {
		require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, what, func(ctx context.Context) error {
			described, err := peer.Describe(ctx, name)
			if err != nil || described.Indexed < size {
				return errors.Join(err, errors.New("it has no graph"))
			}
			recall, err := slo.Recall(ctx, peer, name, described, searches, 50)
			if err == nil && !holds(recall) {
				err = fmt.Errorf("the recall is %.3f", recall)
			}
			return err
		}))
	}
	awaitRecall("a filter that misses hits", func(recall float64) bool { return recall < 0.8 })
	out, said, err := d.command(t.Context(), "create-index", name, "--field=team", "--type=keyword", "--yes")
	require.NoError(t, err, said)
	assert.Regexp(t, `filter after: (0\.9[5-9]|1\.0)`, out)
	awaitRecall("the right hits", func(recall float64) bool { return recall >= 0.95 })

	// Of a rebuild and an index that it sees at once, tend cannot know which came first.
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, "tend to see the rebuild", func(ctx context.Context) error {
		record, err := peer.Metadata(ctx, marks.SearchTuning+":"+name)
		if !strings.Contains(record, `"team"`) || strings.Contains(record, `"unlinked"`) {
			return errors.Join(err, fmt.Errorf("its record is %q", record))
		}
		return nil
	}))
	require.NoError(t, peer.CreateIndex(t.Context(), name, "other", "keyword"))
	d.awaitEvent(t, "GraphsRebuilding", name)

	require.NoError(t, peer.CreateCollection(t.Context(), "pairs", clusterapi.Object{"replication_factor": 2, "write_consistency_factor": 1}))
	d.awaitEvent(t, "FanOutLimited", "pairs")
}

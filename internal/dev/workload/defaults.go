package workload

import (
	"context"
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
)

// Every profile builds a graph for a collection of this size.
const (
	GraphPoints     = 20_000
	GraphDimensions = 768
)

// LeastGraphPoints returns how many vectors of GraphDimensions a collection with the server's own settings needs, so that
// its searches use a graph. It reads the settings from an empty collection of that name, which it deletes again.
func LeastGraphPoints(ctx context.Context, client *qdrant.Client, name string) (int, error) {
	if err := Create(ctx, client, Collection{Name: name, Dim: GraphDimensions}); err != nil {
		return 0, err
	}
	info, err := client.GetCollectionInfo(ctx, name)
	if err != nil {
		return 0, fmt.Errorf("reading the thresholds of collection %s: %w", name, err)
	}
	return leastGraphPoints(info), Drop(ctx, client, name)
}

func leastGraphPoints(info *qdrant.CollectionInfo) int {
	const (
		vectorKB = GraphDimensions * 4 / 1024
		margin   = 1.25 // points do not spread evenly
	)
	// A segment below the first threshold has no graph, and one below the second is searched without it.
	config := info.GetConfig()
	segmentKB := max(config.GetOptimizerConfig().GetIndexingThreshold(), config.GetHnswConfig().GetFullScanThreshold())
	return int(margin * float64(segmentKB*info.GetSegmentsCount()) / vectorKB)
}

// LoadDefault creates a collection with only a size and a distance, as tutorials do, and loads it. It returns an error
// unless the server's settings then put most of the vectors into a graph. The others wait in a segment of each shard
// until they reach the indexing threshold.
func LoadDefault(ctx context.Context, client *qdrant.Client, name string, base wordvectors.Set) (Indexed, error) {
	if err := Create(ctx, client, Collection{Name: name, Dim: uint64(len(base.Vectors[0]))}); err != nil {
		return Indexed{}, err
	}
	if _, err := Load(ctx, client, name, base); err != nil {
		return Indexed{}, err
	}
	indexed, err := AwaitOptimized(ctx, client, name)
	if err != nil {
		return Indexed{}, err
	}
	if 2*indexed.Vectors <= indexed.Points {
		return indexed, fmt.Errorf("indexing collection %s: only %d of %d vectors are in a graph, in %d segments; lower optimizers.indexingThresholdKb",
			name, indexed.Vectors, indexed.Points, indexed.Segments)
	}
	return indexed, nil
}

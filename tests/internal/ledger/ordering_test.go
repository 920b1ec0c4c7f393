package ledger_test

import (
	"context"
	"fmt"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// overlappingPoints are written in each round of BenchmarkOrdering.
const overlappingPoints = 300

// BenchmarkOrdering has two clients write each point at once, through different peers. It measures on how many points the
// replicas then differ, and the time of a write, in alternating rounds with the orderings weak and strong.
func BenchmarkOrdering(b *testing.B) {
	c := clusterOf(b, b.Context(), 3, 2)
	var clients []*qdrant.Client
	for _, server := range c.Servers {
		clients = append(clients, connect(b, server))
	}
	orderings := []qdrant.WriteOrderingType{qdrant.WriteOrderingType_Weak, qdrant.WriteOrderingType_Strong}
	took, differing := map[qdrant.WriteOrderingType]time.Duration{}, map[qdrant.WriteOrderingType]int{}
	for b.Loop() {
		for _, ordering := range orderings {
			began := time.Now()
			writeOverlapping(b, clients, ordering)
			took[ordering] += time.Since(began)
			differing[ordering] += differingPoints(b, b.Context(), c)
		}
	}
	for _, ordering := range orderings {
		b.ReportMetric(took[ordering].Seconds()*1000/float64(b.N*overlappingPoints), fmt.Sprint("ms-", ordering))
		b.ReportMetric(float64(differing[ordering])/float64(b.N), fmt.Sprint("differing-", ordering))
	}
}

func writeOverlapping(b *testing.B, clients []*qdrant.Client, ordering qdrant.WriteOrderingType) {
	dim := ledger.Collection(collection, 1, 1, 1).GetVectorsConfig().GetParams().GetSize()
	for id := range overlappingPoints {
		var both sync.WaitGroup
		for writer := range 2 {
			point := &qdrant.PointStruct{
				Id: qdrant.NewIDNum(uint64(id)), Vectors: qdrant.NewVectorsDense(make([]float32, dim)),
				Payload: qdrant.NewValueMap(map[string]any{"writer": writer}),
			}
			both.Go(func() {
				_, err := clients[(id+writer)%len(clients)].Upsert(b.Context(), &qdrant.UpsertPoints{
					CollectionName: collection, Points: []*qdrant.PointStruct{point}, Wait: new(true), Ordering: &qdrant.WriteOrdering{Type: ordering},
				})
				assert.NoError(b, err)
			})
		}
		both.Wait()
	}
}

// differingPoints relies on each peer having a replica of every shard, from which it answers.
func differingPoints(b *testing.B, ctx context.Context, c *qdrantprocess.Cluster) (differing int) {
	var replicas [][]clusterapi.Point
	for _, peer := range peers(c.Servers...) {
		page, err := peer.Client.Scroll(ctx, collection, clusterapi.ScrollRequest{Limit: overlappingPoints, WithPayload: true})
		require.NoError(b, err)
		require.Len(b, page.Points, overlappingPoints)
		replicas = append(replicas, page.Points)
	}
	for i, point := range replicas[0] {
		if !reflect.DeepEqual(point, replicas[1][i]) || !reflect.DeepEqual(point, replicas[2][i]) {
			differing++
		}
	}
	return differing
}

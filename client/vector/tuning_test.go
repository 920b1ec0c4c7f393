package vector

import (
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
)

func TestAnOpenCollectionFollowsTheSavedTuning(t *testing.T) {
	t.Parallel()
	cluster := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true})
	db, err := Connect(t.Context(), Config{Target: cluster.Servers[0].GRPC()})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	require.NoError(t, db.Raw().CreateCollection(t.Context(), &qdrant.CreateCollection{
		CollectionName: "points", VectorsConfig: qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: 2, Distance: qdrant.Distance_Cosine}),
	}))
	save := func(ef int) {
		require.NoError(t, db.SaveTuning(t.Context(), "points", "", Tuning{Params: SearchParams{EF: ef}}))
	}
	save(20)
	c, err := Open[struct {
		ID     uint64    `vector:",id"`
		Vector []float32 `vector:",vector,unnamed"`
	}](t.Context(), db, "points")
	require.NoError(t, err)
	sentEF := func() (ef uint64) {
		_, err := c.Search(t.Context(), Nearest([]float32{1, 0}), Raw(func(q *qdrant.QueryPoints) { ef = q.GetParams().GetHnswEf() }))
		assert.NoError(t, err)
		return ef
	}
	require.EqualValues(t, 20, sentEF())

	save(40)
	outdated := *c.server.Load()
	outdated.read = time.Now().Add(-tuningLife)
	c.server.Store(&outdated)
	require.Eventually(t, func() bool { return sentEF() == 40 }, time.Minute, 10*time.Millisecond)
}

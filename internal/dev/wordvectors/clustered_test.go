package wordvectors

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestClusteredVectorsAreRepeatableAndOfLengthOne(t *testing.T) {
	t.Parallel()
	small, large := Clustered(10, 64), Clustered(100, 64)
	assert.Equal(t, small.Base, large.Base.Head(10))
	assert.Equal(t, small.Queries, large.Queries)

	for row, nearest := range Nearest(large.Base.Vectors, large.Base.Vectors, 2, nil) {
		require.Equal(t, row, nearest[0].Row)
		assert.InDelta(t, 1, nearest[0].Similarity, 1e-5)
		assert.Less(t, nearest[1].Similarity, float32(0.999), "no vector is there twice")
	}
}

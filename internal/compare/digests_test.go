package compare

import (
	"encoding/json"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestWhichPointsHaveTheSameDigest(t *testing.T) {
	t.Parallel()
	of := func(text string) uint64 {
		var point clusterapi.Point
		require.NoError(t, json.Unmarshal([]byte(text), &point))
		return digest(&point)
	}
	original := of(`{"vector":{"a":[1.0],"b":[2.0]},"payload":{"n":[{"x":9007199254740993,"y":2}],"t":"z"}}`)
	for text, same := range map[string]bool{
		`{"vector":{"b":[2.0],"a":[1.0]},"payload":{"t":"z","n":[{"y":2,"x":9007199254740993}]}}`: true,
		`{"vector":{"a":[2.0],"b":[1.0]},"payload":{"n":[{"x":9007199254740993,"y":2}],"t":"z"}}`: false,
		`{"vector":{"a":[1.0],"b":[2.0]},"payload":{"n":[{"x":9007199254740992,"y":2}],"t":"z"}}`: false,
		`{"vector":{"a":[1.0],"b":[2.0]},"payload":{"n":[{"x":9007199254740993,"y":2}],"u":"z"}}`: false,
	} {
		assert.Equal(t, same, of(text) == original, text)
	}
}

func TestPagesOfDigestsCoverEachPointOnce(t *testing.T) {
	t.Parallel()
	replica := servePoints(t, slices.Repeat([]int{100_000}, 400), new(atomic.Int64))
	var request clusterapi.DigestRange
	seen := map[clusterapi.PointID]int{}
	for pages := 1; ; pages++ {
		page, bytes, err := Digests(t.Context(), replica, request)
		require.NoError(t, err)
		assert.Less(t, bytes, digestedBytes+2*pageBytes)
		for _, point := range page.Points {
			seen[point.ID]++
			require.Equal(t, 1, seen[point.ID])
		}
		request.Offset = page.Next
		if page.Next == nil {
			assert.Equal(t, 3, pages)
			break
		}
	}
	assert.Len(t, seen, 400)
}

package standby_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

// TestASwitchAndAFailover is the promotion that `make test` runs, so it has one server in each region and few points.
// Given two standbys that lag behind; When one is promoted as planned; Then it has every write and delete.
// When the primary is killed, and the other is promoted by force; Then it has all up to its recovery point.
func TestASwitchAndAFailover(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	east, west, north := startRegion(t, 1), startRegion(t, 1), startRegion(t, 1)
	points := func(r *region) int { return must(r.api.Count(ctx, "c", nil, true))(t) }
	east.Call(t, "PUT", "/collections/c?timeout=120", `{"vectors": {"size": 4, "distance": "Dot"}}`)
	east.write(t, "c", 0, 20)
	toWest, toNorth := follow(t, east, west), follow(t, east, north)
	toWest.catchUp(t, "c")
	toNorth.catchUp(t, "c")

	east.write(t, "c", 20, 10)
	east.Call(t, "POST", "/collections/c/points/delete?wait=true", `{"points": [1, 2]}`)
	east.publishGate(t, true)
	require.ErrorContains(t, standby.Open(ctx, toWest.Standby), "not promoted")
	toWest.promote(t, false)
	require.NoError(t, standby.Open(ctx, toWest.Standby))
	toWest.requireEqual(t, "c")
	assert.Equal(t, 28, points(west))

	copied := toNorth.collection("c").Writes
	east.Close()
	assert.Equal(t, copied, toNorth.promote(t, true)["c"])
	require.NoError(t, standby.Open(ctx, toNorth.Standby))
	assert.Equal(t, 20, points(north), "only the changes after the recovery point are lost")
	north.write(t, "c", 50, 1)
	assert.Equal(t, 21, points(north))
}

package standby_test

import (
	"context"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// Given a primary whose last write came during a snapshot, so that it stays yellow and no optimizer starts;
// When the standby is promoted as planned; Then the switch ends, and the standby has that write.
func TestASwitchDoesNotWaitForAnOptimizationThatNeverStarts(t *testing.T) {
	slowtest.Skip(t)
	ctx := t.Context()
	east, west := startRegion(t, 1), startRegion(t, 1)
	east.Call(t, "PUT", "/collections/c?timeout=120", `{"vectors": {"size": 4, "distance": "Dot"},
		"optimizers_config": {"default_segment_number": 1, "deleted_threshold": 0.0001}}`)
	// The snapshot must be larger than the buffers of its connection.
	const points, batch = 16_000, 2000
	for from := 0; from < points; from += batch {
		east.write(t, "c", from, batch)
	}
	status := func() string { return must(east.api.ReplicaStatus(ctx, "c", 0))(t).Status }
	require.Equal(t, "green", status())

	snapshot, err := east.api.StreamShard(ctx, "c", 0)
	require.NoError(t, err)
	defer func() { assert.NoError(t, snapshot.Close()) }()
	eventually(t, "the snapshot to hold the segment", func(context.Context) error {
		if now := status(); now != "yellow" {
			return fmt.Errorf("the replica is %s", now)
		}
		return nil
	})
	east.Call(t, "POST", "/collections/c/points/delete?wait=true", `{"points": [1, 2, 3, 4]}`)
	must(io.Copy(io.Discard, snapshot))(t)

	p := follow(t, east, west)
	east.publishGate(t, true)
	eventually(t, "a cycle", p.Cycle)
	assert.NotZero(t, p.promote(t, false)["c"])
	p.requireEqual(t, "c")
	assert.Equal(t, points-4, must(west.api.Count(ctx, "c", nil, true))(t))
	assert.Equal(t, "yellow", status(), "the server has optimized after all, so this test no longer has its fault")
}

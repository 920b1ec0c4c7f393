package standby_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// tenants is a collection with a shard key for each tenant.
type tenants struct {
	*pair
	t *testing.T
}

func startTenants(t *testing.T, keys ...string) tenants {
	t.Helper()
	c := tenants{follow(t, startRegion(t, 1), startRegion(t, 1)), t}
	c.from.Call(t, "PUT", "/collections/c?timeout=120", `{"shard_number": 1, "sharding_method": "custom"}`)
	for _, key := range keys {
		c.create(key, 0)
	}
	return c
}

func (c tenants) create(key string, firstID int) {
	c.t.Helper()
	c.from.Call(c.t, "PUT", "/collections/c/shards?timeout=120", fmt.Sprintf(`{"shard_key": %q}`, key))
	c.fill(key, firstID)
}

func (c tenants) drop(key string) {
	c.t.Helper()
	c.from.Call(c.t, "POST", "/collections/c/shards/delete", fmt.Sprintf(`{"shard_key": %q}`, key))
}

// fill writes a hundred points.
func (c tenants) fill(key string, firstID int) {
	c.t.Helper()
	var points []clusterapi.Point
	for id := range 100 {
		points = append(points, clusterapi.Point{ID: clusterapi.NumID(uint64(firstID + id)), Vector: json.RawMessage("{}")})
	}
	require.NoError(c.t, c.from.api.Rewrite(c.t.Context(), "c", fmt.Appendf(nil, "%q", key), points...))
}

// copied counts the points of a tenant on the standby.
func (c tenants) copied(key string) string {
	c.t.Helper()
	return fmt.Sprint(c.to.Call(c.t, "POST", "/collections/c/points/count", fmt.Sprintf(`{"shard_key": %q}`, key)).(map[string]any)["count"])
}

// Given the newest tenant's key, which is dropped and created again between two cycles; When its shard halts;
// Then all other tenants go on, the shard keeps its copy and stops a planned switch, and a rejoin replaces only that
// shard.
func TestOneTenantStopsNoOther(t *testing.T) {
	slowtest.Skip(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeouts.Rollout)
	defer cancel()
	c := startTenants(t, "old", "again")
	c.catchUp(t, "c")
	c.drop("again")
	c.create("again", 1000)
	require.ErrorContains(t, c.Cycle(ctx), "less than half")
	c.fill("old", 500)
	c.create("later", 0)
	c.forget()
	require.ErrorContains(t, c.Cycle(ctx), "less than half")
	require.Equal(t, "200", c.copied("old"))
	assert.Equal(t, "100", c.copied("later"))
	assert.Contains(t, c.Status().Text(), `its shard key "again" is dropped and created again`)

	t.Log("▶ the primary gives the shard's id to another tenant")
	c.drop("later")
	c.drop("again")
	c.create("next", 2000)
	c.fill("old", 700)
	require.ErrorContains(t, c.Cycle(ctx), "less than half")
	assert.Equal(t, "300", c.copied("old"))
	assert.Len(t, must(c.to.api.RetrieveReplica(ctx, "c", 2, []clusterapi.PointID{{Num: 1}, {Num: 99}}, false))(t), 2)

	c.from.publishGate(t, true)
	_, err := c.Promote(ctx, standby.Promotion{}, logTo(t))
	require.ErrorContains(t, err, "less than half")
	before := c.from.snapshots.Load()
	require.NoError(t, c.Rejoin(ctx, []string{"c"}, true, logTo(t)))
	c.promote(t, false)
	c.requireEqual(t, "c")
	assert.EqualValues(t, 1, c.from.snapshots.Load()-before)
}

func TestADroppedKeyLeavesTheWholeCopyOfAnotherAlone(t *testing.T) {
	slowtest.Skip(t)
	c := startTenants(t, "large", "leaving")
	drop := sync.OnceFunc(func() { c.drop("leaving") })
	var copies int
	c.from.intercept("/shards/1/snapshot", func(_ int, r *http.Request) (*http.Response, error) {
		copies++
		drop()
		return c.from.direct.RoundTrip(r)
	})
	c.catchUp(t, "c")
	assert.Equal(t, 1, copies)
}

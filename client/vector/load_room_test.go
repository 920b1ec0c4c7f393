package vector_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// stopsWithoutRoom loads into a server that fills up half-way, and continues when there is room again.
func stopsWithoutRoom(ctx context.Context, t *testing.T, db *vector.DB, fill func(full bool)) {
	t.Helper()
	c, err := vector.Open[note](ctx, db, "notes")
	require.NoError(t, err)
	const n, half = 1000, 500
	// With a second stream, half of the documents could overtake the first batch, and none would be acknowledged.
	o := vector.LoadOptions{BatchBytes: 5000, Streams: 1}
	stats, err := c.Load(ctx, notes(n, func(position int) error {
		if position == half {
			fill(true)
		}
		return nil
	}), o)
	require.ErrorIs(t, err, vector.ErrNoRoom)
	require.NotErrorIs(t, err, vector.ErrInvalid)
	require.NotErrorIs(t, err, vector.ErrRateLimited)
	assert.Zero(t, stats.Rejected, "it is not tried again")
	assert.Positive(t, stats.Acknowledged)
	assert.LessOrEqual(t, stats.Acknowledged, half)
	require.NoError(t, c.Delete(ctx, vector.Num(1)), "deleting makes room")

	fill(false)
	o.Skip = stats.Acknowledged
	require.NoError(t, c.Upsert(ctx, noteOf(1)))
	again, err := c.Load(ctx, notes(n, nil), o)
	require.NoError(t, err)
	assert.Equal(t, uint64(n), again.Points)

	// The server fills up with the last documents. That they are applied can still be waited for.
	o.Skip = 0
	_, err = c.Load(ctx, notes(n, nil), vector.LoadOptions{Progress: func(s vector.LoadStats) {
		if s.Phase == vector.LoadApplying {
			fill(true)
		}
	}})
	require.NoError(t, err)
}

func TestLoadStopsWithoutRoom(t *testing.T) {
	t.Parallel()
	cluster := qdranttest.Start(t, 1, qdranttest.Options{Version: "1.19.0"})
	server := cluster.Server(0)
	ask(t, http.MethodPut, server.URL()+"/quotas", `{"enabled": true, "max_disk_usage_percent": 90}`)
	stopsWithoutRoom(t.Context(), t, connectTo(t.Context(), t, server.GRPC()), func(full bool) {
		server.SetUsage(0, map[bool]int{true: 95, false: 50}[full])
	})
}

// TestLoadStopsWithoutRoomOnARealServer limits the disk to 1 %, which every disk has in use.
func TestLoadStopsWithoutRoomOnARealServer(t *testing.T) {
	t.Parallel()
	cluster := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true})
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	url := cluster.Servers[0].URL()
	db := connectTo(ctx, t, cluster.GRPC()...)
	version, err := db.Raw().HealthCheck(ctx)
	require.NoError(t, err)
	stopsWithoutRoom(ctx, t, db, func(full bool) {
		limit := map[bool]string{true: "1", false: "100"}[full]
		if strings.HasPrefix(version.GetVersion(), "1.18.") {
			ask(t, http.MethodPatch, url+"/collections/notes", `{"strict_mode_config": {"enabled": true, "max_disk_usage_percent": `+limit+`}}`)
			return
		}
		ask(t, http.MethodPut, url+"/quotas", `{"enabled": true, "max_disk_usage_percent": `+limit+`}`)
	})
}

func ask(t *testing.T, method, url, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode, url)
}

package standby_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

var atLength = waittest.Poll{Within: 10 * time.Minute, Every: time.Second}.Eventually

// Given an update by a filter, whose entry names a million points; When each stream of their ids breaks after a seventh
// of them, and the follower is replaced halfway; Then the update arrives, and hardly a point is read twice.
func TestALargeEntryArrivesThroughBrokenStreams(t *testing.T) {
	slowtest.Skip(t)
	const points, batch = 1_000_000, 50_000
	ctx, p := t.Context(), follow(t, startRegion(t, 1, "QDRANT__STORAGE__WAL__WAL_CAPACITY_MB=32"), startRegion(t, 1))
	p.from.Call(t, "PUT", "/collections/c?timeout=120", `{"shard_number": 1}`)
	for from := 0; from < points; from += batch {
		list := make([]object, batch)
		for i := range list {
			list[i] = object{"id": from + i, "vector": object{}}
		}
		require.NoError(t, p.from.api.Upsert(ctx, "c", list...))
	}
	require.NoError(t, p.Cycle(ctx))
	p.from.Call(t, "POST", "/collections/c/points/payload?wait=true&timeout=600", `{"filter": {}, "payload": {"revision": 1}}`)

	// A read has a thousand points.
	const halfway, mostReads = points / 1000 / 2, points / 1000 * 11 / 10
	var reads atomic.Int64
	p.from.intercept("", func(_ int, r *http.Request) (*http.Response, error) {
		if r.URL.Path == "/collections/c/shards/0/points/scroll" {
			if reads.Add(1) == halfway {
				<-r.Context().Done() // until the follower is replaced
			}
		}
		response, err := p.from.direct.RoundTrip(r)
		if err == nil && r.URL.Path == "/changes/ids" {
			response.Body = struct {
				io.Reader
				io.Closer
			}{io.MultiReader(io.LimitReader(response.Body, 1<<20), iotest.ErrReader(errors.New("the proxy has given up"))), response.Body}
		}
		return response, err
	})
	updated := func() int {
		return must(p.to.api.Count(ctx, "c", object{"must_not": object{"is_empty": object{"key": "revision"}}}, true))(t)
	}
	stop := p.run(t)
	atLength(t, "half of the reads", func(context.Context) error {
		if reads.Load() < halfway {
			return errors.New("there are too few")
		}
		return nil
	})
	copied := updated()
	require.Greater(t, copied, points*2/5, "it has not begun anew")
	atLength(t, "the stored place", func(ctx context.Context) error {
		described, err := p.to.api.Describe(ctx, "c")
		if err == nil && marks.RecordOf(described.Config, 0).Within < uint64(copied)*9/10 {
			return errors.New("it is earlier")
		}
		return err
	})
	stop()
	p.forget()
	require.NoError(t, p.Cycle(ctx))
	assert.Equal(t, points, updated())
	assert.Less(t, reads.Load(), int64(mostReads))
	assert.EqualValues(t, 1, p.from.snapshots.Load())
}

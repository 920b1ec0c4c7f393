package compare

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestSamePoint(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{`"payload": {"a": {"x": 1, "y": 2}}`, `"payload": {"a": {"y": 2, "x": 1}}`, true},
		{`"payload": {}`, `"payload": null`, true},
		{`"payload": {"a": null}`, `"payload": {}`, false},
		{`"payload": {"a": [1]}`, `"payload": {"a": 1}`, false},
		{`"payload": {"a": 9007199254740993}`, `"payload": {"a": 9007199254740992}`, false},
		{`"payload": {"a": 18446744073709551615}`, `"payload": {"a": 1.8446744073709552e19}`, true},
		{`"payload": {"a": 19.99}`, `"payload": {"a": 19.98}`, false},
		{`"vector": {"a": [0.5], "b": [[1.0]]}`, `"vector": {"b": [[1.0]], "a": [0.5004883]}`, true},
		{`"vector": [255.0]`, `"vector": [254.0]`, false},
		{`"vector": {"a": [0.5]}`, `"vector": {}`, false},
		{`"vector": {"s": {"indices": [100000]}}`, `"vector": {"s": {"indices": [100001]}}`, false},
	} {
		var points []*clusterapi.Point
		require.NoError(t, json.Unmarshal([]byte("[{"+c.a+"}, {"+c.b+"}]"), &points))
		assert.Equal(t, c.same, SamePoint(points[0], points[1]), "%s and %s", c.a, c.b)
	}
}

// lagging is a replica that gets its only point at a time. Until then it reports a queue.
type lagging struct {
	until time.Time
	queue clusterapi.UpdateQueue
}

func (l lagging) points() []clusterapi.Point {
	if time.Now().Before(l.until) {
		return nil
	}
	return []clusterapi.Point{{ID: clusterapi.NumID(7)}}
}

func (l lagging) ScrollReplica(context.Context, string, clusterapi.ShardID, clusterapi.ScrollRequest) (clusterapi.Page, error) {
	return clusterapi.Page{Points: l.points()}, nil
}

func (l lagging) RetrieveReplica(context.Context, string, clusterapi.ShardID, []clusterapi.PointID, bool) ([]clusterapi.Point, error) {
	return l.points(), nil
}

func (l lagging) ReplicaStatus(context.Context, string, clusterapi.ShardID) (status clusterapi.ReplicaStatus, _ error) {
	if l.points() == nil {
		status.Queue = l.queue
	}
	return status, nil
}

// busy is a replica whose only point changes every second. The point is a format with the seconds.
type busy struct {
	lagging
	point string
}

func (b busy) points() (points []clusterapi.Point) {
	_ = json.Unmarshal(fmt.Appendf(nil, `[{"id": 7, `+b.point+`}]`, time.Now().Unix()), &points)
	return points
}

func (b busy) ScrollReplica(context.Context, string, clusterapi.ShardID, clusterapi.ScrollRequest) (clusterapi.Page, error) {
	return clusterapi.Page{Points: b.points()}, nil
}

func (b busy) RetrieveReplica(context.Context, string, clusterapi.ShardID, []clusterapi.PointID, bool) ([]clusterapi.Point, error) {
	return b.points(), nil
}

func TestLaterUpdatesHideNoDifference(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		a, b  string
		found int
	}{
		"a field is missing":      {`"payload": {"n": %d, "a": null}`, `"payload": {"n": %d}`, 1},
		"a field is stale":        {`"payload": {"a": 2}, "vector": [%d]`, `"payload": {"a": 1}, "vector": [%d]`, 1},
		"the vector is stale":     {`"payload": {"n": %d}, "vector": [2]`, `"payload": {"n": %d}, "vector": [1]`, 1},
		"a named vector is stale": {`"payload": {"n": %[1]d}, "vector": {"a": [2], "b": [%[1]d]}`, `"payload": {"n": %[1]d}, "vector": {"a": [1], "b": [%[1]d]}`, 1},
		"a replica only lags":     {`"payload": {"n": %d1, "a": 1}`, `"payload": {"n": %d0, "a": 1}`, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			found := 0
			_, err := Shard{Replicas: []Reader{busy{point: c.a}, busy{point: c.b}}}.Compare(t.Context(), func(Difference) error { found++; return nil })
			require.NoError(t, err, name)
			assert.Equal(t, c.found, found, name)
		})
	}
}

func TestWritesInFlightAreNoDifference(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lag   time.Duration
		queue clusterapi.UpdateQueue
		found int
		err   error
	}{
		"on the network":        {lag: 3 * time.Second},
		"in the queue":          {lag: time.Minute, queue: clusterapi.UpdateQueue{Length: 1}},
		"waiting for the index": {lag: time.Minute, queue: clusterapi.UpdateQueue{Deferred: 1}},
		"in a queue that hangs": {lag: time.Hour, queue: clusterapi.UpdateQueue{Length: 1}, err: ErrBehind},
		"nowhere":               {lag: time.Hour, found: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			found := 0
			_, err := Shard{Replicas: []Reader{lagging{}, lagging{time.Now().Add(c.lag), c.queue}}}.Compare(t.Context(), func(Difference) error { found++; return nil })
			require.ErrorIs(t, err, c.err, name)
			assert.Equal(t, c.found, found, name)
		})
	}
}

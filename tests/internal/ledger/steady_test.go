package ledger

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// These controls run in a bubble, whose time passes only while everything waits. So scenes of minutes take no time, and
// their seconds depend on no machine.

// direct is the way to a store of one peer without a network, which would stop the bubble's clock.
type direct struct {
	store *store
	// before is asked at the beginning of each request, and may delay or refuse it.
	before func(context.Context) error
}

func newDirect(before func(context.Context) error) direct {
	return direct{store: &store{replicas: []map[uint64]*qdrant.PointStruct{{}}}, before: before}
}

func atOnce(context.Context) error { return nil }

func (d direct) write(ctx context.Context, _ int, _ string, write pointWrite) error {
	if err := d.before(ctx); err != nil {
		return err
	}
	d.store.mu.Lock()
	defer d.store.mu.Unlock()
	points, payload := d.store.replicas[0], qdrant.NewValueMap(write.payload)
	switch {
	case write.operation == upsert:
		points[write.id] = &qdrant.PointStruct{Vectors: qdrant.NewVectorsDense(write.vector), Payload: payload}
	case write.operation == deletion:
		delete(points, write.id)
	case points[write.id] == nil:
		return fmt.Errorf("no point with id %d", write.id)
	default:
		maps.Copy(points[write.id].Payload, payload)
	}
	return nil
}

func (d direct) search(ctx context.Context, _ int, _ string, _ []float32) ([]uint64, error) {
	if err := d.before(ctx); err != nil {
		return nil, err
	}
	d.store.mu.Lock()
	defer d.store.mu.Unlock()
	return slices.Collect(maps.Keys(d.store.replicas[0])), nil
}

func (d direct) RoundTrip(request *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	d.store.api(0, 1).ServeHTTP(recorder, request)
	return recorder.Result(), nil
}

func (d direct) peers() []Peer {
	return []Peer{{Name: "a", Client: clusterapi.NewWithHTTP("http://a", "", &http.Client{Transport: d})}}
}

// dropping acknowledges some writes, and does not pass them on.
type dropping struct {
	Transport
	mu sync.Mutex
	// toDrop is how many of the next writes of each kind.
	toDrop  map[operation]int
	dropped map[uint64]bool
}

func newDropping(transport Transport) *dropping {
	return &dropping{Transport: transport, toDrop: map[operation]int{}, dropped: map[uint64]bool{}}
}

func (d *dropping) write(ctx context.Context, turn int, collection string, write pointWrite) error {
	if d.drops(write) {
		return nil
	}
	return d.Transport.write(ctx, turn, collection, write)
}

func (d *dropping) drops(write pointWrite) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.toDrop[write.operation] == 0 {
		return false
	}
	d.toDrop[write.operation]--
	d.dropped[write.id] = true
	return true
}

// drop returns when so many writes of each kind have been dropped.
func (d *dropping) drop(t *testing.T, writes int, kinds ...operation) {
	t.Helper()
	d.mu.Lock()
	for _, kind := range kinds {
		d.toDrop[kind] = writes
	}
	d.mu.Unlock()
	require.Eventually(t, func() bool {
		d.mu.Lock()
		defer d.mu.Unlock()
		return slices.Max(slices.Collect(maps.Values(d.toDrop))) == 0
	}, 10*time.Minute, 50*time.Millisecond, "the stream sends no write of some kind")
}

// requireNamed requires that the verdict names the points of the dropped writes, and nothing else.
func (d *dropping) requireNamed(t *testing.T, verdict Verdict) {
	t.Helper()
	var named []uint64
	for _, line := range slices.Concat(verdict.Lost, verdict.Returned) {
		var id uint64
		_, err := fmt.Sscanf(line, "id %d:", &id)
		require.NoError(t, err, line)
		named = append(named, id)
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(d.dropped)), named, verdict.String())
	require.Empty(t, slices.Concat(verdict.Phantoms, verdict.Disagreements, verdict.Problems))
}

// streamOnly has the stream of the suites: 20 writes and 10 searches a second.
func streamOnly(transport Transport) Config {
	return Config{Stream: transport, Collection: "book", Settle: time.Nanosecond}
}

func TestEachWriteThatIsDroppedInTheMiddleIsNamed(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		writes int
		kinds  []operation
	}{
		"none":                {0, []operation{upsert}},
		"an insert":           {1, []operation{upsert}},
		"an update":           {1, []operation{setPayload}},
		"a delete":            {1, []operation{deletion}},
		"twenty of each kind": {20, []operation{upsert, setPayload, deletion}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				server := newDirect(atOnce)
				relay := newDropping(server)
				l := start(t, streamOnly(relay))
				time.Sleep(5 * time.Second)
				relay.drop(t, test.writes, test.kinds...)
				// By then, the stream has come back to each of those ids.
				time.Sleep(20 * time.Second)

				verdict := l.Judge(t.Context(), server.peers())

				relay.requireNamed(t, verdict)
				assert.Equal(t, test.writes == 0, verdict.OK())
			})
		})
	}
}

func TestLoseLetsTheSceneGoOn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := newDirect(atOnce)
		l := start(t, streamOnly(server))
		id, err := l.Lose(t.Context())
		require.NoError(t, err)
		require.NoError(t, l.AwaitWrites(t.Context(), 200))

		verdict := l.Judge(t.Context(), server.peers())

		assert.Equal(t, []string{fmt.Sprintf("id %d: 1 was acknowledged, no replica has it", id)}, verdict.Lost)
	})
}

func TestAKnownOutageGivesItsSeconds(t *testing.T) {
	t.Parallel()
	// The fault begins between two requests.
	const begins, lasts = 5*time.Second + time.Millisecond, 25 * time.Second
	hang := func(ctx context.Context, over <-chan time.Time) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-over:
			return nil
		}
	}
	refusal := func(context.Context, <-chan time.Time) error { return errors.New("connection refused") }
	for name, test := range map[string]struct {
		fault           func(ctx context.Context, over <-chan time.Time) error
		outage, longest time.Duration
	}{
		"a hang":    {fault: hang, outage: lasts - 5*time.Second, longest: 5 * time.Second},
		"a refusal": {fault: refusal, outage: lasts},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				from := time.Now().Add(begins)
				to := from.Add(lasts)
				server := newDirect(func(ctx context.Context) error {
					if time.Now().Before(from) || time.Now().After(to) {
						return nil
					}
					return test.fault(ctx, time.After(time.Until(to)))
				})
				l := start(t, streamOnly(server))
				time.Sleep(begins + lasts + 5*time.Second)

				verdict := l.Judge(t.Context(), server.peers())

				verdict.RequireNoLostWrites(t)
				for _, figures := range []StreamFigures{verdict.Report.StreamWrites, verdict.Report.StreamSearches} {
					assert.Equal(t, test.outage, figures.Outage)
					assert.Equal(t, test.longest, figures.Longest)
				}
				assert.Equal(t, 701, verdict.Report.StreamWrites.Succeeded+verdict.Report.StreamWrites.Failed, "20 a second, none twice")
				assert.ErrorContains(t, verdict.Report.Within(Budget{Outage: 18 * time.Second}), "an outage of writes")
				assert.Contains(t, verdict.Report.ErrorSample(), "x in the stream: ")
				writes, _ := l.StreamBetween(from, from.Add(3*time.Second))
				assert.Equal(t, 3*time.Second, writes.Outage)
			})
		})
	}
}

func TestARequestBeyondTheBoundHasFailed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		released := make(chan struct{})
		server := newDirect(func(context.Context) error {
			<-released // a client that ignores its deadline
			return nil
		})
		l := start(t, streamOnly(server))
		time.Sleep(15*time.Second - time.Millisecond)
		close(released)

		verdict := l.Judge(t.Context(), server.peers())

		verdict.RequireNoLostWrites(t)
		assert.Equal(t, 200, verdict.Report.StreamWrites.Succeeded)
		assert.Equal(t, 5*time.Second, verdict.Report.StreamWrites.Outage)
		assert.Contains(t, verdict.Report.ErrorSample(), errTooManyUnderWay.Error())
	})
}

func TestAnIDIsChangedOnceAndAfterItsInsert(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// Requests overtake each other, and some fail.
		began := time.Now()
		server := newDirect(func(ctx context.Context) error {
			time.Sleep(time.Duration(mix(uint64(time.Since(began))) % uint64(6*time.Second)))
			return ctx.Err()
		})
		l := start(t, streamOnly(server))
		time.Sleep(time.Minute)
		l.Stop()

		writesOf := map[uint64][]timedWrite{}
		for _, write := range l.stream.record {
			writesOf[write.ID] = append(writesOf[write.ID], write)
		}
		var updates, deletes, unchanged int
		for id, writes := range writesOf {
			require.Equal(t, inserted, writes[0].Seq, id)
			if len(writes) == 1 {
				unchanged++
				continue
			}
			require.Len(t, writes, 2, id)
			require.Equal(t, Acknowledged, writes[0].Outcome, id)
			require.False(t, writes[1].sent.Before(writes[0].ended), id)
			if writes[1].Deletes {
				deletes++
			} else {
				updates++
			}
		}
		assert.Positive(t, min(updates, deletes, unchanged))
	})
}

func TestAnUpdateLeavesItsInsertVisible(t *testing.T) {
	t.Parallel()
	config := Config{}.withDefaults()
	id := config.firstOfStream()
	vector := vectorOf(id, inserted, config.Dim)
	payload := func(fields ...string) map[string]json.RawMessage {
		all := map[string]json.RawMessage{}
		for _, field := range fields {
			all[field] = []byte(map[string]string{sequenceField: "1", updatedField: "true"}[field])
		}
		return all
	}

	assert.Equal(t, Value{Seq: inserted}, config.streamValue(id, payload(sequenceField), vector))
	assert.Equal(t, Value{Seq: changed}, config.streamValue(id, payload(sequenceField, updatedField), vector))
	assert.True(t, config.streamValue(id, payload(updatedField), vector).Torn)
	assert.True(t, config.streamValue(id+1, payload(sequenceField, updatedField), vector).Torn)
}

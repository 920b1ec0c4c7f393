package slo

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

func probeOf(url string, declared declaration.Objectives) probe {
	o := Options{Client: clusterapi.New(url, ""), Interval: time.Hour, Timeout: time.Minute, Log: slog.New(slog.DiscardHandler)}
	return probe{o, "words", declared, promauto.With(nil)}
}

func TestWhatCountsAsAFailure(t *testing.T) {
	for status, want := range map[int]float64{500: 1, 503: 1, 429: 1, 404: 1, 400: 0, 401: 0, 403: 0} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(server.Close)
		s := newSearcher(probeOf(server.URL, declaration.Objectives{}))
		s.step(t.Context())
		assert.InDelta(t, want, testutil.ToFloat64(s.errors.WithLabelValues(availability)), 0, status)
		assert.InDelta(t, want, testutil.ToFloat64(s.events.WithLabelValues(availability)), 0, status)
	}
}

func TestAHangCountsForItsDuration(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	t.Cleanup(server.Close)
	s := newSearcher(probeOf(server.URL, declaration.Objectives{}))
	s.Interval, s.Timeout = 10*time.Millisecond, 50*time.Millisecond
	s.step(t.Context())
	assert.GreaterOrEqual(t, testutil.ToFloat64(s.errors.WithLabelValues(availability)), 5.0)
}

func TestTiesMakeTheRecallUnknown(t *testing.T) {
	m := newRecallMeter(probeOf("", declaration.Objectives{}), 1)
	m.record("", slices.Repeat([]queryRecall{{1, tiesThroughout(make([]clusterapi.Hit, 2*hits))}}, window))
	assert.Zero(t, testutil.CollectAndCount(m.mean))
	assert.InDelta(t, 1, testutil.ToFloat64(m.unknown.WithLabelValues(tied)), 0)
	m.record("", slices.Repeat([]queryRecall{{0.5, false}}, window/2))
	assert.InDelta(t, 0.75, testutil.ToFloat64(m.mean), 1e-9, "some ties count as hits")
	assert.Zero(t, testutil.CollectAndCount(m.unknown))
}

func TestTheProbeOnARealServer(t *testing.T) {
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0]
	db, err := vector.Connect(t.Context(), vector.Config{Target: server.GRPC()})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	type word struct {
		ID      uint64    `vector:",id"`
		Meaning []float32 `vector:"meaning,vector,size=100"`
	}
	c, err := vector.Open[word](t.Context(), db, "words", vector.Graph(8, 32), vector.IndexFrom(10))
	require.NoError(t, err)
	p := probeOf(server.URL(), declaration.Objectives{Latency: &declaration.Latency{Under: "1ns"}})
	searchOnce := func() {
		s := newSearcher(p)
		s.step(t.Context())
		assert.InDelta(t, 1, testutil.ToFloat64(s.errors.WithLabelValues(latency)), 0, "it succeeds, too slowly")
	}
	searchOnce()

	data, err := wordvectors.Frequent(3000)
	require.NoError(t, err)
	var words []word
	for i, v := range data.Base.Vectors {
		words = append(words, word{uint64(i), v})
	}
	require.NoError(t, c.Upsert(t.Context(), words...))
	info, err := c.AwaitIndexed(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, len(words), info.Indexed)
	searchOnce()

	filtered := p
	filtered.declared.Filter = map[string]any{"must": map[string]any{"has_id": []int{1, 2, 3}}}
	searches, err := filtered.plan(t.Context())
	require.NoError(t, err)
	for _, request := range []clusterapi.Object{searches.sample(9), searches.search(0), searches.exact(0)} {
		found, err := p.Client.Query(t.Context(), "words", request)
		require.NoError(t, err)
		assert.Len(t, found, 3, request)
	}

	params := vector.SearchParams{EF: 24}
	require.NoError(t, db.SaveTuning(t.Context(), "words", "meaning", vector.Tuning{Params: params}))
	var want float64
	for i, nearest := range wordvectors.Nearest(data.Base.Vectors, data.Base.Vectors, hits+1, nil) {
		found, err := c.Search(t.Context(), vector.NearestID(vector.Num(uint64(i))), params)
		require.NoError(t, err)
		for _, hit := range found {
			if slices.ContainsFunc(nearest, func(n wordvectors.Neighbour) bool { return uint64(n.Row) == hit.Document.ID }) {
				want += 1.0 / hits / float64(len(words))
			}
		}
	}
	require.Less(t, want, 0.975, "the saved ef makes a difference")

	const bytes = 3000 * 100 * 4
	p.Interval = time.Second
	m := newRecallMeter(p, batchSize*bytes)
	for range window / batchSize {
		require.Zero(t, testutil.CollectAndCount(m.mean), "too few queries")
		assert.Equal(t, time.Hour, m.step(t.Context()), "a batch is the budget of an hour")
	}
	assert.InDelta(t, want, testutil.ToFloat64(m.mean), 0.02)
	assert.Zero(t, testutil.CollectAndCount(m.unknown))

	unknown := func(reason string) {
		for range maxFailures {
			m.step(t.Context())
		}
		assert.Zero(t, testutil.CollectAndCount(m.mean), reason)
		assert.InDelta(t, 1, testutil.ToFloat64(m.unknown.WithLabelValues(reason)), 0, reason)
		assert.InDelta(t, window*bytes, testutil.ToFloat64(m.compared), 0, reason)
	}
	m.budget /= 2
	unknown(overBudget)
	require.NoError(t, p.Client.UpdateCollection(t.Context(), "words", clusterapi.Object{
		"strict_mode_config": clusterapi.Object{"enabled": true, "search_allow_exact": false, "max_query_limit": 5, "search_max_hnsw_ef": 8},
	}))
	unknown(refused)
	p.Interval = time.Hour
	searchOnce()
	server.Kill()
	unknown(failing)
}

//go:build compose

package alerts

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
)

// objectiveFaults happen to real servers while the probe searches.
var objectiveFaults = map[string]fault{"a-lost-shard": {happen: lostShard}, "a-delay": {happen: delay}, "a-bad-graph": {happen: badGraph}}

var burnAlerts = []string{"QdrantErrorBudgetFastBurn", "QdrantErrorBudgetSlowBurn"}

// words starts servers with an indexed collection that has a shard on each.
func (r *release) words(t *testing.T, n int) []*qdrantprocess.Server {
	t.Helper()
	cluster := qdrantprocess.Start(t, n, qdrantprocess.Options{Binary: r.server})
	client := clusterapi.New(cluster.Servers[0].URL(), "")
	send(t, http.StatusOK, http.MethodPut, client.URL()+"/collections/words",
		`{"vectors": {"size": 100, "distance": "Cosine"}, "hnsw_config": {"full_scan_threshold": 10}, "optimizers_config": {"indexing_threshold": 1}}`)
	require.NoError(t, cluster.AwaitActive(t.Context(), "words", 1))
	data, err := wordvectors.Frequent(2000)
	require.NoError(t, err)
	var points []clusterapi.Object
	for id, v := range data.Base.Vectors {
		points = append(points, clusterapi.Object{"id": id, "vector": v})
	}
	require.NoError(t, client.Upsert(t.Context(), "words", points...))
	eventually(t, "the index", func(ctx context.Context) error {
		c, err := client.Collection(ctx, "words")
		if err == nil && c.IndexedVectors < len(points) {
			err = fmt.Errorf("%d vectors are indexed", c.IndexedVectors)
		}
		return err
	})
	return cluster.Servers
}

// probe runs `shepherd slo`, and returns when an expression shows that the objective is measured and met.
func (r *release) probe(t *testing.T, url, objectives, healthy string) (stop func()) {
	t.Helper()
	return r.daemon(t, "slo: {collections: {words: "+objectives+"}}", healthy, "slo", "--file=-", "--url", url, "--interval=50ms", "--timeout=5m", "--recall-budget=100Ti")
}

// daemon runs and scrapes a command of shepherd, and returns when an expression has a series.
func (r *release) daemon(t *testing.T, input, healthy string, args ...string) (stop func()) {
	t.Helper()
	address := qdrantprocess.FreeAddress(t)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		assert.Zero(t, command.Run(ctx, "test", append(args, "--metrics-listen", address), command.Process{
			Env: func(string) string { return "" }, In: strings.NewReader(input), Out: t.Output(), Err: t.Output(), Dial: connect.Dial,
		}))
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	r.scrape(t, "q-qdrant-"+args[0], "shepherd-"+args[0], address)
	r.awaitSeries(t, healthy)
	return stop
}

func (r *release) awaitSeries(t *testing.T, expr string) {
	t.Helper()
	eventually(t, expr, func(ctx context.Context) error {
		result, _, _, err := r.api.Query(ctx, fmt.Sprintf("%s and on (namespace) up{namespace=%q}", expr, r.namespace), time.Time{})
		if found, _ := result.(model.Vector); err == nil && len(found) == 0 {
			err = errors.New("no series")
		}
		return err
	})
}

const budgetLeft = "shepherd_slo:error_budget_remaining:ratio > 0"

func lostShard(t *testing.T, r *release) {
	servers := r.words(t, 2)
	stop := r.probe(t, servers[0].URL(), "{availability: 99.9}", budgetLeft)
	r.fires(t, servers[1].Kill, burnAlerts...)
	r.fires(t, stop, "QdrantProbeAbsent")
}

func delay(t *testing.T, r *release) {
	server, err := url.Parse(r.words(t, 1)[0].URL())
	require.NoError(t, err)
	var pause atomic.Int64
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(request *httputil.ProxyRequest) {
		time.Sleep(time.Duration(pause.Load()))
		request.SetURL(server)
	}})
	t.Cleanup(proxy.Close)
	r.probe(t, proxy.URL, "{latency: {under: 5s, percent: 95}}", budgetLeft)
	r.fires(t, func() { pause.Store(int64(5 * time.Second)) }, burnAlerts...)
}

func badGraph(t *testing.T, r *release) {
	server := r.words(t, 1)[0].URL()
	r.probe(t, server, "{recall: 0.95, ef: 48}", "shepherd_slo_recall_ratio > 0.95")
	change := func(body string) func() {
		return func() { send(t, http.StatusOK, http.MethodPatch, server+"/collections/words", body) }
	}
	r.fires(t, change(`{"hnsw_config": {"m": 2, "ef_construct": 4}}`), "QdrantRecallLow")
	r.fires(t, change(`{"strict_mode_config": {"enabled": true, "search_allow_exact": false}}`), "QdrantRecallUnknown")
}

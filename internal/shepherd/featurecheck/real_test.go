package featurecheck

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// fault is the answer of a forwarder to the requests whose method and path match a pattern.
type fault struct {
	route  string
	status int
	body   string
}

// forwarder stands before a real server, which it passes off as an untested version.
type forwarder struct {
	peer      *clusterapi.Client
	fault     atomic.Pointer[fault]
	creations atomic.Int64
}

const untestedVersion = "1.19.999"

func forward(t *testing.T) *forwarder {
	t.Helper()
	target, err := url.Parse(qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].URL())
	require.NoError(t, err)
	f := &forwarder{}
	proxy := httputil.NewSingleHostReverseProxy(target)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		line := r.Method + " " + r.URL.Path
		if r.Method == http.MethodPut && strings.HasSuffix(line, "-target") {
			f.creations.Add(1)
		}
		broken := f.fault.Load()
		switch {
		case line == "GET /":
			_, _ = io.WriteString(w, `{"version":"`+untestedVersion+`"}`)
		case broken != nil && regexp.MustCompile(broken.route).MatchString(line):
			_, _ = io.Copy(io.Discard, r.Body)
			w.WriteHeader(broken.status)
			_, _ = io.WriteString(w, broken.body)
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	f.peer = clusterapi.New(server.URL, "")
	return f
}

func (f *forwarder) peers(ctx context.Context) (clusterclient.Peers, error) {
	return clusterclient.Cluster{Seeds: []*clusterapi.Client{f.peer}}.Peers(ctx)
}

// checkAndCleanUp runs the check, and fails the test if it leaves a collection behind.
func checkAndCleanUp(t *testing.T, peer *clusterapi.Client) (features.Report, error) {
	t.Helper()
	report, err := Run(t.Context(), clusterclient.Peers{Clients: []*clusterapi.Client{peer}}, features.All)
	left, listErr := peer.Collections(t.Context())
	require.NoError(t, listErr)
	assert.Empty(t, left)
	return report, err
}

func namesWith(report features.Report, result features.Result) string {
	var names []string
	for _, f := range features.All {
		if report.Of(f).Result == result {
			names = append(names, f.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestAllFeaturesWork(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	strict := []string{
		"QDRANT__STORAGE__COLLECTION__STRICT_MODE__ENABLED=true", "QDRANT__STORAGE__COLLECTION__STRICT_MODE__MAX_QUERY_LIMIT=5",
		"QDRANT__STORAGE__COLLECTION__QUANTIZATION__SCALAR__TYPE=int8",
	}
	for name, c := range map[string]struct {
		peers   int
		options qdrantprocess.Options
	}{
		"a lone server":               {1, qdrantprocess.Options{Single: true}},
		"a cluster with own defaults": {2, qdrantprocess.Options{Env: strict}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servers := qdrantprocess.Start(t, c.peers, c.options).Servers
			report, err := checkAndCleanUp(t, clusterapi.New(servers[0].URL(), ""))
			require.NoError(t, err)
			t.Log(Text(report, features.All))
			assert.Empty(t, namesWith(report, features.Failed))
			assert.Empty(t, namesWith(report, features.Unknown))
		})
	}
}

// Each route is first missing, and then answers 200 without doing its work.
func TestABrokenRouteFailsTheFeaturesThatNeedIt(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	const nothing = `{"result":{}}`
	emptyTar := strings.Repeat("\x00", 1024)
	for name, c := range map[string]struct{ route, wrong, failed, unknown string }{
		"telemetry":      {"GET /telemetry", nothing, "moves comparisons indexing search-tuning backups restores standby", ""},
		"read metadata":  {"GET /cluster/metadata/", `{"result":null}`, "search-tuning backups standby", ""},
		"write metadata": {"PUT /cluster/metadata/", nothing, "search-tuning backups standby", ""},
		"scroll":         {"/shards/0/points/scroll", nothing, "comparisons search-tuning backups restores standby incremental log", ""},
		"retrieve":       {"/shards/0/points$", `{"result":[]}`, "comparisons", ""},
		"count":          {"/shards/0/points/count", nothing, "backups restores", ""},
		"stream":         {"/shards/0/snapshot$", emptyTar, "backups standby", "restores power-loss"},
		"refusal":        {"POST .*-keyed/points", `{"result":[]}`, "lone-writes", ""},
		"upload":         {"/snapshots/upload", nothing, "restores standby incremental log", ""},
		"manifest":       {"/partial/manifest", nothing, "changes", ""},
		"create partial": {"/partial/create", emptyTar, "incremental log", ""},
		"the WAL":        {"GET .*/snapshots/", emptyTar, "changes log", ""},
		"audit":          {"/audit/logs", `{"result":[]}`, "audit", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := forward(t)
			for _, broken := range []fault{{c.route, http.StatusNotFound, ""}, {c.route, http.StatusOK, c.wrong}} {
				f.fault.Store(&broken)
				report, err := checkAndCleanUp(t, f.peer)
				require.NoError(t, err)
				assert.Equal(t, c.failed, namesWith(report, features.Failed), Text(report, features.All))
				assert.Equal(t, c.unknown, namesWith(report, features.Unknown), Text(report, features.All))
			}
		})
	}
}

func TestTendChecksAVersionUntilItKnowsAndThenNeverAgain(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	f := forward(t)
	start := func() *Keeper {
		k := NewKeeper([]features.Feature{features.Backups, features.Standby}, nil)
		k.Peers, k.Whole = f.peers, f.peers
		return k
	}
	k := start()
	for _, busy := range []fault{
		{"PUT /collections/.*-target$", http.StatusInternalServerError, "Waiting for consensus operation commit failed"},
		{"/snapshots/upload", http.StatusServiceUnavailable, ""},
	} {
		f.fault.Store(&busy)
		problems, err := k.Reconcile(t.Context())
		require.ErrorContains(t, err, "will be repeated")
		assert.Empty(t, problems)
		assert.NoError(t, features.Standby.Require(t.Context(), f.peer, untestedVersion))

		checks := f.creations.Load()
		_, err = k.Reconcile(t.Context())
		require.ErrorContains(t, err, "will be repeated")
		assert.Equal(t, checks, f.creations.Load(), "it pauses")
		k.notBefore = time.Time{}
	}

	f.fault.Store(&fault{"/snapshots/upload", http.StatusNotFound, ""})
	problems, err := k.Reconcile(t.Context())
	require.NoError(t, err)
	require.Len(t, problems, 1)
	assert.ErrorIs(t, features.Standby.Require(t.Context(), f.peer, untestedVersion), features.ErrFailed)
	assert.NoError(t, features.Backups.Require(t.Context(), f.peer, untestedVersion))

	checks := f.creations.Load()
	restarted := start()
	problems, err = restarted.Reconcile(t.Context())
	require.NoError(t, err)
	assert.Len(t, problems, 1)
	assert.Equal(t, checks, f.creations.Load(), "the cluster has the result")
	assert.InDelta(t, 1, testutil.ToFloat64(restarted.metric.WithLabelValues("standby", "failed")), 0)

	f.fault.Store(nil)
	repeated, err := checkAndCleanUp(t, f.peer)
	require.NoError(t, err)
	require.NoError(t, repeated.Save(t.Context(), f.peer))
	problems, err = restarted.Reconcile(t.Context())
	require.NoError(t, err)
	assert.Empty(t, problems, "an operator's check replaces the result")
}

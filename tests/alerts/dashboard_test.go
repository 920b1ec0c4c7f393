//go:build compose

package alerts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/promcheck"
)

// withoutSeries has the reasons for which a selector matches nothing in the healthy release of this test.
var withoutSeries = map[string]*regexp.Regexp{
	"it is from Kubernetes": regexp.MustCompile(`^(kube|kubelet|container)_`),
	"it needs a fault":      regexp.MustCompile(`^ALERTS|status=~"(5|2\|4)|^shepherd_(blocked|last_f|transfer_age|differing|red_|unindexed|stop_waiting)`),
	"it needs a mistake":    regexp.MustCompile(`^shepherd_(late_index|missing_payload_index|unfinished_restore)`),
	"its state is a fault":  regexp.MustCompile(`leader="0"|state="(Dummy|Unknown)"|^shepherd_slo_recall_unknown`),
	"its feature is off":    regexp.MustCompile(`^shepherd_(backup|volume_snapshot|standby|certificate|audit|retention|token|declarations|feature)`),
}

func TestEveryQueryMeetsRealSeries(t *testing.T) {
	server, monitor := programs(t)
	p := startPrometheus(t, monitor)
	r := newRelease(t, p, "production", "", server)
	servers := r.underLoad(t)
	other := newRelease(t, p, "staging", "", server)
	other.cluster(t, 1)

	board := r.dashboard(t)
	panels, err := promcheck.Dashboard(board)
	require.NoError(t, err)
	rules, err := promcheck.Rules(filepath.Join(p.directory, rulesFile(r.namespace)))
	require.NoError(t, err)
	eventually(t, "a series for each selector", func(ctx context.Context) error { return r.checkSelectors(ctx, slices.Concat(panels, rules)) })
	for _, query := range panels {
		_, _, _, err := r.api.Query(t.Context(), query.Text, time.Time{})
		assert.NoError(t, err, query.Source)
	}
	r.awaitSeries(t, `rest_responses_total{exported_endpoint=~".*/query", instance=~"127.0.0.1:.*"}`)

	r.awaitColours(t, board, map[string]string{
		"Status": "green", "Peers up": "green", "Server errors": "green", "Search p95": "blue", "Searches under 10 ms": "blue",
		"Age of the last backup": "gray", "CPU of its limit, busiest pod": "gray", "Disk used, fullest volume": "gray",
	})
	servers[2].Kill()
	r.awaitColours(t, board, map[string]string{"Status": "yellow", "Peers up": "yellow"})
	servers[1].Kill()
	r.awaitColours(t, board, map[string]string{"Status": "red", "Peers up": "red", "Critical alerts": "red"})
	r.awaitSeries(t, "shepherd_shards_unavailable > 0")
	other.awaitColours(t, other.dashboard(t), map[string]string{"Status": "green", "Peers up": "green", "Search p95": "gray"})
	r.scrapeNothing(t)
	r.awaitColours(t, board, map[string]string{"Status": "red", "Peers up": "gray"})
}

// underLoad runs three servers, tend, a sidecar, the probe and nginx, and sends requests until the test ends.
func (r *release) underLoad(t *testing.T) []*qdrantprocess.Server {
	t.Helper()
	if _, err := profile.FindNginx(); err != nil {
		t.Skip("SKIP:", err)
	}
	c := r.cluster(t, 3)
	url := c.Servers[0].URL()
	send(t, http.StatusOK, http.MethodPut, url+"/collections/words?timeout=120", `{"vectors": {"size": 2, "distance": "Dot"}, "replication_factor": 2}`)
	require.NoError(t, c.AwaitActive(t.Context(), "words", 2))
	send(t, http.StatusOK, http.MethodPost, url+"/collections/words/snapshots", "")
	send(t, http.StatusOK, http.MethodPut, url+"/quotas", `{"enabled": true, "max_disk_usage_percent": 100}`)

	m := r.managedServersWith(t, c, nil)
	sidecar := qdrantprocess.FreeAddress(t)
	m.run(t, dialServers(c), m.podEnv(t, 0), "watch", "--listen="+qdrantprocess.FreeAddress(t), "--metrics-listen="+sidecar)
	r.scrape(t, "q-0", "shepherd-watch", sidecar)

	config := chart.Render(t, "proxy: {enabled: true}", chart.Scenario("values-prod.yaml")).ConfigMap(t, "q-qdrant-proxy").Data["nginx.conf"]
	proxy, err := profile.StartProxy(t.Context(), t.TempDir(), config, profile.AddressesOf(c.Servers[0]))
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, proxy.Stop()) })
	_, err = profile.WriteCertificate(proxy.Directory)
	require.NoError(t, err)
	proxy.StopQueue()
	r.daemon(t, "", "shepherd_proxy_up", "proxy-metrics",
		"--listen="+proxy.Measures, "--queue-listen="+proxy.Queue, "--status=http://"+proxy.Status+"/status", "--certificate="+proxy.Directory+"/tls.crt")
	keepRequesting(t, proxy.Addresses)
	r.probe(t, url, "{availability: 99.9, recall: 0.95, latency: {under: 5s, percent: 95}}", "shepherd_slo_events_total")
	return c.Servers
}

// keepRequesting ignores the answers, which the metrics count.
func keepRequesting(t *testing.T, to profile.Addresses) {
	t.Helper()
	db, err := workload.Connect(to.GRPC, "", nil)
	require.NoError(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	ctx := t.Context()
	running.Go(func() {
		defer func() { _ = db.Close() }()
		for id := uint64(0); ctx.Err() == nil; id++ {
			collection := []string{"words", "missing"}[id%2]
			points := "http://" + to.REST + "/collections/" + collection + "/points"
			_, _ = resttest.SendJSON(ctx, "", http.MethodPut, points, `{"points": [{"id": 1, "vector": [1, 2]}]}`)
			_, _ = resttest.SendJSON(ctx, "", http.MethodPost, points+"/query", `{"query": [1, 2]}`)
			_, _ = resttest.SendJSON(ctx, "", http.MethodPost, points+"/delete", `{"points": [1]}`)
			point := &qdrant.PointStruct{Id: qdrant.NewIDNum(id), Vectors: qdrant.NewVectors(1, float32(id))}
			_, _ = db.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: collection, Points: []*qdrant.PointStruct{point}})
			_, _ = db.Query(ctx, &qdrant.QueryPoints{CollectionName: collection, Query: qdrant.NewQuery(1, 2)})
			<-time.After(50 * time.Millisecond)
		}
	})
}

// dashboard writes the one that the chart renders for the release, and returns its path.
func (r *release) dashboard(t *testing.T) string {
	t.Helper()
	entries := chart.Render(t, "", chart.Scenario("values-prod.yaml"), chart.Into(r.namespace)).ConfigMap(t, "q-qdrant-dashboards").Data
	path := filepath.Join(t.TempDir(), "dashboard.json")
	require.NoError(t, os.WriteFile(path, []byte(entries[r.namespace+".q-qdrant.qdrant-overview.json"]), 0o600))
	return path
}

// checkSelectors returns an error for each selector that matches no series without a reason.
func (r *release) checkSelectors(ctx context.Context, queries []promcheck.Query) (missing error) {
	sources := map[string]string{}
	for _, query := range queries {
		for _, selector := range query.Selectors() {
			sources[selector.String()] = query.Source
		}
	}
	for _, excused := range withoutSeries {
		maps.DeleteFunc(sources, func(selector, _ string) bool { return excused.MatchString(selector) })
	}
	for selector, source := range sources {
		series, _, _, err := r.api.Series(ctx, []string{selector}, time.Time{}, time.Time{})
		if len(series) == 0 {
			missing = errors.Join(missing, err, fmt.Errorf("%s selects nothing with %s", source, selector))
		}
	}
	return missing
}

func (r *release) awaitColours(t *testing.T, board string, want map[string]string) {
	t.Helper()
	eventually(t, fmt.Sprint("the colours ", want), func(ctx context.Context) error {
		screen, err := promcheck.FirstScreen(ctx, r.api, board)
		for title, colour := range want {
			if screen[title].Colour != colour {
				err = errors.Join(err, fmt.Errorf("%s shows %+v", title, screen[title]))
			}
		}
		return err
	})
}

package watch

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/racedetector"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// manyPeers answers for the servers of a large cluster without collections, and counts what one of them is asked.
type manyPeers struct {
	peers   string
	counted string

	mu        sync.Mutex
	telemetry int
	lists     int
}

func newManyPeers(n int) *manyPeers {
	var peers []string
	for ordinal := range n {
		peers = append(peers, fmt.Sprintf(`"%d": {"uri": "http://q-%d.h:6335/"}`, id(ordinal), ordinal))
	}
	return &manyPeers{peers: strings.Join(peers, ","), counted: names.Pod(n / 2)}
}

func (m *manyPeers) RoundTrip(r *http.Request) (*http.Response, error) {
	peer, body := id(names.Ordinal(r.URL.Host)), "all shards are ready"
	m.mu.Lock()
	defer m.mu.Unlock()
	switch r.URL.Path {
	case "/cluster":
		body = fmt.Sprintf(`{"result": {"status": "enabled", "peer_id": %d, "peers": {%s}, "raft_info": {"term": 3, "leader": 1001, "is_voter": true}, "consensus_thread_status": {"consensus_thread_status": "working"}}}`, peer, m.peers)
		if r.URL.Host == m.counted {
			m.lists++
		}
	case "/telemetry":
		body = fmt.Sprintf(`{"result": {"app": {"version": "1.19.0", "startup": "2026-11-23T10:00:00Z"}, "collections": {"number_of_collections": 0, "collections": []}, "cluster": {"enabled": true, "status": {"peer_id": %d}}}}`, peer)
		if r.URL.Host == m.counted {
			m.telemetry++
		}
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

// counts returns the requests since the last call.
func (m *manyPeers) counts() (telemetry, lists int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	telemetry, lists = m.telemetry, m.lists
	m.telemetry, m.lists = 0, 0
	return telemetry, lists
}

// TestLoadOfManySidecars: a hundred sidecars together ask a server for its telemetry at most twice a second, also while
// none is ready and while all are held. Ready ones do not ask for it.
func TestLoadOfManySidecars(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	n := 100
	if racedetector.On {
		n = 20 // The time grows with the square, and a race needs only two.
	}
	synctest.Test(t, func(t *testing.T) {
		servers, api := newManyPeers(n), newAPIServer(n)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var pods []*watcher
		var running sync.WaitGroup
		for ordinal := range n {
			w, err := newWatcher(Options{
				Names: names, Pod: names.Pod(ordinal), Kubernetes: api, Permit: api, Shared: t.TempDir(), Storage: t.TempDir(),
				Client: func(pod string) *clusterapi.Client {
					return clusterapi.NewWithHTTP("http://"+pod, "", &http.Client{Transport: servers})
				},
				Interval: 4 * time.Second,
			})
			require.NoError(t, err)
			pods = append(pods, w)
			running.Go(func() {
				for ctx.Err() == nil {
					w.round(ctx)
					<-time.After(w.options.Interval)
				}
			})
		}
		perSecond := func(what string, window time.Duration) {
			servers.counts()
			<-time.After(window)
			telemetry, lists := servers.counts()
			t.Logf("%s: %d telemetry and %d lists in %s", what, telemetry, lists, window)
			assert.LessOrEqual(t, float64(telemetry), 2*window.Seconds(), what)
			assert.LessOrEqual(t, float64(lists), 8*window.Seconds(), what)
		}
		for range 4 {
			perSecond("before ready", 20*time.Second)
		}
		for _, w := range pods {
			seen, _ := w.seen()
			require.True(t, seen.readiness.Ready, "%s: %s", w.options.Pod, seen.readiness.Why)
		}
		servers.counts()
		<-time.After(40 * time.Second)
		telemetry, _ := servers.counts()
		assert.Zero(t, telemetry, "while all are ready")

		for _, w := range pods {
			api.change(func(a *apiServer) { a.deleting[w.options.Pod] = true })
		}
		_, _, err := api.Take(ctx, "another", time.Hour)
		require.NoError(t, err)
		for _, w := range pods {
			running.Go(func() { _, _ = w.hold(ctx) })
		}
		for range 2 {
			perSecond("while all are held", 20*time.Second)
		}
		cancel()
		running.Wait()
	})
}

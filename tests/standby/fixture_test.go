// These tests run the follower between two clusters of real servers.
package standby_test

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/sidecartest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/showcase"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

type object = clusterapi.Object

// hook stands between the follower and a peer.
type hook func(peer int, r *http.Request) (*http.Response, error)

// region is a cluster. Requests of the test go to its first peer.
type region struct {
	*qdrantprocess.Cluster
	showcase.Server
	api  *clusterapi.Client
	hook atomic.Pointer[hook]
	// direct reaches the servers and their sidecars. snapshots counts those that a follower has asked for.
	direct    sidecartest.Transport
	snapshots atomic.Int64
}

func startRegion(t testing.TB, n int, env ...string) *region {
	t.Helper()
	r := startRegionOf(t, "", n, env...)
	if version := must(r.api.Version(t.Context()))(t); serverversion.Parse(version).Compare(serverversion.Parse(serverversion.Newest)) < 0 {
		t.Skipf("SKIP: a standby needs Qdrant %s or later, not %s; set QDRANT_BIN", serverversion.Newest, version)
	}
	return r
}

// startRegionOf takes the path of the server, or "" for QDRANT_BIN.
func startRegionOf(t testing.TB, binary string, n int, env ...string) *region {
	t.Helper()
	c := qdrantprocess.Start(t, n, qdrantprocess.Options{Binary: binary, Env: append([]string{"QDRANT__STORAGE__WAL__WAL_CAPACITY_MB=1"}, env...)})
	r := &region{Cluster: c, URL: c.Servers[0].URL(), api: clusterapi.New(c.Servers[0].URL(), "")}
	r.direct = sidecartest.Start(t, "", c.Servers...)
	return r
}

func must[T any](value T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		require.NoError(t, err)
		return value
	}
}

func (r *region) RoundTrip(request *http.Request) (*http.Response, error) {
	if strings.HasSuffix(request.URL.Path, "/snapshot") {
		r.snapshots.Add(1)
	}
	if h := r.hook.Load(); h != nil {
		return (*h)(slices.IndexFunc(r.Servers, func(s *qdrantprocess.Server) bool { return s.URL() == "http://"+request.URL.Host }), request)
	}
	return r.direct.RoundTrip(request)
}

// intercept passes the follower's requests whose paths have a suffix to a hook.
func (r *region) intercept(suffix string, h hook) (end func()) {
	r.hook.Store(new(hook(func(peer int, request *http.Request) (*http.Response, error) {
		if strings.HasSuffix(request.URL.Path, suffix) {
			return h(peer, request)
		}
		return r.direct.RoundTrip(request)
	})))
	return func() { r.hook.Store(nil) }
}

func (r *region) cluster() (c clusterclient.Cluster) {
	for _, s := range r.Servers {
		c.Seeds = append(c.Seeds, clusterapi.NewWithHTTP(s.URL(), "", &http.Client{Transport: r}))
	}
	return c
}

func (r *region) peers() (peers []ledger.Peer) {
	for _, s := range r.Servers {
		peers = append(peers, ledger.Peer{Name: s.Name, Client: clusterapi.New(s.URL(), "")})
	}
	return peers
}

// holders returns the running servers with a replica of a shard.
func (r *region) holders(t *testing.T, collection string, shard clusterapi.ShardID) (found []*qdrantprocess.Server) {
	t.Helper()
	for _, s := range r.Servers {
		if _, err := client(s).ReplicaStatus(t.Context(), collection, shard); err == nil {
			found = append(found, s)
		}
	}
	require.NotEmpty(t, found)
	return found
}

func client(s *qdrantprocess.Server) *clusterapi.Client { return clusterapi.New(s.URL(), "") }

func idOf(t *testing.T, s *qdrantprocess.Server) clusterapi.PeerID {
	t.Helper()
	return must(client(s).Cluster(t.Context()))(t).PeerID
}

func (r *region) restart(t *testing.T) {
	t.Helper()
	var starting errgroup.Group
	for _, s := range r.Servers {
		if !s.Running() {
			starting.Go(func() error { return s.Start(t.Context()) })
		}
	}
	require.NoError(t, starting.Wait())
	require.NoError(t, r.AwaitReady(t.Context()))
}

func (r *region) publishGate(t testing.TB, closed bool) {
	t.Helper()
	must(standby.WriteGate{Cluster: r.cluster(), Closed: func(context.Context) (bool, error) { return closed, nil }}.Reconcile(t.Context()))(t)
}

// create creates a collection whose 300 points are in sealed segments.
func (r *region) create(t *testing.T, name string, shards, replicas int) {
	t.Helper()
	r.Call(t, "PUT", "/collections/"+name+"?timeout=120", fmt.Sprintf(`{"vectors": {"size": 4, "distance": "Dot"}, "shard_number": %d, "replication_factor": %d,
		"optimizers_config": {"indexing_threshold": 1, "default_segment_number": 4}}`, shards, replicas))
	require.NoError(t, r.AwaitActive(t.Context(), name, replicas))
	r.write(t, name, 0, 300)
	eventually(t, "the index", func(ctx context.Context) error {
		c, err := r.api.Collection(ctx, name)
		if err == nil && c.IndexedVectors < 300 {
			err = fmt.Errorf("%d vectors are indexed", c.IndexedVectors)
		}
		return err
	})
}

// write gives n points a new payload that does not compress, through a server that runs.
func (r *region) write(t *testing.T, name string, from, n int) {
	t.Helper()
	var points []object
	for id := from; id < from+n; id++ {
		noise := make([]byte, 1000)
		_, _ = rand.Read(noise)
		points = append(points, object{"id": id, "vector": []int{id, 1, 2, int(noise[0])}, "payload": object{"noise": noise}})
	}
	running := r.Servers[slices.IndexFunc(r.Servers, (*qdrantprocess.Server).Running)]
	eventually(t, "a write, which waits for a leader", func(ctx context.Context) error { return client(running).Upsert(ctx, name, points...) })
}

var eventually = waittest.Poll{Within: timeouts.Rollout, Every: 100 * time.Millisecond}.Eventually

// pair is a follower between two regions.
type pair struct {
	*standby.Follower
	from, to *region
}

func follow(t testing.TB, from, to *region) *pair {
	t.Helper()
	return &pair{standby.New(standby.Options{
		Primary: from.cluster(), Standby: to.cluster(), Peers: len(to.Servers), Interval: time.Second,
		WriteTimeout: 3 * time.Second, AuditEvery: time.Hour,
		Versions: []string{must(to.api.Version(t.Context()))(t)}, Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})),
	}), from, to}
}

// forget replaces the follower, as a restart of its pod does.
func (p *pair) forget() { p.Follower = standby.New(p.Options) }

func (p *pair) collection(name string) standby.CollectionStatus {
	for _, c := range p.Status().Collections {
		if c.Name == name {
			return c
		}
	}
	return standby.CollectionStatus{}
}

// catchUp runs cycles until the follower reports that it has everything. Then every point of every replica must be the primary's.
func (p *pair) catchUp(t *testing.T, name string) {
	t.Helper()
	began := time.Now()
	eventually(t, "a complete copy of "+name, func(ctx context.Context) error {
		err := p.Cycle(ctx)
		switch c := p.collection(name); {
		case c.Halted:
			return wait.Permanent(errors.New(c.Problem))
		case c.Writes.Before(began):
			t.Log("not yet: ", err)
			return cmp.Or(err, errors.New("it is behind"))
		}
		return nil
	})
	p.requireEqual(t, name)
}

func (p *pair) requireEqual(t *testing.T, name string) {
	t.Helper()
	for _, s := range must(must(p.Primary.Majority(t.Context()))(t).Leader.Details(t.Context()))(t)[name].Shards {
		require.NoError(t, equal(t.Context(), name, s.ID, append(p.to.holders(t, name, s.ID), p.from.holders(t, name, s.ID)[0])))
	}
}

// equal returns an error unless the servers have the same points in a shard.
func equal(ctx context.Context, collection string, id clusterapi.ShardID, servers []*qdrantprocess.Server) error {
	shard := compare.Shard{Collection: collection, ID: id, Settle: time.Millisecond}
	for _, server := range servers {
		shard.Replicas = append(shard.Replicas, client(server))
	}
	_, err := shard.Compare(ctx, func(d compare.Difference) error { return fmt.Errorf("point %v of shard %d differs", d.ID, id) })
	return err
}

// source returns the server whose replica of the only shard a running follower follows.
func (p *pair) source(t *testing.T, name string) *qdrantprocess.Server {
	t.Helper()
	asked := make(chan int, 1)
	defer p.from.intercept("/manifest", func(peer int, r *http.Request) (*http.Response, error) {
		select {
		case asked <- peer:
		default:
		}
		return p.from.direct.RoundTrip(r)
	})()
	p.from.Call(t, "POST", "/collections/"+name+"/points/delete?wait=true", `{"points": [99999999]}`)
	return p.from.Servers[<-asked]
}

func logTo(t testing.TB) func(string) { return func(text string) { t.Log(text) } }

func (p *pair) promote(t testing.TB, force bool) map[string]time.Time {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.Rollout)
	defer cancel()
	return must(p.Promote(ctx, standby.Promotion{Force: force}, logTo(t)))(t)
}

// awaitCopy returns when a running follower has everything up to now.
func (p *pair) awaitCopy(t *testing.T, name string) {
	t.Helper()
	began := time.Now()
	eventually(t, "a copy of "+name, func(context.Context) error {
		if p.collection(name).Writes.Before(began) {
			return errors.New(p.Status().Text())
		}
		return nil
	})
}

func (p *pair) metrics(t *testing.T) string {
	t.Helper()
	return string(must(testutil.CollectAndFormat(p.Follower, expfmt.TypeTextPlain, "shepherd_standby_audits_total"))(t))
}

// received returns the bytes from the primary since the follower has started.
func (p *pair) received(t *testing.T) float64 {
	t.Helper()
	fields := strings.Fields(string(must(testutil.CollectAndFormat(p.Follower, expfmt.TypeTextPlain, "shepherd_standby_received_bytes_total"))(t)))
	return must(strconv.ParseFloat(fields[len(fields)-1], 64))(t)
}

// run runs the follower in the background.
func (p *pair) run(t testing.TB) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	follower := p.Follower
	running.Go(func() { assert.ErrorIs(t, follower.Run(ctx), context.Canceled) })
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

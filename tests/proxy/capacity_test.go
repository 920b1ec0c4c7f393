package proxy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/searchtuning"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cpulimit"
)

const (
	// coresOfPeer lets two cores stand for ten pods.
	coresOfPeer = 0.12
	warmUp      = 3 * time.Second
	rowLength   = 15 * time.Second
)

// capacity is a cluster of ten peers with one collection, of which the first few stand for the pods.
type capacity struct {
	*testing.B
	servers  []*qdrantprocess.Server
	queries  []string
	recorded plan.SearchReplicas
	// holders is the number of pods on which the shards are placed.
	holders int
}

// BenchmarkCapacity measures the searches a second of 3 to 10 pods with equal CPU limits. It needs Linux.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Capacity -benchtime 1x -timeout 1h ./tests/proxy
func BenchmarkCapacity(b *testing.B) {
	c := startCapacity(b, 3, "values-prod.yaml")
	c.place(3)
	c.tune()
	three := c.rate(3, c.urls(3)...)
	b.Logf("production, 3 pods: %.1f searches a second, %.0f CPU ms a write", three, c.writeCost(3))
	for _, pods := range []int{6, 10} {
		b.Logf("%d pods, of which 3 have shards: %.2f", pods, c.rate(pods, c.urls(pods)...)/three)
	}
	for _, pods := range []int{4, 6, 10} {
		c.place(pods)
		require.Len(b, c.settled().Collections[0].Shards[0].Replicas, 3)
		b.Logf("production, %d pods: %.2f, %.0f CPU ms a write", pods, c.rate(pods, c.urls(pods)...)/three, c.writeCost(pods))
	}
	for _, pods := range []int{10, 3} {
		b.Logf("production, %d pods, through the proxy: %.2f", pods, c.rateThroughProxy(pods)/three)
	}

	// Only a collection with a write consistency factor of 1 gets search replicas.
	c.send(http.MethodPatch, c.servers[0].URL()+"/collections/c?timeout=120", `{"params": {"write_consistency_factor": 1}}`)
	for _, pods := range []int{4, 6, 10} {
		c.place(pods)
		require.Len(b, c.settled().Collections[0].Shards[0].Replicas, pods)
		b.Logf("search replicas, %d pods: %.2f, %.0f CPU ms a write", pods, c.rate(pods, c.urls(pods)...)/three, c.writeCost(pods))
	}
}

// BenchmarkShards measures the searches a second of the default installation with three shards and with one, on three pods and on ten.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Shards -benchtime 1x -timeout 1h ./tests/proxy
func BenchmarkShards(b *testing.B) {
	for _, shards := range []int{3, 1} {
		b.Run(fmt.Sprint(shards), func(b *testing.B) {
			c := startCapacity(b, shards, "values-prod.yaml", "values-low-latency.yaml")
			c.tune()
			for _, pods := range []int{3, 10} {
				b.Logf("%d shards, %d pods: %.1f searches a second", shards, pods, c.rateThroughProxy(pods))
			}
		})
	}
}

// tune leaves it to tend's tuner whether the collection, which has the server's own fan-out, gets a limit.
func (c *capacity) tune() {
	var cluster clusterclient.Cluster
	for _, server := range c.servers {
		cluster.Seeds = append(cluster.Seeds, clusterapi.New(server.URL(), ""))
	}
	tuner := searchtuning.Tuner{
		Enabled: true, Peers: cluster.Peers,
		Event: func(context.Context, bool, string, string) error { return nil }, Log: slog.Default(),
	}
	require.NoError(c, wait.Until(c.Context(), "the limit on the fan-out", wait.Options{Every: time.Second}, func(ctx context.Context) error {
		notes, err := tuner.Reconcile(ctx)
		described, unread := cluster.Seeds[0].Describe(ctx, "c")
		if !collectionconfig.SetsFanOut(described.Config.Child("params")) {
			return errors.Join(append(notes, err, unread, errors.New("it is not set"))...)
		}
		return nil
	}))
}

func (c *capacity) rateThroughProxy(pods int) float64 {
	c.place(pods)
	n := startBefore(c.B, c.servers[0], startService(c.B, c.servers[:pods]...).Addresses, "spreadSearches: true")
	return c.rate(pods, "http://"+n.REST)
}

func startCapacity(b *testing.B, shards int, profiles ...string) *capacity {
	b.Helper()
	values := fmt.Sprintf("{performance: {optimizerCpuBudget: 0}, collection: {shardNumber: %d}}", shards)
	objects := chart.Render(b, values, chart.Over(profiles...))
	// With the usual tick, the pauses of so low a CPU limit cause elections.
	c := &capacity{B: b, servers: objects.StartServers(b, 10, "QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS=400").Servers}
	db, err := workload.Connect(c.servers[0].GRPC(), "", nil)
	require.NoError(b, err)
	defer func() { _ = db.Close() }()
	data := wordvectors.Clustered(10_000, workload.GraphDimensions)
	_, err = workload.LoadDefault(b.Context(), db, "c", data.Base)
	require.NoError(b, err)
	for _, query := range data.Queries.Vectors {
		text, err := json.Marshal(query)
		require.NoError(b, err)
		c.queries = append(c.queries, string(text))
	}
	return c
}

func (c *capacity) urls(pods int) (urls []string) {
	for _, server := range c.servers[:pods] {
		urls = append(urls, server.URL())
	}
	return urls
}

func (c *capacity) send(method, url, body string) {
	answer, err := resttest.SendJSON(c.Context(), "", method, url, body)
	if assert.NoError(c, err) {
		assert.Equal(c, http.StatusOK, answer.StatusCode, answer.Text)
	}
}

// settled returns the state of the cluster once all peers agree on it, and no transfer runs.
func (c *capacity) settled() (state topology.ClusterState) {
	var targets []topology.Target
	for i, server := range c.servers {
		targets = append(targets, topology.Target{Pod: server.Name, Ordinal: i, Reader: clusterapi.New(server.URL(), "")})
	}
	require.NoError(c, wait.Until(c.Context(), "the end of the transfers", wait.Options{Every: 200 * time.Millisecond}, func(ctx context.Context) error {
		state, _ = topology.Observe(ctx, targets, time.Minute)
		for _, shard := range state.Collections[0].Shards {
			if !shard.Agreed || len(shard.Transfers) > 0 {
				return fmt.Errorf("shard %d is changing", shard.ID)
			}
		}
		return nil
	}))
	return state
}

// place carries out shepherd's plan for a number of pods. The other peers are drained, and stay members.
func (c *capacity) place(pods int) {
	c.holders = pods
	// The planner balances and adds search replicas only after a drain.
	c.reconcile(pods)
	c.reconcile(pods)
}

func (c *capacity) reconcile(pods int) {
	state := c.settled()
	goal := plan.Goal{
		Strategy: plan.Count, Repair: true, Targets: map[clusterapi.PeerID]bool{}, Leaving: map[clusterapi.PeerID]bool{},
		Search: plan.SearchGoal{Wanted: pods > 3, MayAdd: true, Memory: 16 << 30, Replicas: c.recorded},
	}
	for _, m := range state.Members {
		hasReplica := func(s topology.Shard) bool { _, has := s.On(m.ID); return has }
		if m.Ordinal < pods {
			goal.Targets[m.ID] = true
		} else if slices.ContainsFunc(state.Collections[0].Shards, hasReplica) {
			goal.Leaving[m.ID] = true
		}
	}
	goal.Running = goal.Leaving
	whole, _ := plan.Ahead(state, goal)
	require.Empty(c, whole.Blocked)
	first := clusterapi.New(c.servers[0].URL(), "")
	for _, m := range whole.Moves {
		c.recorded = c.recorded.After(m)
		if m.Kind != plan.DropReplica {
			require.NoError(c, first.ReplicateShard(c.Context(), "c", m.Shard.Shard, m.From, m.To, clusterapi.Snapshot))
			c.settled()
		}
		if m.Kind != plan.ReplicateShard {
			require.NoError(c, first.DropReplica(c.Context(), "c", m.Shard.Shard, m.From))
			c.settled()
		}
	}
}

// rate returns the searches a second of six clients for each pod with shards, which take the addresses in turn.
func (c *capacity) rate(pods int, urls ...string) float64 {
	c.awaitIdle()
	ctx, stop := context.WithCancel(c.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	for _, server := range c.servers[:pods] {
		defer cpulimit.Start(c, server.PID(), coresOfPeer)()
	}
	var sent, answered atomic.Int64
	for range 6 * c.holders {
		running.Go(func() {
			for ctx.Err() == nil {
				n := int(sent.Add(1))
				if c.search(urls[n%len(urls)], c.queries[n%len(c.queries)]) {
					answered.Add(1)
				}
			}
		})
	}
	<-time.After(warmUp)
	before := answered.Load()
	<-time.After(rowLength)
	return float64(answered.Load()-before) / rowLength.Seconds()
}

// search logs a failure, which does not count: a suspended server can close a connection just as it is used again.
func (c *capacity) search(url, query string) bool {
	answer, err := resttest.SendJSON(c.Context(), "", http.MethodPost, url+"/collections/c/points/query", `{"query": `+query+`}`)
	if err != nil || answer.StatusCode != http.StatusOK {
		c.Logf("a search has failed: %v %s", err, answer.Text)
		return false
	}
	return true
}

// awaitIdle keeps the optimizations that follow a transfer out of the measurement.
func (c *capacity) awaitIdle() {
	const window, idleCores = 2 * time.Second, 0.3
	require.NoError(c, wait.Until(c.Context(), "idle servers", wait.Options{}, func(context.Context) error {
		before := c.cpuSeconds(c.servers...)
		<-time.After(window)
		if cores := (c.cpuSeconds(c.servers...) - before) / window.Seconds(); cores > idleCores {
			return fmt.Errorf("they use %.1f cores", cores)
		}
		return nil
	}))
}

func (c *capacity) cpuSeconds(servers ...*qdrantprocess.Server) (sum float64) {
	for _, server := range servers {
		sum += cpulimit.Seconds(c.B, server.PID())
	}
	return sum
}

// writeCost returns the CPU milliseconds of all pods for the upsert of one point, without its later indexing.
func (c *capacity) writeCost(pods int) float64 {
	const writes = 60
	before := c.cpuSeconds(c.servers[:pods]...)
	for i := range writes {
		c.send(http.MethodPut, c.servers[0].URL()+"/collections/c/points?wait=true", fmt.Sprintf(`{"points": [{"id": %d, "vector": %s}]}`, 1<<30+i, c.queries[i]))
	}
	return 1000 * (c.cpuSeconds(c.servers[:pods]...) - before) / writes
}

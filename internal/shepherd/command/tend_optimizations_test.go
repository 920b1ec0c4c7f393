package command_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

var patiently = waittest.Poll{Within: within, Every: 200 * time.Millisecond}

// tended is real servers, and a tend that observes them.
type tended struct {
	busytest.Server
	t        *testing.T
	cluster  *qdrantprocess.Cluster
	peers    []clusterapi.PeerID
	release  *shepherdtest.Release
	metrics  string
	stopTend func()
}

func newTended(t *testing.T) *tended {
	t.Helper()
	c := newUntended(t, 2)
	c.startTend()
	return c
}

func newUntended(t *testing.T, servers int, env ...string) *tended {
	t.Helper()
	slowtest.Skip(t)
	c := &tended{t: t, cluster: qdrantprocess.Start(t, servers, qdrantprocess.Options{Env: env})}
	c.URL = c.cluster.Servers[0].URL()
	for _, server := range c.cluster.Servers {
		view, err := clusterapi.New(server.URL(), "").Cluster(t.Context())
		require.NoError(t, err)
		c.peers = append(c.peers, view.PeerID)
	}
	c.release = shepherdtest.OfPeers(c.peers)
	return c
}

func (c *tended) dial(ctx context.Context, network, address string) (net.Conn, error) {
	for _, server := range c.cluster.Servers {
		if address == server.Name+"."+domain+":6333" {
			return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(server.URL(), "http://"))
		}
	}
	return nil, errors.New("no such host: " + address)
}

func (c *tended) startTend() {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	c.stopTend = func() { cancel(); running.Wait() }
	c.t.Cleanup(c.stopTend)
	c.metrics = qdrantprocess.FreeAddress(c.t)
	listen := "--metrics-listen=" + c.metrics
	running.Go(func() { c.release.RunWith(ctx, c.dial, "tend", "--interval=500ms", listen) })
}

func (c *tended) run(args ...string) string {
	c.t.Helper()
	code, out, said := c.release.RunWith(c.t.Context(), c.dial, args...)
	require.Zero(c.t, code, out+said)
	return out
}

// metric returns the value of one of tend's series, or 0.
func (c *tended) metric(series string) float64 {
	page, _ := clusterapi.New("http://"+c.metrics, "").Metrics(c.t.Context()) // tend may not listen yet
	_, rest, _ := strings.Cut(string(page), "\n"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, _ := strconv.ParseFloat(text, 64)
	return value
}

func (c *tended) alerts(collection string) bool {
	return c.metric(`shepherd_optimization_cancelled_timestamp_seconds{collection="`+collection+`"}`) > 0
}

// awaitObservations returns when tend has seen the present state, longer ago than clocks may differ.
func (c *tended) awaitObservations() {
	c.t.Helper()
	for range 3 {
		later := float64(time.Now().Add(time.Second).UnixMilli()) / 1000
		patiently.EventuallyTrue(c.t, "an observation", func() bool { return c.metric("shepherd_last_observation_timestamp_seconds") > later })
	}
}

func (c *tended) record() protocol.CancelledOptimizations {
	c.t.Helper()
	record, err := protocol.ReadCancelledOptimizations(c.release.State(c.t))
	require.NoError(c.t, err)
	return record
}

const (
	documents = 6000
	anyVector = "[0.5" + ",0.5,0.5,0.5,0.5,0.5,0.5,0.5]"
)

// create fills a collection whose optimizers are off. Its graph compares each point with all others on one thread, which
// takes minutes.
func (c *tended) create(name string, replicas int) {
	c.t.Helper()
	c.Call(c.t, "PUT", "/collections/"+name+"?timeout=120", fmt.Sprintf(`{"vectors": {"size": 8, "distance": "Euclid"},
		"shard_number": 1, "replication_factor": %d, "hnsw_config": {"m": 256, "ef_construct": 20000, "max_indexing_threads": 1},
		"optimizers_config": {"indexing_threshold": 100, "default_segment_number": 1, "max_optimization_threads": 0}}`, replicas))
	require.NoError(c.t, c.cluster.AwaitActive(c.t.Context(), name, replicas))
	c.Upsert(c.t, name, 0, documents, 8)
}

// setThreads is a change that recreates the optimizers.
func (c *tended) setThreads(name string, threads int) {
	c.t.Helper()
	c.Call(c.t, "PATCH", "/collections/"+name+"?timeout=120", fmt.Sprintf(`{"optimizers_config": {"max_optimization_threads": %d}}`, threads))
}

// optimize returns when the optimizer of each replica has copied its points, so that it has to record further writes.
func (c *tended) optimize(name string, replicas int) {
	c.t.Helper()
	c.setThreads(name, 1)
	patiently.EventuallyTrue(c.t, "the optimizers of "+name, func() bool {
		var answer struct {
			Result struct{ Running []json.RawMessage }
		}
		require.NoError(c.t, json.Unmarshal([]byte(c.Call(c.t, "GET", "/collections/"+name+"/optimizations", "")), &answer))
		copied := 0
		for _, running := range answer.Result.Running {
			copied += min(1, strings.Count(string(running), "finished_at"))
		}
		return copied == replicas
	})
}

func (c *tended) delete(name string, id int) {
	c.t.Helper()
	c.Call(c.t, "POST", "/collections/"+name+"/points/delete?wait=true", fmt.Sprintf(`{"points": [%d]}`, id))
}

// restart restarts the servers one by one.
func (c *tended) restart(name string, replicas int) {
	c.t.Helper()
	for _, server := range c.cluster.Servers {
		require.NoError(c.t, server.Stop())
		require.NoError(c.t, server.Start(c.t.Context()))
		require.NoError(c.t, c.cluster.AwaitReady(c.t.Context()))
		require.NoError(c.t, c.cluster.AwaitActive(c.t.Context(), name, replicas))
	}
}

// finding counts the servers on which a search for public documents finds a point.
func (c *tended) finding(name string, id int) (servers int) {
	c.t.Helper()
	query := fmt.Sprintf(`{"query": %s, "filter": {"must": [{"has_id": [%d]}], "must_not": [{"key": "private", "match": {"value": true}}]}}`, anyVector, id)
	for _, server := range c.cluster.Servers {
		servers += strings.Count(busytest.Server{URL: server.URL()}.Call(c.t, "POST", "/collections/"+name+"/points/query", query), `"id"`)
	}
	return servers
}

// requireOnlyALaterFinding causes a finding on both servers. tend judges in the order of time, so all earlier
// optimizations have been judged when it shows.
func (c *tended) requireOnlyALaterFinding() {
	c.t.Helper()
	c.create("later", 2)
	c.optimize("later", 2)
	c.delete("later", 0)
	changed := time.Now()
	c.setThreads("later", 0)
	patiently.EventuallyTrue(c.t, "the later finding", func() bool {
		judged := c.record().Judged
		return judged["q-0"].After(changed) && judged["q-1"].After(changed)
	})
	open := c.record().Open
	require.Len(c.t, open, 1)
	require.Equal(c.t, []string{"later"}, open[0].Collections)
}

// The repair is that of docs/alerts/ShepherdOptimizationCancelled.md.
func TestTendReportsTheWritesThatACancelledOptimizationUndoes(t *testing.T) {
	t.Parallel()
	const updated, deleted = 1, 2
	c := newTended(t)
	c.create("docs", 2)
	c.awaitObservations()
	c.optimize("docs", 2)
	written := time.Now()
	c.Call(t, "POST", "/collections/docs/points/payload?wait=true", fmt.Sprintf(`{"points": [%d], "payload": {"private": true}}`, updated))
	c.delete("docs", deleted)
	require.Zero(t, c.finding("docs", updated)+c.finding("docs", deleted))

	c.setThreads("docs", 0)
	patiently.EventuallyTrue(t, "the alert", func() bool { return c.alerts("docs") })
	assert.True(t, c.record().Open.Contain("docs", written, written))
	patiently.EventuallyTrue(t, "the fault", func() bool { return c.finding("docs", updated)+c.finding("docs", deleted) == 4 })
	assert.Contains(t, c.run("compare", "docs"), "2 equal replicas", "nothing else shows it")

	c.stopTend()
	c.restart("docs", 2)
	assert.Zero(t, c.finding("docs", updated), "a restart mends the update")
	t.Log("after the restart, the deleted point is on", c.finding("docs", deleted), "servers")
	c.delete("docs", deleted)
	assert.Zero(t, c.finding("docs", deleted))
	c.run("compare", "docs")

	c.startTend()
	patiently.EventuallyTrue(t, "the alert, which the servers have forgotten", func() bool { return c.alerts("docs") })
	advice := regexp.MustCompile(`! OptimizationCancelled: .* in docs between .* shepherd (clear-.*)`).FindStringSubmatch(c.run("status"))
	require.NotNil(t, advice)
	c.run(strings.Fields(advice[1])...)
	patiently.EventuallyTrue(t, "the end of the alert", func() bool { return !c.alerts("docs") })
}

func TestAClearedOptimizationIsNotReportedAgain(t *testing.T) {
	t.Parallel()
	c := newTended(t)
	c.create("docs", 2)
	c.optimize("docs", 2)
	c.delete("docs", 0)
	c.setThreads("docs", 0)
	patiently.EventuallyTrue(t, "both replicas", func() bool { return len(c.record().Judged) == 2 })
	assert.Contains(t, c.run("clear-undone-writes", "--until=2100-01-01T00:00:00Z"), "cleared: ")
	c.stopTend()
	c.startTend()
	c.requireOnlyALaterFinding()
}

func TestACancelledOptimizationWithoutWritesIsNotReported(t *testing.T) {
	t.Parallel()
	c := newTended(t)
	c.create("docs", 2)
	c.awaitObservations()
	c.optimize("docs", 2)
	c.setThreads("docs", 0)
	patiently.EventuallyTrue(t, "both replicas", func() bool { return len(c.record().Judged) == 2 })
	assert.Empty(t, c.record().Open)

	// The next tend finds it in the logs too, and has not seen the op_num.
	c.stopTend()
	c.delete("docs", 0)
	c.startTend()
	c.requireOnlyALaterFinding()
}

// A server also stops an optimization when it ends, or drops the replica.
func TestOptimizationsThatEndWithTheirReplicaAreNotReported(t *testing.T) {
	t.Parallel()
	c := newTended(t)
	busy := func(name string, replicas int) {
		c.create(name, replicas)
		c.optimize(name, replicas)
		c.delete(name, 0)
		c.awaitObservations()
	}
	busy("deleted", 2)
	c.Call(t, "DELETE", "/collections/deleted?timeout=120", "")

	busy("moved", 1)
	peer := clusterapi.New(c.URL, "")
	view, err := peer.CollectionCluster(t.Context(), "moved")
	require.NoError(t, err)
	from, to := c.peers[0], c.peers[1]
	if view.Replicas[0].Peer == to {
		from, to = to, from
	}
	require.NoError(t, peer.MoveShard(t.Context(), "moved", 0, from, to, "stream_records"))
	patiently.EventuallyTrue(t, "the move", func() bool {
		view, err := peer.CollectionCluster(t.Context(), "moved")
		return err == nil && len(view.Replicas) == 1 && view.Replicas[0].Peer == to
	})
	c.awaitObservations()
	c.Call(t, "DELETE", "/collections/moved?timeout=120", "")

	busy("restarted", 2)
	c.restart("restarted", 2)
	c.awaitObservations()
	c.Call(t, "DELETE", "/collections/restarted?timeout=120", "")
	c.requireOnlyALaterFinding()
}

//go:build linux

package faults

import (
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lone"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

const (
	medium = "wait=true&ordering=medium"
	weak   = "wait=true"
	// loneWindow is the longest time from the first lone write to the last.
	loneWindow = 3 * time.Second
)

// partition is a scene in which pod 2, which has the lowest peer id, is cut off from the leader and the third peer.
type partition struct {
	*release
	a, b, c *pod
	// alone writes through a, and majority through c.
	alone, majority *ledger.Ledger
	began           time.Time
}

func startPartition(t testing.TB, s setup, shards int) *partition {
	r := startRelease(t, s)
	r.lead(r.pods[0])
	r.create("docs", shards, 3, 2)
	return &partition{release: r, b: r.pods[0], c: r.pods[1], a: r.pods[2]}
}

// cutUnderWrites cuts a off while clients write with an ordering.
func (s *partition) cutUnderWrites(how cut, query string) {
	s.alone, s.majority = s.write("docs", query, 40, s.a), s.write("docs", query, 10, s.c)
	s.awaitWrites(s.alone, s.majority)
	s.a.filter(how.towards(s.b, s.c)...)
	s.began = time.Now()
}

// twoConnections is the server's own number, without which cutWithWritesInFlight cannot arrange its scene.
var twoConnections = setup{values: "config: {cluster: {p2p: {connection_pool_size: 2}}}"}

// cutWithWritesInFlight lets only b answer one write, and only c the next. A server has two connections to each peer, and takes
// the one with fewer requests. Those to the leader also carry the consensus, so the first write is held up on its way to c.
func (s *partition) cutWithWritesInFlight(how cut) {
	s.a.startClocks()
	var inFlight sync.WaitGroup
	s.t.Cleanup(inFlight.Wait)
	send := func(id int, stuckTo *pod) (ports []string) {
		inFlight.Go(func() { _ = s.a.upsert(id) }) // it fails
		poll.EventuallyTrue(s.t, "a write in flight", func() bool {
			answered := s.other(stuckTo).has(id)
			ports = s.a.stuckPorts(stuckTo)
			return answered && len(ports) > 0
		})
		return ports
	}
	s.a.filter(portDropped.towards(s.c)...)
	rules := portDropped.towards(s.b)
	for _, port := range send(1, s.c) {
		rules = append(rules, "tcp sport "+port+" drop", "tcp dport "+port+" drop")
	}
	s.a.filter(rules...)
	send(2, s.b)
	s.a.filter(how.towards(s.b, s.c)...)
	s.began = time.Now()
	s.alone, s.majority = s.write("docs", weak, 40, s.a), s.write("docs", weak, 10, s.c)
}

// startClocks makes writes overlap. Each write in flight has a clock of its own, and replicas reject a clock's first tick.
func (p *pod) startClocks() {
	var clients sync.WaitGroup
	for range 4 {
		clients.Go(func() {
			for range 50 {
				assert.NoError(p.t, p.upsert(3))
			}
		})
	}
	clients.Wait()
}

// pastFirstIDs keeps the points of upsert apart from those of a ledger.
const pastFirstIDs = 100

func (p *pod) upsert(id int) error {
	return p.Upsert(p.t.Context(), "docs", clusterapi.Object{"id": pastFirstIDs + id, "vector": make([]float32, 16)})
}

func (s *partition) other(than *pod) *pod {
	if than == s.b {
		return s.c
	}
	return s.b
}

func (p *pod) has(id int) bool {
	points, _ := p.RetrieveReplica(p.t.Context(), "docs", 0, []clusterapi.PointID{clusterapi.NumID(uint64(pastFirstIDs + id))}, false)
	return len(points) == 1
}

// stuckPorts returns the own ports of the connections to a peer that have bytes which it has not acknowledged.
func (p *pod) stuckPorts(to *pod) (ports []string) {
	connections := run(p.t, "", p.inside("ss", "--no-header", "--tcp", "--numeric", "state", "established", "dst", to.ip+":6335")...)
	for line := range strings.Lines(connections) {
		columns := strings.Fields(line)
		_, port, _ := strings.Cut(columns[2], ":")
		if columns[1] != "0" {
			ports = append(ports, port)
		}
	}
	return ports
}

func (s *partition) awaitFence() {
	poll.Eventually(s.t, "the fence to end the server", func(ctx context.Context) error {
		if _, err := s.a.Cluster(ctx); err == nil || !s.a.fenced() {
			return errors.New("it runs")
		}
		return nil
	})
}

// heal ends the scene after the majority has written without a, and returns the writes that are lost.
func (s *partition) heal() map[uint64]ledger.Timing {
	s.alone.Stop()
	s.awaitWrites(s.majority)
	s.majority.Stop()
	s.a.filter()
	s.awaitActive(reportsRepeatIn)
	verdict := s.judge(s.alone)
	assert.Empty(s.t, slices.Concat(verdict.Phantoms, verdict.Problems))
	s.judge(s.majority).RequireNoLostWrites(s.t)
	return s.alone.LostWrites(verdict)
}

// window returns for how long a has acknowledged writes after the cut.
func (s *partition) window() time.Duration {
	writes := s.alone.AcknowledgedSince(s.began)
	if len(writes) == 0 {
		return 0
	}
	return writes[len(writes)-1].Acknowledged.Sub(writes[0].Acknowledged)
}

func (p *pod) record() protocol.LoneWrites {
	text, _ := os.ReadFile(start.NotePath(p.path("storage"), lone.File)) // there may be none
	record, err := protocol.ParseLoneWrites(string(text))
	require.NoError(p.t, err)
	return record
}

func covers(record protocol.LoneWrites, write ledger.Timing) bool {
	return slices.ContainsFunc(record, func(span protocol.Span) bool {
		return write.Sent.After(span.From) && write.Acknowledged.Before(span.Until)
	})
}

// requireRecorded accepts lost writes only within the record.
func (s *partition) requireRecorded(lost map[uint64]ledger.Timing) protocol.Span {
	s.t.Logf("a acknowledged writes for %s after the cut, and %d are lost", s.window(), len(lost))
	record := s.a.record()
	require.Len(s.t, record, 1)
	span := record[0]
	assert.Equal(s.t, []string{"docs"}, span.Collections)
	for id, write := range lost {
		assert.True(s.t, covers(record, write), "id %d was written at %v, and the record is %s", id, write, record)
	}
	assert.Empty(s.t, slices.Concat(s.b.record(), s.c.record()))
	return span
}

// TestRefusedConnectionsWithMediumOrdering also follows the record from the volume to the operator, while the API server is
// silent at first, and the sidecar and then the pod are replaced.
func TestRefusedConnectionsWithMediumOrdering(t *testing.T) {
	s := startPartition(t, setup{}, 1)
	s.silentAPI.Store(true)
	s.cutUnderWrites(refused, medium)
	s.awaitFence()
	assert.Less(t, s.window(), loneWindow)
	poll.EventuallyTrue(t, "the record", func() bool { return len(s.a.record()) > 0 })
	s.a.sidecar.Kill()
	s.a.startSidecar()
	s.silentAPI.Store(false)
	assert.Contains(t, s.awaitEvent("PeerFenced"), "acknowledges writes to shard docs/0 alone")
	lost := s.heal()
	assert.NotEmpty(t, lost, "without the API server, the fence waits for half a second")
	assert.Empty(t, s.judge(s.alone).Disagreements, "a replica that is ahead is overwritten")
	until := s.requireRecorded(lost).Until.Format(time.RFC3339)
	fence := s.a.claim().Isolation
	assert.GreaterOrEqual(t, fence.Lifted.Sub(fence.Fenced), 19*time.Second, "the readiness probe fails after 14 seconds")

	s.a.awaitReady()
	s.a.delete()
	s.a.start()
	s.a.awaitReady()
	assert.Contains(t, s.awaitEvent("LoneWrites"), "pod q-2 may have lost acknowledged writes to docs")
	s.awaitStatus("clear-lone-writes --until " + until)
	assert.Contains(t, s.command("clear-lone-writes", "--until", until), "cleared: pod q-2")
	poll.EventuallyTrue(t, "the record to go", func() bool {
		return len(s.a.record()) == 0 && !strings.Contains(s.command("status"), "LoneWrites")
	})
}

func TestACutPortWithTwoWritesInFlight(t *testing.T) {
	s := startPartition(t, twoConnections, 1)
	s.cutWithWritesInFlight(portDropped)
	s.awaitFence()
	assert.Less(t, s.window(), loneWindow)
	s.awaitStatus("acknowledges writes to shard docs/0 alone")
	s.requireRecorded(s.heal())
}

// TestShardKeysUnderStrictMode has a tenant with two replicas, whose refusals do not count.
func TestShardKeysUnderStrictMode(t *testing.T) {
	r := startRelease(t, setup{})
	a := r.pods[2]
	require.NoError(t, a.CreateCollection(t.Context(), "tenants", clusterapi.Object{
		"vectors": clusterapi.Object{"size": 1, "distance": "Dot"}, "sharding_method": "custom", "shard_number": 1,
		"strict_mode_config": clusterapi.Object{"enabled": true, "max_query_limit": 1, "max_timeout": 60, "unindexed_filtering_retrieve": false},
	}))
	keys := map[string]int{`"small"`: 2, `"tiny"`: 2, `7`: 3}
	for key, replicas := range keys {
		require.NoError(t, a.CreateShardKey(t.Context(), "tenants", []byte(key), 1, replicas))
	}
	a.filter(portRefused.towards(r.pods[0], r.pods[1])...)
	poll.EventuallyTrue(t, "the fence", func() bool {
		for key := range keys {
			a.sendOrdered("tenants", key)
		}
		return a.fenced()
	})
	poll.EventuallyTrue(t, "the record", func() bool { return len(a.record()) == 1 })
	assert.Equal(t, []string{"tenants"}, a.record()[0].Collections)
}

// sendOrdered writes to a shard key with the ordering medium, which may fail.
func (p *pod) sendOrdered(collection, key string) {
	body := `{"points": [{"id": 1, "vector": [1]}], "shard_key": ` + key + `}`
	url := p.URL() + "/collections/" + collection + "/points?" + medium
	_, _ = resttest.Send(p.t.Context(), p.release.http, apiKey, http.MethodPut, url, strings.NewReader(body), "Content-Type", "application/json")
}

func TestAnOrdinaryPartitionLeavesNoRecord(t *testing.T) {
	s := startPartition(t, setup{}, 1)
	s.majority = s.write("docs", weak, 10, s.c)
	s.awaitWrites(s.majority)
	s.a.filter(refused.towards(s.b, s.c)...)
	// Each of these writes fails on both other replicas, so the server gives up neither.
	s.alone = s.write("docs", weak, 40, s.a)
	s.awaitFence()
	assert.Empty(t, s.heal())
	assert.Contains(t, s.awaitEvent("FenceLifted"), "it reaches 1 of 3 peers")
	s.requireNoLoneWrites()
}

// TestAStaleSource has a's writes reach c for a second longer than b. b stays Active without them, and a may recover from it.
func TestAStaleSource(t *testing.T) {
	s := startPartition(t, setup{}, 1)
	s.alone = s.write("docs", "wait=false", 100, s.a)
	s.awaitWrites(s.alone)
	s.a.filter(refused.towards(s.b)...)
	s.awaitWrites(s.alone)
	s.a.killServer()
	s.alone.Stop()
	require.NoError(t, s.b.upsert(1))
	poll.EventuallyTrue(t, "tend to see the Dead replica", func() bool {
		state, _ := s.kube().State(t.Context())
		return state[consistency.Key] != ""
	})
	// The server recovers from any source that it reaches.
	s.a.filter(portRefused.towards(s.c)...)
	s.a.startServer()
	s.a.awaitReady()
	s.a.filter()
	s.awaitActive(0)
	require.NotEmpty(t, s.judge(s.alone).Disagreements)
	s.awaitStatus("the replicas of shard docs/0 differ")
}

//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

const padded = "padded the WAL"

// createWithLog makes a collection of three shards whose WAL has Qdrant's own size.
func (r *release) createWithLog(name string, dimensions int) {
	require.NoError(r.t, r.pods[0].CreateCollection(r.t.Context(), name, clusterapi.Object{
		"vectors": clusterapi.Object{"size": dimensions, "distance": "Dot"}, "shard_number": 3, "replication_factor": 3, "write_consistency_factor": 2,
		"wal_config": clusterapi.Object{"wal_capacity_mb": 32}, "optimizers_config": clusterapi.Object{"indexing_threshold": 0},
	}))
	r.collections = append(r.collections, name)
	r.awaitActive(0)
}

func (r *release) upsertSteadily(collection string, dimensions int, rate float64, to ...*pod) *ledger.Ledger {
	return r.startLedger(ledger.Config{Collection: collection, Dim: dimensions, StreamWrites: rate, UpsertsOnly: true}, "", to...)
}

// judgeSettled requires that all replicas equal the ledger, once the servers have worked off the requests whose clients have left.
func (r *release) judgeSettled(l *ledger.Ledger) {
	r.awaitActive(0)
	r.judge(l).RequireNoLostWrites(r.t)
}

// load upserts points beside those of the ledgers, in so many requests.
func (p *pod) load(collection string, dimensions, requests, pointsOfEach int) {
	client, first := p.grpc(), uint64(1)<<62+rand.Uint64N(1<<20)<<32
	var sending errgroup.Group
	sending.SetLimit(4)
	for request := range requests {
		sending.Go(func() error {
			points := make([]*qdrant.PointStruct, pointsOfEach)
			for i := range points {
				vector := make([]float32, dimensions)
				for j := range vector {
					vector[j] = rand.Float32()
				}
				points[i] = &qdrant.PointStruct{Id: qdrant.NewIDNum(first + uint64(request*pointsOfEach+i)), Vectors: qdrant.NewVectorsDense(vector)}
			}
			_, err := client.Upsert(p.t.Context(), &qdrant.UpsertPoints{CollectionName: collection, Points: points, Wait: new(request >= requests-4)})
			return err
		})
	}
	require.NoError(p.t, sending.Wait())
}

func TestAReturnWithALargeBacklogStallsNoWrite(t *testing.T) {
	r := startRelease(t, setup{production: true, disk: true})
	r.createWithLog("docs", 16)
	away, others := r.pods[2], r.pods[:2]
	writer := r.startLedger(ledger.Config{
		Collection: "docs", StreamWrites: 20, Writers: 1, Readers: 1,
		Targets: []string{others[0].ip + ":6334", others[1].ip + ":6334"}, BlockTargets: []string{"http://" + others[0].ip + ":6333"},
	}, "", others...)
	r.awaitWrites(writer)
	away.delete()
	// Nearly the 10,000 operations of a last batch, in each shard.
	others[0].load("docs", 16, 8000, 12)
	others[1].load("docs", 16, 10, 1000)

	began := time.Now()
	away.start()
	away.awaitReady()
	r.awaitWrites(writer)
	report := writer.Stop()
	writes, _ := writer.StreamBetween(began, time.Now())
	// The flushes alone would block the writers for 25 seconds. BenchmarkReturn has the figure for a machine with CPU to spare.
	assert.Less(t, writes.Outage, 5*time.Second, report.ErrorSample())
	assert.Equal(t, 1, strings.Count(away.log("shepherd"), padded))
	assert.False(t, r.copiedWholeShard(), "the backlog was still in the WAL")
	r.judgeSettled(writer)
	r.command("compare")
	assert.Zero(t, r.countPads("docs"))

	r.restoreAs("docs", "restored")
	r.command("compare")
	assert.Equal(t, r.count("docs", nil), r.count("restored", nil))
}

func (r *release) count(collection string, filter clusterapi.Object) int {
	points, err := r.pods[0].Count(r.t.Context(), collection, filter, true)
	require.NoError(r.t, err)
	return points
}

func (r *release) countPads(collection string) int {
	return r.count(collection, clusterapi.Object{"must_not": clusterapi.Object{"is_empty": clusterapi.Object{"key": "shepherd_pad"}}})
}

// nodeScene has the writes from a node's death until its return, and from then until all replicas were Active.
type nodeScene struct {
	death, back ledger.StreamFigures
	ready       time.Duration
}

// letANodeDieAndReturn writes to ten collections, 20 times a second in all. The pod returns at another address.
func (r *release) letANodeDieAndReturn() (s nodeScene) {
	const collections = 10
	lost := r.pods[2]
	r.lead(r.pods[0])
	var writers []*ledger.Ledger
	for i := range collections {
		name := fmt.Sprint("docs-", i)
		r.create(name, 3, 3, 2)
		writers = append(writers, r.write(name, weak, 20/collections, r.pods[:2]...))
	}
	r.awaitWrites(writers...)
	died := time.Now()
	lost.loseNode()
	r.endure(30 * time.Second)
	returned := time.Now()
	lost.start()
	lost.awaitReady()
	s.ready = time.Since(returned)
	r.awaitActive(0)
	r.awaitWrites(writers[0])
	for _, writer := range writers {
		writer.Stop()
	}
	for _, writer := range writers {
		r.judgeSettled(writer)
		death, _ := writer.StreamBetween(died, returned)
		back, _ := writer.StreamBetween(returned, time.Now())
		s.death.Outage += death.Outage / collections
		s.back.Outage += back.Outage / collections
	}
	return s
}

func TestAReturnAtAnotherAddressMeetsNoDeadConnection(t *testing.T) {
	r := startRelease(t, manySmallCollections)
	s := r.letANodeDieAndReturn()
	assert.Zero(t, s.back.Outage)
	const timeoutOfADeadConnection = 62 * time.Second
	assert.Less(t, s.ready, timeoutOfADeadConnection)
	assert.NotContains(t, r.pods[2].log("shepherd"), padded, "a small backlog stalls nothing")
}

func TestNoReplicaStaysDead(t *testing.T) {
	r := startRelease(t, setup{})
	r.create("docs", 3, 3, 2)
	p := r.pods[2]
	writer := r.write("docs", weak, 20, r.pods[:2]...)
	missWrites := func() {
		p.killServer()
		r.awaitDead(p, "docs")
		p.startServer()
	}

	t.Log("the sidecar is killed")
	p.sidecar.Kill()
	missWrites()
	poll.Eventually(t, "the server to know of its Dead replicas", func(ctx context.Context) error {
		if _, err := p.CollectionCluster(ctx, "docs"); err != nil || p.allActive(ctx) == nil {
			return errors.Join(err, errors.New("it does not"))
		}
		return nil
	})
	r.endure(3 * time.Second)
	require.Error(t, r.allActive(t.Context()), "the server recovers nothing by itself")
	p.startSidecar()
	r.awaitActive(0)

	t.Log("the servers have only the alternative key, and the API server is silent")
	p.sidecar.Kill()
	p.put("keys/api-key", "the next one")
	p.put("keys/alt-api-key", apiKey)
	r.silentAPI.Store(true)
	p.startSidecar()
	missWrites()
	r.awaitActive(0)
	r.silentAPI.Store(false)
	r.judgeSettled(writer)
}

func TestEachShardKeyGetsItsOwnPad(t *testing.T) {
	r := startRelease(t, setup{production: true, values: "server: {maxRequestSizeMb: 1}\nstrictMode: {unindexedFilteringUpdate: false}"})
	first, away := r.pods[0], r.pods[2]
	require.NoError(t, first.CreateCollection(t.Context(), "docs", clusterapi.Object{
		"vectors": clusterapi.Object{"size": 2, "distance": "Dot"}, "sharding_method": "custom", "wal_config": clusterapi.Object{"wal_capacity_mb": 32},
	}))
	r.collections = append(r.collections, "docs")
	write := func(key string, times int) {
		for id := range times {
			point := clusterapi.Point{ID: clusterapi.PointID{Num: uint64(id)}, Vector: []byte("[1, 2]")}
			require.NoError(t, first.Rewrite(t.Context(), "docs", []byte(key), point))
		}
	}
	backlogs := map[string]int{`"busy"`: 500, `7`: 500, `"quiet"`: 5}
	for key := range backlogs {
		require.NoError(t, first.CreateShardKey(t.Context(), "docs", []byte(key), 1, 3))
		r.awaitActive(0)
		write(key, 1)
	}
	away.delete()
	for key, backlog := range backlogs {
		write(key, backlog)
	}
	away.start()
	away.awaitReady()
	r.awaitActive(0)
	assert.Equal(t, 2, strings.Count(away.log("shepherd"), padded))
	assert.False(t, r.copiedWholeShard())
	assert.Equal(t, 1005, r.count("docs", nil))
	r.command("compare")
}

// A pad advances the returning peer's clock on the sources, and only that clock shows that its replica is ahead.
func TestAPadHidesNoWriteThatOnlyTheReturningReplicaHas(t *testing.T) {
	r := startRelease(t, setup{production: true, withoutTend: true, values: "fence: {enabled: false}"})
	r.createWithLog("docs", 16)
	away, others := r.pods[2], r.pods[:2]
	r.lead(others[0])
	away.load("docs", 16, 1, 100)
	away.filter(portDropped.towards(others...)...)
	unanswered, cancel := context.WithCancel(t.Context())
	defer cancel()
	const lone = 1
	go func() {
		_ = away.Upsert(unanswered, "docs", clusterapi.Object{"id": lone, "vector": make([]float32, 16)})
	}()
	hasIt := func(p *pod) bool {
		return slices.ContainsFunc([]clusterapi.ShardID{0, 1, 2}, func(shard clusterapi.ShardID) bool {
			points, _ := p.RetrieveReplica(t.Context(), "docs", shard, []clusterapi.PointID{{Num: lone}}, false)
			return len(points) > 0
		})
	}
	poll.EventuallyTrue(t, "the write on one replica", func() bool { return hasIt(away) })
	away.loseNode()
	others[0].load("docs", 16, 600, 20)

	away.start()
	r.awaitActive(0)
	assert.Equal(t, hasIt(others[0]), hasIt(away))
	r.command("compare")
	assert.Equal(t, 1, strings.Count(away.log("shepherd"), padded), "for the other shards")
}

package proxy

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

var (
	followPoints = flag.Int("follow-points", 100_000, "points of BenchmarkFollow")
	followFor    = flag.Duration("follow-for", 2*time.Minute, "how long BenchmarkFollow measures 20 changes a second")
)

const followDimensions, payloadBytes = 384, 300

// application writes to the primary, and finds out how long each new point takes to reach the standby.
type application struct {
	b       *testing.B
	primary *primaryRegion
	data    wordvectors.Data
	// added and deleted count points, and changed their bytes.
	added, deleted, changed atomic.Int64

	mu sync.Mutex
	// pending are the acknowledged new points that the standby lacks, the oldest first.
	pending []acknowledged
}

type acknowledged struct {
	id clusterapi.PointID
	at time.Time
}

func (a *application) upsert(ids ...int) {
	var points []clusterapi.Object
	for _, id := range ids {
		text := make([]byte, payloadBytes-20)
		for i := range text {
			text[i] = "etaoin shrdlu"[rand.IntN(13)]
		}
		vector := a.data.Base.Vectors[rand.IntN(a.data.Base.Len())]
		points = append(points, clusterapi.Object{"id": id, "vector": vector, "payload": clusterapi.Object{"text": string(text), "tenant": id % 20}})
	}
	assert.NoError(a.b, a.primary.peers[0].Upsert(a.b.Context(), "docs", points...))
	a.changed.Add(int64(len(ids) * (8 + 4*followDimensions + payloadBytes)))
}

// old returns ids from the half that is never deleted.
func old(n int) (ids []int) {
	for range n {
		ids = append(ids, *followPoints/2+rand.IntN(*followPoints/2))
	}
	return ids
}

// insert writes some points, and two new ones.
func (a *application) insert(others ...int) {
	id := *followPoints + int(a.added.Add(2))
	a.upsert(append(others, id-1, id)...)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pending = append(a.pending, acknowledged{clusterapi.NumID(uint64(id)), time.Now()})
}

// change changes two points. Of five requests, two insert, one overwrites, one sets a field, and one deletes.
func (a *application) change(turn int) {
	switch ctx := a.b.Context(); turn % 5 {
	case 0:
		a.upsert(old(2)...)
	case 1:
		ids := old(2)
		update := fmt.Sprintf(`{"filter": {"must": [{"has_id": [%d, %d]}]}, "payload": {"revision": %d}}`, ids[0], ids[1], turn)
		answer, err := resttest.Send(ctx, a.primary.http, profile.APIKey, http.MethodPost, a.primary.peers[0].URL()+"/collections/docs/points/payload",
			strings.NewReader(update), "Content-Type", "application/json")
		assert.NoError(a.b, err)
		assert.Equal(a.b, http.StatusOK, answer.StatusCode, answer.Text)
		a.changed.Add(2 * 28)
	case 2:
		id := uint64(a.deleted.Add(2))
		assert.NoError(a.b, a.primary.peers[0].DeletePoints(ctx, "docs", nil, []clusterapi.PointID{{Num: id - 1}, {Num: id}}))
		a.changed.Add(2 * 8)
	default:
		a.insert()
	}
}

// lag returns the age of the oldest new point that a peer of the standby lacks.
func (a *application) lag(standby *clusterapi.Client) time.Duration {
	a.mu.Lock()
	asked := slices.Clone(a.pending)
	a.mu.Unlock()
	var ids []clusterapi.PointID
	for _, point := range asked {
		ids = append(ids, point.id)
	}
	now, present := time.Now(), map[clusterapi.PointID]bool{}
	for shard := range clusterapi.ShardID(3) {
		points, _ := standby.RetrieveReplica(a.b.Context(), "docs", shard, append(ids, clusterapi.PointID{}), false) // it fails during a snapshot
		for _, point := range points {
			present[point.ID] = true
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pending = slices.DeleteFunc(a.pending, func(point acknowledged) bool { return present[point.id] })
	if len(a.pending) == 0 {
		return 0
	}
	return max(0, now.Sub(a.pending[0].at))
}

// window is what a load has cost.
type window struct {
	medianLag, mostLag, bytesPerByte, primaryCPU, standbyCPU, p95, changesPerSecond float64
}

func cpuOf(b *testing.B, pids []int) (seconds float64) {
	b.Helper()
	for _, pid := range pids {
		process, err := procfs.NewProc(pid)
		require.NoError(b, err)
		used, err := process.Stat()
		require.NoError(b, err)
		seconds += used.CPUTime()
	}
	return seconds
}

func (r region) pids() (pids []int) {
	for _, server := range r.Servers {
		pids = append(pids, server.PID())
	}
	return pids
}

func (p *primaryRegion) allPIDs() []int {
	pids := slices.Concat(p.pids(), p.sidecars)
	for _, worker := range p.proxy.Workers() {
		pids = append(pids, worker.PID)
	}
	return pids
}

// measure sends ten writes and ten searches a second. to has no servers without a follower.
func (a *application) measure(to region, d time.Duration, write func(turn int)) window {
	p := a.primary
	pids := p.allPIDs()
	var standbyPIDs []int
	if to.Cluster != nil {
		standbyPIDs = to.pids()
	}
	began, bytes, changed, cpu, standbyCPU := time.Now(), p.bytes.Load(), a.changed.Load(), cpuOf(a.b, pids), cpuOf(a.b, standbyPIDs)
	var running sync.WaitGroup
	var turns atomic.Int64
	every := func(interval time.Duration, do func()) {
		running.Go(func() {
			for tick := time.Tick(interval); time.Since(began) < d; <-tick {
				do()
			}
		})
	}
	// Several writers keep the rate although a request takes longer than its turn.
	for writer := range 5 {
		<-time.After(time.Duration(min(writer, 1)) * 100 * time.Millisecond)
		every(500*time.Millisecond, func() { write(int(turns.Add(1))) })
	}
	var latencies, lags []float64
	every(100*time.Millisecond, func() {
		sent := time.Now()
		_, err := p.peers[1].Query(a.b.Context(), "docs", clusterapi.Object{"query": a.data.Queries.Vectors[rand.IntN(a.data.Queries.Len())]})
		assert.NoError(a.b, err)
		latencies = append(latencies, stat.Milliseconds(time.Since(sent)))
	})
	if to.Cluster != nil {
		every(250*time.Millisecond, func() { lags = append(lags, a.lag(to.peers[0]).Seconds()) })
	}
	running.Wait()
	took := time.Since(began).Seconds()
	w := window{
		bytesPerByte: float64(p.bytes.Load()-bytes) / float64(a.changed.Load()-changed), changesPerSecond: float64(turns.Load()) / took,
		primaryCPU: 100 * (cpuOf(a.b, pids) - cpu) / took, standbyCPU: 100 * (cpuOf(a.b, standbyPIDs) - standbyCPU) / took,
	}
	slices.Sort(latencies)
	w.p95 = stat.Percentile(latencies, 95)
	for to.Cluster != nil && len(a.pending) > 0 {
		<-time.After(250 * time.Millisecond)
		w.mostLag = max(w.mostLag, a.lag(to.peers[0]).Seconds())
	}
	slices.Sort(lags)
	if len(lags) > 0 {
		w.medianLag, w.mostLag = stat.Percentile(lags, 50), max(w.mostLag, lags[len(lags)-1])
	}
	a.pending = nil
	return w
}

func (r region) awaitIdle(b *testing.B) {
	b.Helper()
	atLength(b, "the optimizers", func(ctx context.Context) error {
		count, err := r.peers[0].CountOptimizations(ctx, "docs")
		if count.Running > 0 {
			return errors.New("they work")
		}
		return err
	})
}

// load creates the collection, and waits for its graphs.
func (p *primaryRegion) load(b *testing.B) *application {
	b.Helper()
	ctx := b.Context()
	a := &application{b: b, primary: p, data: wordvectors.Clustered(*followPoints, followDimensions)}
	require.NoError(b, p.peers[0].CreateCollection(ctx, "docs", clusterapi.Object{
		"vectors":            clusterapi.Object{"size": followDimensions, "distance": "Cosine"},
		"replication_factor": len(p.Servers), "write_consistency_factor": len(p.Servers)/2 + 1,
	}))
	require.NoError(b, p.AwaitActive(ctx, "docs", len(p.Servers)))
	ids := make([]int, *followPoints)
	for id := range ids {
		ids[id] = id
	}
	for batch := range slices.Chunk(ids, 1000) {
		a.upsert(batch...)
	}
	p.awaitIdle(b)
	built, err := p.peers[0].Collection(ctx, "docs")
	require.NoError(b, err)
	require.Greater(b, built.IndexedVectors, *followPoints*3/4)
	return a
}

// BenchmarkFollow runs the follower with its defaults, beside a steady writer and then a burst.
func BenchmarkFollow(b *testing.B) {
	p, shepherd := startPrimary(b, "", 3), buildShepherd(b, "")
	a := p.load(b)
	report := func(name string, points int, w window) {
		fmt.Printf("%s, %.0f changes a second: lag %.1f s, at most %.1f; %.1f bytes for each changed one; CPU of the primary %.1f %%, of the standby %.1f %%; p95 %.1f ms\n",
			name, float64(points)*w.changesPerSecond, w.medianLag, w.mostLag, w.bytesPerByte, w.primaryCPU, w.standbyCPU, w.p95)
	}
	report("no follower", 2, a.measure(region{}, *followFor/2, a.change))
	p.awaitIdle(b)
	to := p.startRegion(b, 3)
	f := p.follow(b, shepherd, to)
	f.awaitCopy()
	to.awaitIdle(b)
	steady := a.measure(to, *followFor, a.change)
	report("follower", 2, steady)
	burst := a.measure(to, 20*time.Second, func(int) { a.insert(old(98)...) })
	report("follower", 100, burst)
	f.awaitCopy()
	p.requireEqual(b, to, 3)
	b.ReportMetric(steady.mostLag, "lag-s")
	b.ReportMetric(burst.mostLag, "burst-lag-s")
	b.ReportMetric(steady.bytesPerByte, "bytes/byte")
}

// BenchmarkCostOfFollowing measures the primary's CPU at 20 changes and ten searches a second, five times without a
// follower and with one. The target for the median of their ratios is 1.1.
func BenchmarkCostOfFollowing(b *testing.B) {
	p, shepherd := startPrimary(b, "", 3), buildShepherd(b, "")
	a, to := p.load(b), p.startRegion(b, 3)
	var ratios []float64
	for range 5 {
		alone := a.measure(region{}, *followFor/4, a.change)
		f := p.follow(b, shepherd, to)
		f.awaitCopy()
		to.awaitIdle(b)
		followed := a.measure(to, *followFor/4, a.change)
		f.end()
		fmt.Printf("CPU of the primary: %.1f %% alone, %.1f %% with the follower\n", alone.primaryCPU, followed.primaryCPU)
		ratios = append(ratios, followed.primaryCPU/alone.primaryCPU)
	}
	slices.Sort(ratios)
	b.ReportMetric(stat.Percentile(ratios, 50), "cpu-ratio")
}

// BenchmarkComparison restarts the primary's only server, after which the follower compares all points with it.
func BenchmarkComparison(b *testing.B) {
	p, ctx := startPrimary(b, "", 1), b.Context()
	p.load(b)
	f := p.follow(b, buildShepherd(b, ""), p.startRegion(b, 1))
	f.awaitCopy()
	require.NoError(b, errors.Join(p.Servers[0].Stop(), p.Servers[0].Start(ctx), p.AwaitReady(ctx)))
	began, bytes, cpu := time.Now(), p.bytes.Load(), cpuOf(b, p.allPIDs())
	f.awaitCopy()
	atLength(b, "the comparison", func(ctx context.Context) error {
		status, err := standby.Request{Command: "status"}.Send(ctx, f.control, io.Discard)
		if err == nil && strings.Contains(status.Text(), "may lack a repair") {
			return errors.New(status.Text())
		}
		return err
	})
	b.ReportMetric(time.Since(began).Seconds(), "s")
	b.ReportMetric(cpuOf(b, p.allPIDs())-cpu, "primary-cpu-s")
	b.ReportMetric(float64(p.bytes.Load()-bytes)/float64(*followPoints), "bytes/point")
}

// BenchmarkIdleStandby follows 100 collections of three shards on one server, to which nobody writes.
func BenchmarkIdleStandby(b *testing.B) {
	p, ctx, shepherd := startPrimary(b, "", 1), b.Context(), buildShepherd(b, "")
	for i := range 100 {
		name := fmt.Sprint("c", i)
		require.NoError(b, p.peers[0].CreateCollection(ctx, name, clusterapi.Object{
			"vectors": clusterapi.Object{"size": 1, "distance": "Dot"}, "shard_number": 3, "replication_factor": 1, "write_consistency_factor": 1,
		}))
		require.NoError(b, p.peers[0].Upsert(ctx, name, clusterapi.Object{"id": 1, "vector": []int{1}}))
	}
	const d = time.Minute
	cost := func(pids []int) (bytesPerSecond, cpu float64) {
		bytes, seconds := p.bytes.Load(), cpuOf(b, pids)
		<-time.After(d)
		return float64(p.bytes.Load()-bytes) / d.Seconds(), 100 * (cpuOf(b, pids) - seconds) / d.Seconds()
	}
	_, alone := cost(p.allPIDs())
	began := time.Now()
	f := p.follow(b, shepherd, p.startRegion(b, 1))
	f.awaitCopy()
	b.ReportMetric(time.Since(began).Seconds(), "first-copy-s")
	own := cpuOf(b, []int{f.Process.Process.Pid})
	bytes, followed := cost(p.allPIDs())
	b.ReportMetric(bytes, "bytes/s")
	b.ReportMetric(alone, "primary-alone-%")
	b.ReportMetric(followed, "primary-%")
	b.ReportMetric(100*(cpuOf(b, []int{f.Process.Process.Pid})-own)/d.Seconds(), "follower-%")
}

//go:build linux

package faults

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cpulimit"
)

const (
	// coresOfServer leaves most of two cores to the clients and the proxies.
	coresOfServer = 0.25
	burstLength   = 30 * time.Second
	// settling is the beginning of a burst, which does not count.
	settling  = 10 * time.Second
	lightRate = 8
)

// overload is a burst of three times what the servers can take, beside a light stream of each kind.
type overload struct {
	setup
	calls
}

// overloaded is what came of it. The shares are those of the settled burst.
type overloaded struct {
	capacity, goodput float64
	// otherKind and otherKey are the shares of the light streams that were answered.
	otherKind, otherKey float64
	failsAfter          time.Duration
	// busy is the share of their CPU limit that the servers used, which the autoscaler sees if they are ready.
	busy                           float64
	unready, dead, fences, changed int
}

// serverPID returns that of Qdrant, which may be the child of a script.
func (p *pod) serverPID() int {
	all, err := procfs.AllProcs()
	require.NoError(p.t, err)
	i := slices.IndexFunc(all, func(process procfs.Proc) bool {
		stat, _ := process.Stat()
		return stat.PGRP == p.server.Process.Pid && stat.Comm == "qdrant"
	})
	require.GreaterOrEqual(p.t, i, 0, "the server of %s has ended", p.name)
	return all[i].PID
}

// limitCPU gives each server some cores, until the limit is lifted.
func (r *release) limitCPU(cores float64) (lift func()) {
	var ends []func()
	for _, p := range r.pods {
		ends = append(ends, cpulimit.Start(r.t, p.serverPID(), cores))
	}
	return func() {
		for _, end := range ends {
			end()
		}
	}
}

func (r *release) createWithoutGraphs(name string) {
	require.NoError(r.t, r.pods[0].CreateCollection(r.t.Context(), name, clusterapi.Object{
		"vectors": clusterapi.Object{"size": loadDimensions, "distance": "Cosine"}, "optimizers_config": clusterapi.Object{"indexing_threshold": 0},
		"shard_number": 3, "replication_factor": 3, "write_consistency_factor": 2, "wal_config": clusterapi.Object{"wal_capacity_mb": 32},
	}))
	r.collections = append(r.collections, name)
	r.awaitActive(0)
}

// createForLoad makes the collections of a caller. They have no graphs, so a search costs what one in a large collection does.
func (r *release) createForLoad() {
	r.createWithoutGraphs("written")
	r.createWithoutGraphs("searched")
	r.pods[0].load("searched", loadDimensions, 18, 500)
}

func (o overload) run(t testing.TB) (result overloaded) {
	o.values += "\nconfig: {service: {jwt_rbac: true}}"
	r := startRelease(t, o.setup)
	r.createForLoad()
	hosts, _ := r.entrances()
	otherKey := apiKey
	if !o.plain {
		var err error
		otherKey, err = jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{"access": "m"}).SignedString([]byte(apiKey))
		require.NoError(t, err)
	}
	lift := r.limitCPU(coresOfServer)
	var pids []int
	for _, p := range r.pods {
		pids = append(pids, p.serverPID())
	}
	cpu := func() (sum float64) {
		for _, pid := range pids {
			sum += cpulimit.Seconds(t, pid)
		}
		return sum
	}
	o.key, o.patience, o.batch = apiKey, 5*time.Second, max(1, o.batch)
	burst := r.newCaller(o.calls, hosts)
	ofOtherKind := r.newCaller(calls{grpc: o.grpc, search: !o.search, batch: 1, key: apiKey, patience: o.patience}, hosts)
	ofOtherKey := r.newCaller(calls{grpc: o.grpc, search: o.search, batch: 1, key: otherKey, patience: o.patience}, hosts)
	stops := []func(){ofOtherKind.atRandom(lightRate), ofOtherKey.atRandom(lightRate), r.watchHealth(&result)}
	result.capacity = burst.capacity()

	began, before := time.Now(), cpu()
	stopBurst := burst.atRandom(3 * result.capacity)
	r.endure(burstLength)
	settled, ended := began.Add(settling), time.Now()
	result.busy = (cpu() - before) / (float64(len(pids)) * coresOfServer * ended.Sub(began).Seconds())
	stopBurst()
	r.endure(time.Until(ended.Add(settling)))
	for _, stop := range stops {
		stop()
	}
	lift()

	result.goodput = burst.answersASecond(settled, ended) / result.capacity
	result.otherKind, result.otherKey = ofOtherKind.share(settled, ended), ofOtherKey.share(settled, ended)
	result.failsAfter = max(ofOtherKind.failsAfter(ended), ofOtherKey.failsAfter(ended))
	for _, p := range r.pods {
		result.fences += p.fences()
		assert.True(t, p.server.Running(), p.name)
	}
	result.changed = r.wrongPoints(burst, ofOtherKind, ofOtherKey)
	t.Logf("%+v", result)
	t.Logf("the burst: %s; the other kind: %s; the other key: %s", burst.describe(settled, ended), ofOtherKind.describe(settled, ended), ofOtherKey.describe(settled, ended))
	return result
}

// watchHealth counts the failed probes of the kubelet, and the replicas that are seen Dead.
func (r *release) watchHealth(result *overloaded) (stop func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for turn := 0; wait.Sleep(ctx, time.Second) == nil; turn++ {
			p := r.pods[turn%len(r.pods)]
			if !r.plain {
				answer, err := p.askSidecar(ctx, 6337, "/ready")
				if err == nil && answer.StatusCode != http.StatusOK {
					r.t.Logf("%s is not ready: %s", p.name, answer.Text)
					result.unready++
				}
			}
			listed, _ := p.CollectionCluster(ctx, "written") // an overloaded server may not answer
			for _, replica := range listed.Replicas {
				if replica.State != clusterapi.Active {
					result.dead++
				}
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// requireNoHarm fails if a server was fenced or a replica given up, or if the points are not those that were acknowledged.
func (r *release) requireNoHarm(callers ...*caller) {
	assert.Zero(r.t, r.wrongPoints(callers...), "wrong points")
	for _, p := range r.pods {
		assert.Zero(r.t, p.fences(), "fences of %s", p.name)
	}
	r.requireNoDeadReplica()
}

// wrongPoints counts, on each pod, the acknowledged writes that it lacks and the refused ones that it has.
func (r *release) wrongPoints(callers ...*caller) (wrong int) {
	r.awaitActive(0)
	acknowledged, refused, sent := sets.New[uint64](), sets.New[uint64](), sets.New[uint64]()
	for _, c := range callers {
		for _, made := range c.those(func(call) bool { return !c.search }) {
			switch {
			case made.answered:
				acknowledged.Insert(made.firstID)
			case made.refused:
				refused.Insert(made.firstID)
			default:
				sent.Insert(made.firstID)
			}
		}
	}
	for _, p := range r.pods {
		wrong += len(acknowledged) - p.countWritten(acknowledged) + p.countWritten(refused.Difference(acknowledged.Union(sent)))
	}
	return wrong
}

// countWritten returns how many of some points a pod has, once it has applied the writes that did not wait.
func (p *pod) countWritten(ids sets.Set[uint64]) (points int) {
	poll.Eventually(p.t, "a count on "+p.name, func(ctx context.Context) (err error) {
		none := strings.NewReader(`{"filter": {"must": [{"has_id": []}]}}`)
		_, err = resttest.Send(ctx, p.release.http, apiKey, http.MethodPost, p.URL()+"/collections/written/points/delete?wait=true", none, "Content-Type", "application/json")
		if err == nil {
			points, err = p.Count(ctx, "written", clusterapi.Object{"must": []clusterapi.Object{{"has_id": sets.List(ids)}}}, true)
		}
		return err
	})
	return points
}

// TestAnOverloadInBatchesIsAnswered asserts no time: without the queue, nothing is answered for as long as the overload lasts.
func TestAnOverloadInBatchesIsAnswered(t *testing.T) {
	r := startRelease(t, setup{essential: true, busy: true})
	r.createWithoutGraphs("written")
	c := r.newCaller(calls{grpc: true, batch: 100, key: apiKey, patience: 5 * time.Second}, hostsOf(r.startProxies()))
	lift := r.limitCPU(coresOfServer)
	capacity := c.capacity()
	require.Positive(t, capacity)
	began, stop := time.Now(), c.atRandom(3*capacity)
	poll.EventuallyTrue(t, "half the capacity, beside refusals", func() bool {
		return c.refusals() > 0 && time.Since(began) > 15*time.Second && c.answersASecond(time.Now().Add(-5*time.Second), time.Now()) > capacity/2
	})
	stop()
	lift()
	r.requireNoHarm(c)
}

// TestAnOverloadedClusterKeepsAnswering has margins for a busy machine. BenchmarkOverload has the targets.
func TestAnOverloadedClusterKeepsAnswering(t *testing.T) {
	var with, plain overloaded
	t.Run("plain Qdrant", func(t *testing.T) { plain = overload{plain: true, grpc: true}.run(t) })
	t.Run("the default installation", func(t *testing.T) { with = overload{grpc: true}.run(t) })
	if with.capacity == 0 || plain.capacity == 0 {
		t.Skip("SKIP: one of the two has not run")
	}
	assert.Less(t, plain.goodput, with.goodput/2)
	assert.Less(t, plain.otherKey, with.otherKey)
	assert.Zero(t, with.unready+with.dead+with.fences+with.changed)
}

// BenchmarkOverload compares the default installation with Qdrant's own settings, which has no proxy. The targets are a goodput of
// 0.8, three quarters for the other key, and no harm.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Overload -benchtime 1x -timeout 2h ./tests/faults
func BenchmarkOverload(b *testing.B) {
	for _, o := range []overload{
		{batch: 1}, {batch: 100}, {search: true, batch: 1}, {search: true, batch: 30}, {batch: 1, disk: true, flush: 30 * time.Millisecond},
	} {
		for _, o.grpc = range []bool{false, true} {
			name := o.String()
			if o.disk {
				name += "-slow-disk"
			}
			o.plain = false
			b.Run(name+"/default", func(b *testing.B) { o.run(b).report(b) })
			o.plain = true
			b.Run(name+"/plain", func(b *testing.B) { o.run(b).report(b) })
		}
	}
}

func (c calls) String() string {
	protocol, kind := map[bool]string{false: "rest", true: "grpc"}[c.grpc], map[bool]string{false: "write", true: "search"}[c.search]
	return fmt.Sprintf("%s-%s-%d", protocol, kind, c.batch)
}

func (o overloaded) report(b *testing.B) {
	for unit, value := range map[string]float64{
		"capacity/s": o.capacity, "goodput": o.goodput, "other-kind": o.otherKind, "other-key": o.otherKey, "s-fails-after": o.failsAfter.Seconds(),
		"busy": o.busy, "harm": float64(o.unready + o.dead + o.fences + o.changed), "ns/op": 0,
	} {
		b.ReportMetric(value, unit)
	}
}

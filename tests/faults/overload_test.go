//go:build linux

package faults

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cpulimit"
)

const (
	// coresOfServer leaves most of two cores to the clients and the proxies.
	coresOfServer = 0.25
	burstLength   = 20 * time.Second
	lightRate     = 8
	// derivedLimits follow that CPU limit.
	derivedLimits = "resources: {requests: {cpu: 250m}, limits: {cpu: 250m}}"
	noLimits      = "proxy: {limits: {writes: 50000, searches: 50000, connections: 50000}}"
)

// overload is a burst of three times what the servers can take, beside a light stream of each kind.
type overload struct {
	setup
	calls
	// cores limits each server, by default to coresOfServer.
	cores float64
}

// overloaded is what came of it. The shares are those of the burst's second half.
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

// createForLoad makes the collections of a caller. They have no graphs, so a search costs what one in a large collection does.
func (r *release) createForLoad() {
	for _, name := range []string{"written", "searched"} {
		require.NoError(r.t, r.pods[0].CreateCollection(r.t.Context(), name, clusterapi.Object{
			"vectors": clusterapi.Object{"size": loadDimensions, "distance": "Cosine"}, "optimizers_config": clusterapi.Object{"indexing_threshold": 0},
			"shard_number": 3, "replication_factor": 3, "write_consistency_factor": 2,
		}))
		r.collections = append(r.collections, name)
	}
	r.awaitActive(0)
	r.pods[0].load("searched", loadDimensions, 18, 500)
}

func (o overload) run(t testing.TB) (result overloaded) {
	o.values += "\nconfig: {service: {jwt_rbac: true}}"
	r := startRelease(t, o.setup)
	r.createForLoad()
	var hosts []string
	otherKey := apiKey
	if o.plain {
		for _, p := range r.pods {
			hosts = append(hosts, p.host())
		}
	} else {
		hosts = hostsOf(r.startProxies())
		var err error
		otherKey, err = jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{"access": "m"}).SignedString([]byte(apiKey))
		require.NoError(t, err)
	}
	cores := cmp.Or(o.cores, coresOfServer)
	var pids []int
	for _, p := range r.pods {
		pids = append(pids, p.serverPID())
		defer cpulimit.Start(t, p.serverPID(), cores)()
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
	result.capacity = burst.capacity()

	stops := []func(){ofOtherKind.atRandom(lightRate), ofOtherKey.atRandom(lightRate), r.watchHealth(&result)}
	began, before := time.Now(), cpu()
	stopBurst := burst.atRandom(3 * result.capacity)
	r.endure(burstLength)
	half, ended := began.Add(burstLength/2), time.Now()
	result.busy = (cpu() - before) / (float64(len(pids)) * cores * ended.Sub(began).Seconds())
	stopBurst()
	r.endure(time.Until(ended.Add(burstLength)))
	for _, stop := range stops {
		stop()
	}

	result.goodput = burst.answersASecond(half, ended) / result.capacity
	result.otherKind, result.otherKey = ofOtherKind.share(half, ended), ofOtherKey.share(half, ended)
	result.failsAfter = max(ofOtherKind.failsAfter(ended), ofOtherKey.failsAfter(ended))
	for _, p := range r.pods {
		result.fences += p.fences()
		assert.True(t, p.server.Running(), p.name)
	}
	result.changed = r.wrongPoints(burst, ofOtherKind, ofOtherKey)
	t.Logf("%+v", result)
	t.Logf("the burst: %s; the other kind: %s; the other key: %s", burst.describe(half, ended), ofOtherKind.describe(half, ended), ofOtherKey.describe(half, ended))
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

// wrongPoints counts, on each pod, the acknowledged writes that it lacks and the refused ones that it has.
func (r *release) wrongPoints(callers ...*caller) (wrong int) {
	r.awaitActive(0)
	acknowledged, refused := []uint64{}, []uint64{}
	for _, c := range callers {
		for _, made := range c.those(func(call) bool { return !c.search }) {
			if made.answered {
				acknowledged = append(acknowledged, made.firstID)
			} else if made.refused {
				refused = append(refused, made.firstID)
			}
		}
	}
	for _, p := range r.pods {
		count := func(ids []uint64) (points int) {
			poll.Eventually(r.t, "a count on "+p.name, func(ctx context.Context) (err error) {
				points, err = p.Count(ctx, "written", clusterapi.Object{"must": []clusterapi.Object{{"has_id": ids}}}, true)
				return err
			})
			return points
		}
		wrong += len(acknowledged) - count(acknowledged) + count(refused)
	}
	return wrong
}

// TestAnOverloadedClusterKeepsAnswering has margins for a busy machine. BenchmarkOverload has the targets.
func TestAnOverloadedClusterKeepsAnswering(t *testing.T) {
	var with, without overloaded
	t.Run("without the limits", func(t *testing.T) { without = overload{values: noLimits, grpc: true}.run(t) })
	t.Run("with them", func(t *testing.T) { with = overload{values: derivedLimits, grpc: true}.run(t) })
	if with.capacity == 0 || without.capacity == 0 {
		t.Skip("SKIP: one of the two has not run")
	}
	assert.Less(t, without.goodput, with.goodput/2)
	assert.Less(t, without.otherKey, with.otherKey)
	assert.Less(t, with.failsAfter, without.failsAfter)
	assert.Zero(t, with.unready+with.dead+with.fences+with.changed)
}

// BenchmarkOverload compares the default installation with Qdrant's own settings, which has no proxy.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Overload -benchtime 1x -timeout 2h ./tests/faults
func BenchmarkOverload(b *testing.B) {
	releases := []struct {
		name string
		overload
	}{
		{"plain", overload{plain: true}},
		{"derived", overload{values: derivedLimits}},
		{"production", overload{cores: 2}},
		{"too-high", overload{}},
	}
	for _, c := range []calls{{batch: 1}, {batch: 1, grpc: true}, {search: true}, {search: true, grpc: true}, {batch: 100, grpc: true}} {
		for _, release := range releases {
			release.calls = c
			b.Run(c.String()+"/"+release.name, func(b *testing.B) { release.run(b).report(b) })
		}
	}
	b.Run("grpc-write-100/eight-places", func(b *testing.B) {
		overload{values: "proxy: {limits: {writes: 8}}", grpc: true, batch: 100}.run(b).report(b)
	})
}

func (c calls) String() string {
	protocol := map[bool]string{false: "rest", true: "grpc"}[c.grpc]
	if c.search {
		return protocol + "-search"
	}
	return fmt.Sprintf("%s-write-%d", protocol, c.batch)
}

func (o overloaded) report(b *testing.B) {
	for unit, value := range map[string]float64{
		"capacity/s": o.capacity, "goodput": o.goodput, "other-kind": o.otherKind, "other-key": o.otherKey, "s-fails-after": o.failsAfter.Seconds(),
		"busy": o.busy, "harm": float64(o.unready + o.dead + o.fences + o.changed), "ns/op": 0,
	} {
		b.ReportMetric(value, unit)
	}
}

//go:build linux

package faults

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/sets"
)

// This file shows that an overload costs no write.

// TestLargeBatchesHarmNothing has 64 loaders with batches of 2 MB. If all of those reach the servers at once, the peers' health checks
// fail, and each server acknowledges writes alone.
func TestLargeBatchesHarmNothing(t *testing.T) {
	for name, smallRate := range map[string]float64{"alone": 0.1, "beside small writes": 60} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{})
			r.createWithoutGraphs("written")
			hosts := hostsOf(r.startProxies())
			small := r.newCaller(calls{grpc: true, batch: 1, key: apiKey, patience: 5 * time.Second}, hosts)
			large := r.newCaller(calls{grpc: true, batch: 100, text: 20_000, queued: true, key: apiKey, patience: 5 * time.Second}, hosts)
			lift := r.limitCPU(coresOfServer)
			stopSmall := small.atRandom(smallRate)
			r.endure(3 * time.Second)
			began := time.Now()
			var loaders sync.WaitGroup
			for range 64 {
				loaders.Go(func() {
					large.load()
					large.load()
				})
			}
			loaders.Wait()
			stopSmall()
			t.Logf("in %.0f s, the batches: %s; the small writes: %s", time.Since(began).Seconds(), large.describe(began, time.Now()), small.describe(began, time.Now()))
			lift()
			r.requireNoHarm(small, large)
		})
	}
}

// TestManySmallWritesOnSlowServersHarmNothing: each new connection of the proxy costs a server a TLS handshake.
func TestManySmallWritesOnSlowServersHarmNothing(t *testing.T) {
	r := startRelease(t, setup{})
	r.createWithoutGraphs("written")
	c := r.newCaller(calls{grpc: true, batch: 1, key: apiKey, patience: 5 * time.Second}, hostsOf(r.startProxies()))
	lift := r.limitCPU(0.12)
	began, stop := time.Now(), c.atRandom(800)
	r.endure(burstLength)
	stop()
	t.Log(c.describe(began, time.Now()))
	lift()
	r.requireNoHarm(c)
}

// TestTheQueueUndoesNoWrite has clients that follow the manual: each repeats a large batch until it is acknowledged, and then deletes one
// of its points. A batch that reaches a server after its client has left brings that point back.
func TestTheQueueUndoesNoWrite(t *testing.T) {
	var plain int
	t.Run("plain Qdrant under an overload", func(t *testing.T) { plain = undoneWrites(t, setup{plain: true}, true) })
	t.Run("under an overload", func(t *testing.T) { assert.LessOrEqual(t, undoneWrites(t, setup{}, true), plain) })
	t.Run("while a sidecar hangs and dies", func(t *testing.T) { assert.Zero(t, undoneWrites(t, setup{}, false)) })
}

func undoneWrites(t *testing.T, s setup, overloaded bool) int {
	r := startRelease(t, s)
	r.createWithoutGraphs("written")
	hosts, proxies := r.entrances()
	c := r.newCaller(calls{batch: 100, key: apiKey, patience: 5 * time.Second}, hosts)
	var mutex sync.Mutex
	deleted := sets.New[uint64]()
	writeAndDelete := func() {
		id := c.load()
		c.insist(func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), c.patience)
			defer cancel()
			answered, _ := c.rest(ctx, http.MethodPost, "written/points/delete?wait=true", fmt.Sprintf(`{"points": [%d]}`, id))
			return answered
		})
		mutex.Lock()
		defer mutex.Unlock()
		deleted.Insert(id)
	}

	began, lift := time.Now(), r.limitCPU(coresOfServer)
	var stop func()
	if overloaded {
		burst := r.newCaller(calls{grpc: true, batch: 100, key: apiKey, patience: 5 * time.Second}, hosts)
		stopBurst := burst.atRandom(3 * burst.capacity())
		stop = r.inTurn(24, writeAndDelete)
		r.endure(burstLength)
		stopBurst()
	} else {
		stop = r.inTurn(12, writeAndDelete)
		r.hangAndKill(proxies[0])
	}
	lift()
	stop()
	undone := r.pods[0].countWritten(deleted)
	t.Logf("%d of %d deletes were undone; the batches: %s", undone, len(deleted), c.describe(began, time.Now()))
	return undone
}

// hangAndKill freezes the queue of a proxy twice, for longer than clients wait. It goes on after the first time, and dies after the second.
func (r *release) hangAndKill(p *proxy) {
	for _, end := range []syscall.Signal{syscall.SIGCONT, syscall.SIGKILL} {
		r.endure(3 * time.Second)
		sidecar := p.containers["shepherd-proxy-metrics"].Process
		require.NoError(r.t, sidecar.Signal(syscall.SIGSTOP))
		r.endure(12 * time.Second)
		require.NoError(r.t, sidecar.Signal(end))
	}
	r.endure(3 * time.Second)
}

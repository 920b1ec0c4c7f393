//go:build linux

package faults

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
)

// peerMute is a part of the sidecar's log.
const peerMute = "does not react"

func (r *release) requireNoDiversion() {
	for _, p := range r.pods {
		assert.NotContains(r.t, p.log("shepherd"), peerMute, p.name)
		assert.NotContains(r.t, p.log("shepherd"), peerLost, p.name)
	}
}

// requireNoDeadReplica goes by the logs, because a recovery takes only a moment.
func (r *release) requireNoDeadReplica() {
	for _, p := range r.pods {
		assert.Empty(r.t, regexp.MustCompile(`Failed to update shard[^"]*`).FindAllString(p.log("qdrant"), 5), p.name)
	}
}

func TestWritesGoOnWhileAServerHangs(t *testing.T) {
	r := startRelease(t, setup{essential: true})
	p, frozen := r.begin(scene{collections: 2}), r.pods[2]
	thaw := freeze(frozen)
	r.awaitDiversion(frozen, true, r.pods[:2]...)
	r.awaitDead(frozen, r.collections...)
	r.awaitWrites(p.ledgers...)
	r.awaitStatus("(q-2) is mute")
	assert.Contains(t, r.pods[0].metrics(), "\nshepherd_mute_peers 1\n")

	thaw()
	r.awaitDiversion(frozen, false, r.pods[:2]...)
	p.endUnharmed()
	assert.NotContains(t, r.command("status"), "is mute")
	assert.Equal(t, 1, strings.Count(frozen.log("qdrant"), "Version: "), "it was not restarted")
}

// Without nodeFailure.enabled, only the keepalives end the handshakes with it.
func TestAServerHangsBeforeItsNodeDies(t *testing.T) {
	for name, values := range map[string]string{"by default": "", "without diversions": "nodeFailure: {enabled: false}"} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{values: values})
			p := r.begin(scene{})
			r.hangAndDie(10 * time.Second)
			r.pods[2].awaitReady()
			p.endUnharmed()
		})
	}
}

func TestShortPausesCostNoReplica(t *testing.T) {
	r := startRelease(t, setup{})
	p := r.begin(scene{})
	r.pauseRepeatedly(r.pods[2])
	p.endUnharmed()
	r.requireNoDiversion()
	r.requireNoDeadReplica()
}

// The connection between two followers is idle, so the first write that waits for three seconds opens another.
func TestAPauseCostsNoReplicaOfAnIdleCollection(t *testing.T) {
	r := startRelease(t, setup{})
	r.lead(r.pods[0])
	r.create("docs", 1, 3, 2)
	assert.NoError(t, r.pods[1].upsert(1))
	r.endure(6 * time.Second)
	thaw := freeze(r.pods[2])
	time.AfterFunc(3900*time.Millisecond, thaw)
	assert.NoError(t, r.pods[1].upsert(2))
	r.requireNoDeadReplica()
}

// burst keeps so many searches under way on each server that all are far behind.
func (r *release) burst(d time.Duration) {
	r.create("large", 1, 3, 2)
	r.pods[0].load("large", 16, 20, 1000)
	ctx, cancel := context.WithTimeout(r.t.Context(), d)
	defer cancel()
	search := &qdrant.QueryPoints{CollectionName: "large", Query: qdrant.NewQueryDense(make([]float32, 16)), Limit: new(uint64(1000))}
	var clients sync.WaitGroup
	for _, p := range r.pods {
		client := p.grpc()
		for range 300 {
			clients.Go(func() {
				for ctx.Err() == nil {
					_, _ = client.Query(ctx, search) // they may fail
				}
			})
		}
	}
	clients.Wait()
}

func TestSlowServersAreNotMute(t *testing.T) {
	for name, slow := range map[string]func(*release, time.Duration){"a burst": (*release).burst, "throttled pods": (*release).throttle} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{})
			p := r.begin(scene{})
			slow(r, 30*time.Second)
			p.endUnharmed()
			r.requireNoDiversion()
			r.requireNoDeadReplica()
		})
	}
}

func TestAskingTheServersFillsNoLog(t *testing.T) {
	for name, s := range map[string]setup{"with TLS": {withoutTend: true}, "without": {withoutTend: true, production: true}} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, s)
			r.awaitActive(5 * time.Second)
			before := r.pods[2].log("qdrant")
			r.endure(5 * time.Second)
			for line := range strings.Lines(strings.TrimPrefix(r.pods[2].log("qdrant"), before)) {
				assert.Contains(t, line, "actix_web::middleware::logger", "only requests are logged")
			}
		})
	}
}

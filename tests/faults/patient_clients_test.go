//go:build linux

package faults

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// This file shows that the queue and the limits cost a healthy cluster nothing.

func (c *caller) refusals() int { return len(c.those(func(made call) bool { return made.refused })) }

func TestAThousandCallsAtOnceGetNoRefusal(t *testing.T) {
	r := startRelease(t, setup{production: true})
	r.createForLoad()
	one := hostsOf(r.startProxies()[:1])
	for _, kind := range []calls{{}, {grpc: true}, {search: true}, {search: true, grpc: true}} {
		kind.batch, kind.key, kind.patience = 1, apiKey, poll.Within
		c := r.newCaller(kind, one)
		var all sync.WaitGroup
		for range 1000 {
			all.Go(c.call)
		}
		all.Wait()
		assert.Len(t, c.those(func(made call) bool { return made.answered }), 1000, "%s: %d refusals", kind, c.refusals())
	}
}

// TestPatientLoadersGetNoRefusal: Given an overload; When it ends, and 64 loaders use one proxy, and ordinary traffic the other; Then
// the refusals end, and stay away.
func TestPatientLoadersGetNoRefusal(t *testing.T) {
	r := startRelease(t, setup{})
	r.createWithoutGraphs("written")
	hosts := hostsOf(r.startProxies())
	lift := r.limitCPU(coresOfServer)
	burst := r.newCaller(calls{grpc: true, batch: 100, key: apiKey, patience: 5 * time.Second}, hosts)
	loaders := r.newCaller(calls{batch: 100, key: apiKey, patience: poll.Within}, hosts[:1])
	ordinary := r.newCaller(calls{batch: 1, key: apiKey, patience: poll.Within}, hosts[1:])
	stopBurst := burst.atRandom(3 * burst.capacity())
	poll.EventuallyTrue(t, "an overload", func() bool { return burst.refusals() > 100 })

	stopLoaders, stopOrdinary := r.inTurn(64, func() { loaders.load() }), ordinary.atRandom(30)
	stopBurst()
	refusals, since := 0, time.Now()
	poll.EventuallyTrue(t, "20 seconds without a refusal", func() bool {
		if now := loaders.refusals() + ordinary.refusals(); now > refusals {
			refusals, since = now, time.Now()
		}
		return time.Since(since) > 20*time.Second
	})
	stopOrdinary()
	stopLoaders()
	t.Logf("since then, the loaders: %s; the ordinary traffic: %s", loaders.describe(since, time.Now()), ordinary.describe(since, time.Now()))
	assert.Equal(t, refusals, loaders.refusals()+ordinary.refusals())
	lift()
	r.requireNoHarm(burst, loaders, ordinary)
}

// BenchmarkPatientClient sends 300 writes a second through one pod of the proxy, as after the death of the other one's node.
//
//	QDRANT_BIN=… go test -v -run '^$' -bench PatientClient -benchtime 1x -timeout 1h ./tests/faults
func BenchmarkPatientClient(b *testing.B) {
	for _, kind := range []calls{{}, {grpc: true}} {
		kind.batch, kind.key, kind.patience = 1, apiKey, 30*time.Second
		b.Run(kind.String(), func(b *testing.B) {
			r := startRelease(b, setup{production: true})
			r.createForLoad()
			r.lead(r.pods[0])
			entrance := r.startProxies()[:1]
			c := r.newCaller(kind, hostsOf(entrance))
			stop := c.atRandom(300)
			r.endure(5 * time.Second)
			loseNode(r)
			r.pods[0].awaitReady()
			rollOut(r)
			stop()
			b.ReportMetric(float64(c.refusals()), "refused")
			b.ReportMetric(float64(len(c.those(func(made call) bool { return !made.answered }))), "failed")
			b.ReportMetric(float64(entrance[0].inFlight()), "places-kept")
			b.ReportMetric(float64(r.wrongPoints(c)), "wrong")
		})
	}
}

// TestADeadServerGivesItsPlacesBack has requests of patient clients, whose server froze before its node died.
func TestADeadServerGivesItsPlacesBack(t *testing.T) {
	r := startRelease(t, setup{production: true})
	r.createForLoad()
	entrance := r.startProxies()[0]
	c := r.newCaller(calls{search: true, batch: 1, key: apiKey, patience: time.Hour}, []string{entrance.host})
	freeze(r.pods[2])
	stop := c.atRandom(20)
	poll.EventuallyTrue(t, "requests at the frozen server", func() bool { return entrance.inFlight() > 10 })
	go stop()
	r.pods[2].loseNode()
	// The read timeout is longer than this wait.
	poll.EventuallyTrue(t, "free places", func() bool { return entrance.inFlight() == 0 })
}

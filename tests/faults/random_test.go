//go:build linux

package faults

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// drawnFaults each begin on one pod, and return their end.
var drawnFaults = map[string]func(*release, *pod) (end func()){
	"its server hangs": func(_ *release, p *pod) func() { return freeze(p) },
	"its server is killed": func(_ *release, p *pod) func() {
		p.killServer()
		return p.startServer
	},
	"its sidecar is killed": func(_ *release, p *pod) func() {
		p.sidecar.Kill()
		return p.startSidecar
	},
	"its node dies": func(_ *release, p *pod) func() {
		p.loseNode()
		return p.start
	},
	"its packets are dropped":     func(r *release, p *pod) func() { return r.cutOff(p, dropped) },
	"its connections are refused": func(r *release, p *pod) func() { return r.cutOff(p, refused) },
	"its port for peers is cut":   func(r *release, p *pod) func() { return r.cutOff(p, portDropped) },
	"it loses packets":            func(r *release, p *pod) func() { return r.cutOff(p, lossy(30)) },
	"it receives nothing": func(_ *release, p *pod) func() {
		p.dropFromPeers("tcp dport { 6333, 6335, 6338 }")
		return func() { p.filter() }
	},
	"it lacks the API server": func(r *release, p *pod) func() {
		p.filter("ip daddr " + r.network.address(1) + " tcp dport " + r.apiPort() + " drop")
		return func() { p.filter() }
	},
}

// TestRandomFaults has a release for each seed, from FAULTS_SEED on, for FAULTS_MINUTES or once.
func TestRandomFaults(t *testing.T) {
	minutes, err := strconv.Atoi(cmp.Or(os.Getenv("FAULTS_MINUTES"), "0"))
	require.NoError(t, err)
	end := time.Now().Add(time.Duration(minutes) * time.Minute)
	for seed, more := seedOf(t), true; more; seed, more = seed+1, time.Now().Before(end) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { drawFaults(t, rand.New(rand.NewPCG(seed, 0))) })
	}
}

func drawFaults(t *testing.T, draw *rand.Rand) {
	r := startRelease(t, setup{})
	p, names := r.begin(scene{collections: 2, via: allThree}), slices.Sorted(maps.Keys(drawnFaults))
	seconds := func(most float64) time.Duration { return time.Duration(draw.Float64() * most * float64(time.Second)) }
	for range 4 {
		var ends []func()
		for _, ordinal := range draw.Perm(len(r.pods))[:1+draw.IntN(2)] {
			name, pause := oneOf(draw, names...), seconds(12)
			t.Logf("%s: %s: %s, and %s pass", time.Now().Format(time.TimeOnly), r.pods[ordinal].name, name, pause.Round(time.Millisecond))
			ends = append(ends, drawnFaults[name](r, r.pods[ordinal]))
			r.endure(pause)
		}
		for _, i := range draw.Perm(len(ends)) {
			ends[i]()
			r.endure(seconds(4))
		}
		for _, one := range r.pods {
			one.awaitReady()
		}
		r.awaitActive(0)
		r.awaitWrites(p.ledgers...)
	}
	o := p.end()
	assert.Zero(t, o.unrecorded, "writes are lost outside the spans of the sidecars")
	if o.differing > 0 {
		r.awaitStatus("differ")
	}
}

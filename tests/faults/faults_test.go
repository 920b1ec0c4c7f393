//go:build linux

package faults

import (
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
)

// This file has the faults that both tests and the benchmark cause.

// freeze stops the servers of some pods, whose kernels go on accepting connections.
func freeze(pods ...*pod) (thaw func()) {
	signal := func(signal syscall.Signal) {
		for _, p := range pods {
			p.signal(p.server, signal)
		}
	}
	signal(syscall.SIGSTOP)
	return func() { signal(syscall.SIGCONT) }
}

// lasting lets a fault that has begun last.
func (r *release) lasting(d time.Duration, end func()) {
	r.endure(d)
	end()
}

// pauseRepeatedly has pauses of two to four seconds, as a server does whose node is short of memory.
func (r *release) pauseRepeatedly(p *pod) {
	for _, seconds := range []float64{2, 3, 3.9, 2.5, 3.5, 3.9} {
		r.lasting(time.Duration(seconds*float64(time.Second)), freeze(p))
		r.endure(time.Second)
	}
}

// throttle lets all containers run for 3 % of the time.
func (r *release) throttle(d time.Duration) {
	signal := func(signal syscall.Signal) {
		for _, p := range r.pods {
			p.signal(p.server, signal)
			if !r.plain {
				p.signal(p.sidecar, signal)
			}
		}
	}
	for began := time.Now(); time.Since(began) < d; r.endure(30 * time.Millisecond) {
		signal(syscall.SIGSTOP)
		r.lasting(970*time.Millisecond, func() { signal(syscall.SIGCONT) })
	}
}

// hangAndDie freezes the server of pod 2, and lets its node die. Its pod returns after five seconds.
func (r *release) hangAndDie(frozen time.Duration) (died time.Time) {
	p := r.pods[2]
	freeze(p)
	r.lasting(frozen, p.loseNode)
	died = time.Now()
	r.lasting(5*time.Second, p.start)
	return died
}

// cutAll cuts each pod off from each other one. Clients and the API server still reach them.
func (r *release) cutAll() (heal func()) {
	for _, p := range r.pods {
		p.filter(dropped.towards(r.besides(p)...)...)
	}
	return r.healNetwork
}

func (r *release) healNetwork() {
	for _, p := range r.pods {
		p.filter()
	}
}

func (r *release) cutOff(p *pod, how cut) (heal func()) {
	p.filter(how.towards(r.besides(p)...)...)
	return func() { p.filter() }
}

// dieInARecovery lets pod 2 return with a backlog, and then a node die: that of the source of a transfer, or the other one. The
// clients then use the pod that is left.
func (p *play) dieInARecovery(source bool) (dead *pod) {
	away := p.pods[2]
	away.delete()
	p.pods[0].load("docs-0", 16, 600, 15)
	away.createSandbox()
	// The deltas last long enough to be seen.
	run(p.t, "", "tc", "qdisc", "add", "dev", away.link, "root", "tbf", "rate", "2mbit", "burst", "16kb", "latency", "200ms")
	away.startContainers()
	var transfers []clusterapi.Transfer
	waittest.Poll{Within: poll.Within, Every: 5 * time.Millisecond}.EventuallyTrue(p.t, "a transfer", func() bool {
		listed, _ := p.pods[0].CollectionCluster(p.t.Context(), "docs-0")
		transfers = listed.Transfers
		return len(transfers) > 0
	})
	dead = p.pods[slices.IndexFunc(p.pods[:2], func(one *pod) bool { return (one.id == transfers[0].From) == source })]
	dead.deleted.Store(true)
	p.endure(100 * time.Millisecond)
	dead.loseNode()
	p.began = time.Now()
	run(p.t, "", "tc", "qdisc", "del", "dev", away.link, "root")
	return dead
}

// slowDisk makes each flush of a pod take 300 ms.
func (p *pod) slowDisk() (end func()) {
	p.put("slow-disk", "")
	return func() { require.NoError(p.t, os.Remove(p.path("slow-disk"))) }
}

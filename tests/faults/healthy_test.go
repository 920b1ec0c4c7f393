//go:build linux

package faults

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

var orderings = []string{"weak", "medium", "strong"}

// writeWithEachOrdering has a collection of that kind, and a client of all pods, for each.
func (r *release) writeWithEachOrdering(replicas, factor int) (ledgers []*ledger.Ledger) {
	for _, ordering := range orderings {
		name := fmt.Sprintf("%s-%d-of-%d", ordering, factor, replicas)
		r.create(name, 1, replicas, factor)
		ledgers = append(ledgers, r.write(name, "wait=true&ordering="+ordering, 15, r.pods[:3]...))
	}
	r.awaitWrites(ledgers...)
	return ledgers
}

func (r *release) requireNoLoneWrites() {
	for _, p := range r.pods {
		assert.NotContains(r.t, p.log("shepherd"), "reason=lone_writes", p.name)
		assert.Empty(r.t, p.record(), p.name)
		assert.Empty(r.t, p.claim().LoneWrites, p.name)
	}
}

func (r *release) requireUnharmed(ledgers []*ledger.Ledger) {
	r.awaitWrites(ledgers...)
	for _, l := range ledgers {
		l.Stop()
	}
	r.awaitActive(reportsRepeatIn)
	r.requireNoLoneWrites()
	for _, l := range ledgers {
		r.judge(l).RequireNoLostWrites(r.t)
	}
}

// endure lets a fault last.
func (r *release) endure(d time.Duration) { require.NoError(r.t, wait.Sleep(r.t.Context(), d)) }

func rollOut(r *release) {
	for _, p := range slices.Backward(r.pods) {

		p.delete()
		p.start()
		p.awaitReady()
	}
}

func pauseServer(r *release) { r.lasting(20*time.Second, freeze(r.pods[0])) }

func loseNode(r *release) {
	r.pods[0].loseNode()
	r.endure(25 * time.Second)
	r.pods[0].start()
}

func fillTwoVolumes(r *release) {
	for _, p := range r.pods[:2] {
		defer p.fillVolume()()
	}
	r.awaitStatus("PeerFull")
	r.endure(15 * time.Second)
}

func scaleDown(r *release) {
	r.scale(3)
	r.pods[3].delete()
	r.requireNoLoneWrites()
	r.pods = r.pods[:3]
}

// TestHealthyWorkIsNotFenced does what it can to pod 0, which leads, and orders the writes.
func TestHealthyWorkIsNotFenced(t *testing.T) {
	for name, test := range map[string]struct {
		peers int
		scene func(*release)
		// losesPeer is true if the others divert the name of pod 0.
		losesPeer bool
	}{
		"a rollout":        {scene: rollOut},
		"a paused server":  {scene: pauseServer},
		"a dead node":      {scene: loseNode, losesPeer: true},
		"two full volumes": {scene: fillTwoVolumes},
		"a scale-down":     {scene: scaleDown, peers: 4},
	} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{peers: test.peers})
			r.lead(r.pods[0])
			ledgers := r.writeWithEachOrdering(3, 2)
			test.scene(r)
			r.requireUnharmed(ledgers)
			for _, p := range r.pods {
				assert.Equal(t, test.losesPeer && p.ordinal > 0, strings.Contains(p.log("shepherd"), peerLost), p.name)
			}
		})
	}
}

// TestAKilledLeaderFencesNobody has the servers' own tick period, with which the election takes twice as long.
func TestAKilledLeaderFencesNobody(t *testing.T) {
	for _, kind := range []struct{ replicas, factor int }{{3, 2}, {3, 3}, {2, 2}} {
		t.Run(fmt.Sprintf("%d of %d replicas", kind.factor, kind.replicas), func(t *testing.T) {
			r := startRelease(t, setup{values: "cluster: {tickPeriodMs: 100}"})
			r.lead(r.pods[0])
			ledgers := r.writeWithEachOrdering(kind.replicas, kind.factor)
			r.killLeader()
			r.requireUnharmed(ledgers)
		})
	}
	// After the leader, the pod sends its writes to the third peer, which has yet to give up the leader itself.
	t.Run("ordered writes through the lowest id alone", func(t *testing.T) {
		r := startRelease(t, setup{values: "cluster: {tickPeriodMs: 100}"})
		r.lead(r.pods[0])
		r.create("docs", 1, 3, 2)
		writer := r.write("docs", medium, 40, r.pods[2])
		r.awaitWrites(writer)
		r.killLeader()
		r.requireUnharmed([]*ledger.Ledger{writer})
	})
	t.Run("one of three replicas is Dead", func(t *testing.T) {
		r := startRelease(t, setup{values: "cluster: {tickPeriodMs: 100}"})
		r.lead(r.pods[0])
		ledgers := r.writeWithEachOrdering(3, 2)
		// Over its quota, the server does not recover.
		expand := r.pods[1].fillVolume()
		r.awaitDead(r.pods[1], r.collections...)
		r.killLeader()
		expand()
		r.requireUnharmed(ledgers)
	})
}

func (r *release) killLeader() {
	leader := r.pods[0]
	leader.killServer()
	r.awaitLeaderBeside(leader)
	r.endure(10 * time.Second)
	leader.startServer()
}

// awaitDead waits until a pod's replicas of some collections are.
func (r *release) awaitDead(p *pod, collections ...string) {
	witness := r.pods[(p.ordinal+1)%len(r.pods)]
	for _, collection := range collections {
		poll.EventuallyTrue(r.t, "Dead replicas of "+collection+" on "+p.name, func() bool {
			listed, err := witness.CollectionCluster(r.t.Context(), collection)
			for _, replica := range listed.Replicas {
				if replica.Peer == p.id && replica.State != clusterapi.Dead {
					return false
				}
			}
			return err == nil
		})
	}
}

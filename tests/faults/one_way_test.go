//go:build linux

package faults

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// dropFromPeers applies a rule to what the other pods send. The pod's own connections still work.
func (p *pod) dropFromPeers(rule string) {
	var rules []string
	for _, other := range p.release.pods {
		if other != p {
			rules = append(rules, "ip saddr "+other.ip+" "+rule+" drop")
		}
	}
	p.filter(rules...)
}

func (p *pod) fences() int { return strings.Count(p.log("shepherd"), "fencing the server") }

func TestAOneWayCutIsFenced(t *testing.T) {
	for name, ordinal := range map[string]int{"a follower": 2, "the leader": 0} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{})
			r.lead(r.pods[0])
			r.create("docs", 1, 3, 2)
			deaf := r.pods[ordinal]
			writer := r.write("docs", weak, 20, r.pods[1])
			r.awaitWrites(writer)

			deaf.dropFromPeers("tcp dport { 6333, 6335, 6338 }")
			began := time.Now()
			poll.EventuallyTrue(t, "the fence", deaf.fenced)
			t.Logf("the fence began after %s", time.Since(began))
			r.awaitDead(deaf, "docs")
			r.awaitWrites(writer)
			r.endure(15 * time.Second)
			_, err := deaf.Cluster(t.Context())
			require.Error(t, err, "it serves no stale reads")

			deaf.filter()
			deaf.awaitReady()
			r.requireUnharmed([]*ledger.Ledger{writer})
			assert.Equal(t, 1, deaf.fences())
		})
	}
}

// TestWhatLooksLikeAOneWayCut has a pod that the other sidecars find silent.
func TestWhatLooksLikeAOneWayCut(t *testing.T) {
	for name, scene := range map[string]func(*release, *pod){
		"a firewall drops only new connections": func(r *release, p *pod) {
			p.dropFromPeers("tcp flags & (syn | ack) == syn")
			r.awaitDiversion(p, true, r.pods[:2]...)
			r.endure(30 * time.Second)
			p.filter()
		},
		"DNS gives the old address of a pod that returns": func(r *release, p *pod) {
			old := p.ip
			p.loseNode()
			p.createSandbox()
			r.network.late.Store(p.host(), old)
			p.startContainers()
			r.endure(30 * time.Second)
			r.network.late.Delete(p.host())
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := startRelease(t, setup{})
			r.lead(r.pods[0])
			r.create("docs", 1, 3, 2)
			writer := r.write("docs", weak, 20, r.pods[:2]...)
			r.awaitWrites(writer)
			scene(r, r.pods[2])
			r.requireUnharmed([]*ledger.Ledger{writer})
			assert.Zero(t, r.pods[2].fences())
			assert.Zero(t, r.marked())
		})
	}
}

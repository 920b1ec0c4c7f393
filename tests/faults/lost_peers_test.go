//go:build linux

package faults

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// These are parts of the sidecar's log.
const (
	peerLost    = "a peer is lost"
	deactivated = "is marked Dead"
)

// diverts resolves the name of another pod as the server does.
func (p *pod) diverts(other *pod) bool {
	container := fmt.Sprintf("--mount=/proc/%d/ns/mnt", p.server.Process.Pid)
	answer := run(p.t, "", p.inside("nsenter", container, "getent", "ahostsv4", other.host())...)
	address := strings.Fields(answer)[0]
	require.Contains(p.t, []string{"224.0.0.0", other.ip}, address)
	return address != other.ip
}

func (r *release) awaitDiversion(of *pod, wanted bool, by ...*pod) {
	for _, p := range by {
		what := fmt.Sprintf("the diversion of %s by %s to be %t", of.name, p.name, wanted)
		poll.EventuallyTrue(r.t, what, func() bool { return p.diverts(of) == wanted })
	}
}

func (p *pod) metrics() string {
	answer, err := p.askSidecar(p.t.Context(), 6338, "/metrics")
	require.NoError(p.t, err)
	return answer.Text
}

func TestALostPeerIsDiverted(t *testing.T) {
	for _, peers := range []int{3, 5} {
		t.Run(fmt.Sprint(peers, " peers"), func(t *testing.T) {
			r := startRelease(t, setup{peers: peers})
			lost, others := r.pods[0], r.pods[1:]
			r.lead(lost)
			r.create("docs", peers, 3, 2)
			writer := r.write("docs", weak, 20, others...)
			r.awaitWrites(writer)

			lost.loseNode()
			r.awaitDiversion(lost, true, others...)
			r.awaitWrites(writer)
			r.awaitDead(lost, "docs")
			r.awaitStatus("(q-0) is lost")
			for _, p := range others {
				assert.Contains(t, p.metrics(), "\nshepherd_lost_peers 1\n")
				assert.Equal(t, 1, strings.Count(p.log("shepherd"), peerLost), "the diversion was not interrupted")
			}

			others[0].sidecar.Kill()
			r.awaitDiversion(lost, false, others[0])
			others[0].startSidecar()
			r.awaitDiversion(lost, true, others[0])

			// The new address ends the diversion before any container runs, so the server joins as early as without one.
			lost.createSandbox()
			r.awaitDiversion(lost, false, others...)
			lost.startContainers()
			r.requireUnharmed([]*ledger.Ledger{writer})
			poll.EventuallyTrue(t, "a status without a lost peer", func() bool { return !strings.Contains(r.command("status"), "is lost") })
		})
	}
}

func flapLink(r *release) {
	for range 3 {
		r.pods[2].filter(dropped.towards(r.pods[1])...)
		r.endure(4 * time.Second)
		r.pods[2].filter()
		r.endure(2 * time.Second)
	}
}

// starveSidecars lets two of the three run only now and then. They would be a majority.
func starveSidecars(r *release) {
	for range 4 {
		for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
			for _, p := range r.pods[1:] {
				p.signal(p.sidecar, signal)
			}
			r.endure(map[syscall.Signal]time.Duration{syscall.SIGSTOP: 4 * time.Second, syscall.SIGCONT: 300 * time.Millisecond}[signal])
		}
	}
}

// TestNoNameIsDivertedWithoutAMajority has no clients: with them, a flapping link costs replicas with or without shepherd.
// TestHealthyWorkIsNotFenced has the paused server.
func TestNoNameIsDivertedWithoutAMajority(t *testing.T) {
	r := startRelease(t, setup{})
	r.create("docs", 1, 3, 2)
	flapLink(r)
	starveSidecars(r)
	r.awaitActive(5 * time.Second)
	for _, p := range r.pods {
		assert.NotContains(t, p.log("shepherd"), peerLost, p.name)
	}
}

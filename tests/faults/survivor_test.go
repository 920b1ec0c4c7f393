//go:build linux

package faults

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// TestTheLastSurvivorRuns: one server still loads after a crash when a second one crashes, and the third acknowledges writes alone.
func TestTheLastSurvivorRuns(t *testing.T) {
	r := startRelease(t, setup{})
	r.create("docs", 1, 3, 2)
	crashed, loading, survivor := r.pods[0], r.pods[1], r.pods[2]
	loading.killServer()
	loading.report(func(object *corev1.Pod) { object.Status.ContainerStatuses[0].Started = new(false) })
	r.awaitLeaderBeside(loading)
	crashed.killServer()
	writer := r.write("docs", medium, 20, survivor)
	r.endure(300 * time.Millisecond) // the kubelet reports a crash later than the peers notice it
	crashed.reportServer(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}})
	r.endure(10 * time.Second)
	assert.False(t, survivor.fenced())

	r.awaitWrites(writer)
	loading.startServer()
	crashed.startServer()
	r.requireUnharmed([]*ledger.Ledger{writer})
}

// TestTheLastSurvivorLosesItsPower after the other two have returned without its writes.
func TestTheLastSurvivorLosesItsPower(t *testing.T) {
	r := startRelease(t, setup{})
	r.create("docs", 1, 3, 2)
	others, survivor := r.pods[:2], r.pods[2]
	for _, p := range others {
		p.killServer()
		p.reportServer(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}})
	}
	writer := r.write("docs", medium, 20, survivor)
	r.awaitWrites(writer)
	r.endure(6 * time.Second) // a flush, and the sidecar's two looks
	writer.Stop()
	survivor.loseNode()
	survivor.reboot()
	for _, p := range others {
		p.startServer()
	}
	r.awaitLeaderBeside(survivor)
	survivor.start()
	survivor.awaitReady()
	require.Zero(t, r.marked())
	r.awaitStatus("the replicas of shard docs/0 differ")
}

// TestTwoOfFivePeersDie has a shard whose other two replicas are on them. The server gives both up, and the consensus follows.
func TestTwoOfFivePeersDie(t *testing.T) {
	r := startRelease(t, setup{peers: 5})
	r.lead(r.pods[2])
	r.create("docs", 10, 3, 2)
	var writers []*ledger.Ledger
	for _, p := range r.pods[2:] {
		writers = append(writers, r.write("docs", medium, 15, p))
	}
	r.awaitWrites(writers...)
	for _, p := range r.pods[:2] {
		p.loseNode()
	}
	r.endure(25 * time.Second)
	for _, p := range r.pods[2:] {
		assert.NotContains(t, p.log("shepherd"), "fencing the server", p.name)
	}
}

//go:build e2e

package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestLifecycle: Given three peers under shepherd with three replicas of each shard; When pods are lost, the cluster grows and shrinks, and a
// volume is lost; Then no acknowledged write is lost. It is the short form of the suites scaling and losses, for every supported version.
func TestLifecycle(t *testing.T) {
	t.Parallel()
	d := installShepherd(t, requireCluster(t))
	d.losePods(t)
	evidence.Run(t, "3_to_5_to_3", func(t *testing.T) {
		x := d.beginLedger(t)
		step(t, "3 to 5", func() {
			d.Upgrade(t, release.Chart, d.values(t, "replicas: 5"))
			d.WaitReady(t, 5)
			d.awaitOneCluster(t, 5)
			d.awaitBalanced(t, 5)
		})
		step(t, "5 to 3", func() {
			d.shrink(t, func() error { return d.UpgradeE(t, release.Chart, d.values(t)) })
			d.awaitPods(t, 3, timeouts.Drained)
			d.awaitOneCluster(t, 3)
		})
		x.requireNothingLost(t, 3)
	})
	evidence.Run(t, "lost_volume_healed", func(t *testing.T) {
		x := d.beginLedger(t)
		pod := d.Pods(t)[2]
		before := d.peerIDs(t)
		step(t, "the volume of "+pod.Name+" is lost, and the pod waits", func() {
			d.loseVolume(t, pod.Name)
			d.awaitVerdict(t, 2, "wait-lost-volume")
			x.requireWrites(t, "while it waits")
		})
		step(t, "allowed to, it is replaced", func() {
			d.Upgrade(t, release.Chart, d.values(t, "recovery: {replaceLostVolumes: true}"))
			d.WaitReady(t, 3)
			d.awaitOneCluster(t, 3)
		})
		after := d.peerIDs(t)
		assert.NotEqual(t, before[pod.Name], after[pod.Name], "it joined as a new peer")
		x.requireNothingLost(t, 3)
	})
}

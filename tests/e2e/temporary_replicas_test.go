//go:build e2e

package e2e

import (
	"testing"
)

// TestTemporaryReplicas: Given a collection with one replica under writes; When all pods are replaced; Then each shard has a second replica
// while its pod is away, no request fails, and none of these replicas stays.
func TestTemporaryReplicas(t *testing.T) {
	t.Parallel()
	const values = "{rollout: {temporaryReplicas: {maxWait: 10m}}, rebalance: {dropSurplus: true}}"
	d := installShepherd(t, requireCluster(t), smallLogs, values)
	d.sendLargeUpdates(t)
	x := d.beginLedgerOf(t, 1, 1)
	d.roll(t, smallLogs, values, "performance: {maxSearchThreads: 2}")
	for _, pod := range d.Pods(t) {
		d.awaitEvent(t, "TemporaryReplicas", pod.Name+" stop: each of its shards has another replica")
	}
	x.requireNothingLost(t, 3)
}

//go:build e2e

package e2e

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestCore: Given the production profile; When vectors are searched, a setting changes, a server is killed, two pods are evicted and the
// load rises; Then the answers are right, the budget refuses the second eviction, a new pod gets shards, and no acknowledged write is lost.
func TestCore(t *testing.T) {
	c := requireCluster(t)
	const zones, setting = "rebalance: {readNodeZones: true}", "performance: {maxSearchThreads: 2}"
	d := installShepherd(t, c, zones)
	require.NoError(t, c.HideZone(t.Context(), d.namespace, d.Pods(t)[0].Name)) // and its node is asked

	t.Run("vectors", func(t *testing.T) { testVectors(t, d) })
	t.Run("rolling_restart", func(t *testing.T) {
		x := d.beginLedger(t, 2)
		away := d.watchAway(t)
		step(t, "helm upgrade with another setting", func() {
			d.Upgrade(t, release.Chart, d.values(t, zones, setting))
			d.WaitReady(t, 3)
		})
		away.requireOneByOne(t, 3)
		x.requireNothingLost(t, 3)
	})
	t.Run("process_killed", d.testKilledServer)
	t.Run("disruption_budget", d.testNodeDrain)
	t.Run("autoscaler_adds_a_pod_that_gets_shards", func(t *testing.T) {
		requireImages(t, c, images.MetricsServer)
		installMetricsServer(t, c)
		x := d.beginLedger(t, 2)
		step(t, "load makes it add a pod", func() {
			stop := d.burn(t)
			defer stop()
			// Turned on only now: the load of the scenes above would have added the pod in the middle of one.
			d.Upgrade(t, release.Chart, d.values(t, zones, setting, `
autoscaling:
  enabled: true
  maxReplicas: 4
  behavior: {scaleUp: {stabilizationWindowSeconds: 0}, scaleDown: {selectPolicy: Disabled}}`))
			d.awaitPods(t, 4, timeouts.ScaledUp)
		})
		step(t, "the pod joins and gets its share", func() {
			d.WaitReady(t, 4)
			d.awaitOneCluster(t, 4)
			d.awaitBalanced(t, 4)
		})
		x.requireNothingLost(t, 4)
	})
}

// losePods deletes a pod, and kills the server of another one. No acknowledged write may be lost by either.
func (d *deployment) losePods(t *testing.T) {
	t.Run("pod_delete", func(t *testing.T) {
		x := d.beginLedger(t, 2)
		pod := d.Pods(t)[1]
		step(t, "delete "+pod.Name, func() { d.replace(t, pod) })
		x.requireNothingLost(t, 3)
	})
	t.Run("process_killed", d.testKilledServer)
}

func (d *deployment) testKilledServer(t *testing.T) {
	x := d.beginLedger(t, 2)
	pod := d.Pods(t)[0]
	step(t, "SIGKILL to the server of "+pod.Name, func() { d.killServer(t, pod) })
	x.requireNothingLost(t, 3)
}

// replace deletes a pod and waits until another one is ready under its name.
func (d *deployment) replace(t *testing.T, pod corev1.Pod) {
	t.Helper()
	d.deletePod(t, pod.Name)
	_, err := d.cluster.WaitPodReplaced(t.Context(), d.namespace, pod.Name, pod.UID, timeouts.ClusterFormed)
	require.NoError(t, err)
}

// killServer ends the server of a pod with SIGKILL and waits until its container has started again and is ready.
func (d *deployment) killServer(t *testing.T, pod corev1.Pod) {
	t.Helper()
	if !d.cluster.NodesAreContainers() {
		t.Skip("SKIP: processes can be killed only where nodes are this machine's containers; unset E2E_KUBECONFIG")
	}
	restarts := restartsOf(&pod)
	require.NoError(t, d.cluster.Kill(t.Context(), d.namespace, pod.Name, k8s.Container))
	_, err := d.cluster.WaitPod(t.Context(), d.namespace, pod.Name, "ready after a restart", timeouts.ClusterFormed, func(pod *corev1.Pod) bool {
		return k8s.Ready(pod) && restartsOf(pod) > restarts
	})
	require.NoError(t, err)
}

// restartsOf is how often the server's container of a pod was started again.
func restartsOf(pod *corev1.Pod) int32 {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == k8s.Container {
			return status.RestartCount
		}
	}
	return 0
}

//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// testHighAvailability replaces every pod by an upgrade to the values, and kills a server. No request may fail after its
// retries, and no acknowledged write may be lost.
func (d *deployment) testHighAvailability(t *testing.T, values ...string) {
	evidence.Run(t, "rolling_restart", func(t *testing.T) {
		x := d.beginLedger(t)
		away := d.watchAway(t)
		d.roll(t, values...)
		x.requireOptimizations(t)
		away.requireOneByOne(t, 3)
		x.requireNothingLost(t, 3)
	})
	evidence.Run(t, "process_killed", d.testKilledServer)
}

// requireOptimizations requires that the servers have optimized the ledger's collection since they started: many faults of a
// rollout show only beside an optimizer.
func (x *disruption) requireOptimizations(t *testing.T) {
	t.Helper()
	url := x.d.peers(t)[0].Client.URL() + "/collections/" + x.collection + "/optimizations?with=completed"
	var answer struct{ Result struct{ Completed []any } }
	require.NoError(t, json.Unmarshal([]byte(resttest.OK(t, x.d.keys["api-key"], http.MethodGet, url, "")), &answer))
	require.NotEmpty(t, answer.Result.Completed, "optimizations during the rollout")
	t.Logf("FIGURE %d optimizations, of which the servers list at most 16", len(answer.Result.Completed))
}

func (d *deployment) testKilledServer(t *testing.T) {
	x := d.beginLedger(t)
	pod := d.Pods(t)[0]
	step(t, "SIGKILL to the server of "+pod.Name, func() { d.killServer(t, pod) })
	x.requireNothingLost(t, 3)
}

// toleratedWithoutNode is how many requests may fail when a node loses its power. Kubernetes sends requests to the lost pod
// for 50 seconds, and the server needs 13 seconds for each shard to give up the lost replica. The ledger tries for 30 seconds.
const toleratedWithoutNode = 10

// TestDisruptions: Given three peers with three replicas of each shard, and writers and readers that never pause; When pods and nodes go
// in each of the ways in which they do; Then no acknowledged write is lost, and no request fails once it is tried again.
func TestDisruptions(t *testing.T) {
	c := requireCluster(t)
	d := install(t, c)

	// A changed setting replaces every pod, one at a time, and each one stops by itself before the next goes.
	evidence.Run(t, "rolling_restart", func(t *testing.T) {
		x := d.beginLedger(t)
		stops := d.watchStops(t)
		step(t, "helm upgrade with another setting", func() {
			d.Upgrade(t, release.Chart, d.values(t, "performance: {maxSearchThreads: 2}"))
		})
		step(t, "all pods replaced", func() { d.WaitReady(t, 3) })
		x.requireNothingLost(t, 3)
		ended := stops()
		require.Len(t, ended, 3)
		for _, stop := range ended {
			require.Falsef(t, stop.broken, "the watch of %s broke", stop.pod)
			assert.Equalf(t, int32(0), stop.exitCode, "%s must end by itself, not be killed", stop.pod)
			assert.Containsf(t, stop.log, "SIGTERM received; starting graceful shutdown", "%s must be told to stop", stop.pod)
		}
	})

	d.losePods(t)

	evidence.Run(t, "node_drain", d.testPodDisruptionBudget)

	evidence.Run(t, "node_stop", func(t *testing.T) {
		if !c.NodesAreContainers() {
			t.Skip("SKIP: nodes can be stopped only where they are this machine's containers; unset E2E_KUBECONFIG")
		}
		x := d.beginLedger(t)
		x.tolerated = toleratedWithoutNode
		node := d.Pods(t)[1].Spec.NodeName
		step(t, "power off "+node, func() { require.NoError(t, c.StopNode(t.Context(), node)) })
		t.Cleanup(func() { _ = c.StartNode(context.WithoutCancel(t.Context()), node) })
		step(t, "the others go on", func() { x.requireWrites(t, "during") })
		step(t, "power on "+node, func() { require.NoError(t, c.StartNode(t.Context(), node)) })
		x.requireNothingLost(t, 3)
	})
}

// losePods deletes a pod, and kills the server of another one. No acknowledged write may be lost by either.
func (d *deployment) losePods(t *testing.T) {
	evidence.Run(t, "pod_delete", func(t *testing.T) {
		x := d.beginLedger(t)
		pod := d.Pods(t)[1]
		step(t, "delete "+pod.Name, func() { d.replace(t, pod) })
		x.requireNothingLost(t, 3)
	})
	evidence.Run(t, "process_killed", d.testKilledServer)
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

// stop is how a pod's server ended and what it had written.
type stop struct {
	pod, log string
	exitCode int32
	broken   bool // the watch ended before the pod did
}

// watchStops follows the present pods to their end. The function it returns waits for all of them to have ended; a pod that is
// replaced leaves nothing behind that could be asked later.
func (d *deployment) watchStops(t *testing.T) func() []stop {
	t.Helper()
	pods := d.Pods(t)
	stops := make([]stop, len(pods))
	var all sync.WaitGroup
	for i, pod := range pods {
		watcher, err := d.cluster.CoreV1().Pods(d.namespace).Watch(t.Context(), metav1.ListOptions{FieldSelector: "metadata.name=" + pod.Name})
		require.NoError(t, err)
		logs, err := d.cluster.CoreV1().Pods(d.namespace).GetLogs(pod.Name, &corev1.PodLogOptions{Container: k8s.Container, Follow: true}).Stream(t.Context())
		require.NoError(t, err)
		stops[i] = stop{pod: pod.Name, exitCode: -1}
		all.Go(func() {
			defer watcher.Stop()
			for event := range watcher.ResultChan() {
				seen, ok := event.Object.(*corev1.Pod)
				if !ok || seen.UID != pod.UID {
					continue
				}
				for _, status := range seen.Status.ContainerStatuses {
					if status.Name == k8s.Container && status.State.Terminated != nil {
						stops[i].exitCode = status.State.Terminated.ExitCode
					}
				}
				if event.Type == watch.Deleted {
					return
				}
			}
			stops[i].broken = true
		})
		all.Go(func() {
			defer logs.Close() //nolint:errcheck // it was only read
			text, err := io.ReadAll(logs)
			if err != nil {
				text = append(text, fmt.Sprintf("\nreading the log: %v", err)...)
			}
			stops[i].log = string(text)
		})
	}
	return func() []stop {
		all.Wait()
		for _, stop := range stops {
			t.Logf("%s ended with exit code %d; its last line: %s", stop.pod, stop.exitCode, lastLine(stop.log))
		}
		return stops
	}
}

func lastLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1]
}

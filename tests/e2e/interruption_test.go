//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestInterruptions: Given three peers under shepherd, a library of vectors and a ledger; When stops come without a hook, and the leader, the API
// server or the network fail in the middle of a change; Then the change ends all the same, and nothing that was acknowledged is lost.
func TestInterruptions(t *testing.T) {
	c := requireCluster(t)
	if !c.NodesAreContainers() {
		t.Skip("SKIP: processes can be killed only where nodes are this machine's containers; unset E2E_KUBECONFIG")
	}
	d := installShepherd(t, c)
	l := d.fillLibraryOf(t, 2, 1)

	// As when two nodes shut down and the hook does not work: the pods are not deleted, and only the signal comes.
	evidence.Run(t, "two_servers_get_SIGTERM_at_once", func(t *testing.T) {
		s := l.beginScene(t)
		pods, away := d.Pods(t)[1:], d.watchAway(t)
		for _, pod := range pods {
			_, err := c.Bash(t.Context(), d.namespace, pod.Name, "kill -TERM 1")
			require.NoError(t, err)
		}
		for _, pod := range pods {
			_, err := c.WaitPod(t.Context(), d.namespace, pod.Name, "restarted", timeouts.Rollout, func(now *corev1.Pod) bool { return restarts(now) > 0 && serves(now) })
			require.NoError(t, err)
		}
		away.requireOneByOne(t, 2)
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "3_to_5_and_the_leader_is_killed", func(t *testing.T) {
		s := l.beginScene(t)
		leader, _ := d.leaderAndFollower(t)
		require.NoError(t, d.scale(t.Context(), 5))
		d.awaitMoving(t, 3, 4)
		require.NoError(t, c.Kill(t.Context(), d.namespace, leader, k8s.Container))
		d.WaitReady(t, 5)
		d.awaitBalanced(t, 5)
		s.requireNothingLost(t, 5)
	})

	// Some network plugins forget the policies of a pod as soon as it is being deleted.
	evidence.Run(t, "5_to_4_and_nobody_reaches_the_pod_that_leaves", func(t *testing.T) {
		s := l.beginScene(t)
		single := d.beginLedgerOf(t, 1, 1)
		s.tolerated, single.tolerated = 1<<30, 1<<30 // what counts here is what was acknowledged
		d.awaitBalanced(t, 5)
		leaving := d.Pods(t)[4]
		d.shrink(t, func() error { return d.scale(t.Context(), 4) })
		rule := func(verb string) {
			assert.NoError(t, c.OnNode(context.WithoutCancel(t.Context()), leaving.Spec.NodeName, "iptables", "--wait", verb, "FORWARD", "--destination", leaving.Status.PodIP, "--jump", "DROP"))
		}
		rule("--insert")
		restore := sync.OnceFunc(func() { rule("--delete") })
		defer restore()
		d.awaitEvent(t, "DrainBlocked", leaving.Name, "does not answer")
		d.requireGoesOn(t, leaving, runs)
		restore()
		d.awaitPods(t, 4, timeouts.Drained)
		single.requireNothingLost(t, 4)
		s.requireNothingLost(t, 4)
	})

	evidence.Run(t, "4_to_3_and_the_API_server_is_killed", func(t *testing.T) {
		s := l.beginScene(t)
		expectDenials(d.namespace) // an API server that starts knows no roles for a moment
		d.shepherdScale(t, "3", "--no-wait")
		d.awaitMoving(t, 0, 1, 2)
		require.NoError(t, c.Kill(t.Context(), metav1.NamespaceSystem, "kube-apiserver-"+c.Name+"-control-plane", "kube-apiserver"))
		d.awaitPods(t, 3, timeouts.Drained)
		s.requireNothingLost(t, 3)
	})
}

// leaderAndFollower returns the pod of the leader, and another one.
func (d *deployment) leaderAndFollower(t *testing.T) (leader, follower string) {
	t.Helper()
	id := d.awaitOneCluster(t, 3)
	require.NoError(t, d.eachPeer(t.Context(), func(pod string, peer *clusterapi.Client) error {
		view, err := peer.Cluster(t.Context())
		if view.PeerID == id {
			leader = pod
		} else {
			follower = pod
		}
		return err
	}))
	return leader, follower
}

// awaitEvent waits for an Event whose message has all of these words.
func (d *deployment) awaitEvent(t *testing.T, reason string, words ...string) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, fmt.Sprintf("an Event %s with %q", reason, words), func(ctx context.Context) error {
		events, err := d.cluster.CoreV1().Events(d.namespace).List(ctx, metav1.ListOptions{FieldSelector: "reason=" + reason})
		if err != nil {
			return err
		}
		for _, event := range events.Items {
			if containsAll(event.Message, words) {
				t.Logf("Event %s: %s", reason, event.Message)
				return nil
			}
		}
		return errors.New("not yet")
	}))
}

//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestShepherdRollouts: Given three peers under shepherd, three replicas of each shard, a library of vectors and a ledger; When pods are replaced,
// taken away or cut off in every way that Kubernetes knows; Then they go one at a time, each when its shards are whole elsewhere, and
// nothing that was acknowledged is lost.
func TestShepherdRollouts(t *testing.T) {
	c := requireCluster(t)
	requireImages(t, c, images.QdrantRoot)
	d := installShepherd(t, c)
	d.sendLargeUpdates(t)

	evidence.Run(t, "first_install_without_a_restart", func(t *testing.T) {
		for _, pod := range d.Pods(t) {
			statuses := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
			require.Lenf(t, statuses, 3, "start, watch and the server of %s", pod.Name)
			for _, status := range statuses {
				assert.Zerof(t, status.RestartCount, "%s of %s", status.Name, pod.Name)
			}
		}
	})
	evidence.Run(t, "helm_test_and_commands", func(t *testing.T) {
		out := d.Test(t)
		assert.Contains(t, out, "ok")
		status, _, err := d.command(t.Context(), "status")
		require.NoError(t, err)
		for _, pod := range d.Pods(t) {
			assert.Contains(t, status, pod.Name)
		}
		t.Logf("shepherd status:\n%s", status)
	})
	l := d.fillLibrary(t)

	evidence.Run(t, "config_and_image_change", func(t *testing.T) {
		s := l.beginScene(t)
		d.roll(t, "performance: {maxSearchThreads: 2}", "image: {tag: v"+images.Version()+"}")
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "a_server_restarts_during_a_stuck_upgrade", func(t *testing.T) {
		if !c.NodesAreContainers() {
			t.Skip("SKIP: a server can be killed only where nodes are this machine's containers; unset E2E_KUBECONFIG")
		}
		s := l.beginSceneWith(t, d.beginSlowLedger(t, profileReplicas, profileConsistency))
		s.tolerated = math.MaxInt // two peers of three are away for a moment
		d.restartDuringAStuckUpgrade(t)
		s.requireNothingLost(t, 3)
	})

	// Pod 0 can't come back, and pod 2 is deleted: Kubernetes lets it go, the stop gate does not.
	evidence.Run(t, "held_back_while_another_pod_is_away", func(t *testing.T) {
		s := l.beginSceneWith(t, d.beginSlowLedger(t, profileReplicas, profileConsistency))
		away, next := d.Pods(t)[0], d.Pods(t)[2]
		step(t, away.Name+" can't come back", func() { d.keepAway(t, away) })
		step(t, next.Name+" is deleted, and it is held", func() {
			d.deletePod(t, next.Name)
			d.requireGoesOn(t, next, serves)
			d.awaitLog(t, next.Name, "shepherd-watch", timeouts.Request, "holding the stop")
			waiting, err := d.metric(t.Context(), next.Name, "shepherd_stop_wait_seconds")
			require.NoError(t, err)
			assert.Greater(t, waiting, 10.0, "a held stop says for how long")
			d.awaitEvent(t, "StopHeld", next.Name, "at most")
			s.requireWrites(t, "while it is held")
		})
		if c.NodesAreContainers() {
			step(t, "the sidecar of "+next.Name+" is killed, and the hook with it; process 1 of the server holds the stop", func() {
				require.NoError(t, c.Kill(t.Context(), d.namespace, next.Name, "shepherd-watch"))
				d.requireGoesOn(t, next, runs) // nobody answers the readiness probe
			})
		}
		step(t, away.Name+" may come back, and the stop ends", func() {
			require.NoError(t, c.Cordon(t.Context(), away.Spec.NodeName, false))
			_, err := c.WaitPodReplaced(t.Context(), d.namespace, next.Name, next.UID, timeouts.Rollout)
			require.NoError(t, err)
			d.WaitReady(t, 3)
		})
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "two_nodes_drained_at_once", func(t *testing.T) {
		s := l.beginScene(t)
		pods := d.Pods(t)[1:]
		require.Len(t, pods, 2)
		var drains sync.WaitGroup
		failed := make(chan error, len(pods))
		for _, pod := range pods {
			drains.Go(func() { failed <- d.maintain(t.Context(), pod) })
		}
		drains.Wait()
		close(failed)
		for err := range failed {
			require.NoError(t, err)
		}
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "all_pods_deleted_at_once", func(t *testing.T) {
		s := l.beginScene(t)
		pods := d.Pods(t)
		away := d.watchAway(t)
		step(t, "delete all, and they go one by one", func() {
			for _, pod := range pods {
				d.deletePod(t, pod.Name)
			}
			require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, "all pods replaced", func(ctx context.Context) error {
				running, left := 0, 0
				for _, pod := range pods {
					now, err := c.CoreV1().Pods(d.namespace).Get(ctx, pod.Name, metav1.GetOptions{})
					if apierrors.IsNotFound(err) {
						continue // gone, and the next one is not there yet
					}
					if err != nil {
						return err
					}
					if now.UID == pod.UID {
						left++
					}
					if k8s.Ready(now) {
						running++
					}
				}
				if left > 0 || running < len(pods) {
					return fmt.Errorf("%d of the old ones, %d ready", left, running)
				}
				return nil
			}))
		})
		away.requireOneByOne(t, 3)
		s.requireNothingLost(t, 3)
	})

	evidence.Run(t, "without_shepherd_and_with_it_again", func(t *testing.T) {
		s := l.beginScene(t)
		expectDenials(d.namespace) // a tend that is sent home finds its role gone
		d.shepherd = false
		d.roll(t)
		d.shepherd = true
		d.roll(t)
		s.requireNothingLost(t, 3)
	})

	// Last, for it leaves connections behind that nobody closes.
	evidence.Run(t, "a_node_cut_off_for_a_minute", func(t *testing.T) {
		if !c.NodesAreContainers() {
			t.Skip("SKIP: nodes can be cut off only where they are this machine's containers; unset E2E_KUBECONFIG")
		}
		// Two of three copies can't be on the side that is cut off. TestPartitions has one acknowledgement.
		s := l.beginScene(t)
		node := d.Pods(t)[1].Spec.NodeName
		step(t, node+" is cut off from the other workers", func() {
			restore, err := c.CutOff(t.Context(), node)
			require.NoError(t, err)
			begin := time.Now()
			t.Cleanup(restore)
			s.requireWrites(t, "while it is cut off")
			before := uids(d.Pods(t))
			require.NoError(t, k8s.Steady(t.Context(), timeouts.CutOff, "nobody is replaced", func(ctx context.Context) error {
				pods, err := c.Pods(ctx, d.namespace, d.Selector())
				if err == nil && !maps.Equal(before, uids(pods)) {
					err = fmt.Errorf("the pods were %v and are %v", before, uids(pods))
				}
				return err
			}))
			restore()
			// Clients who come in through the node that is cut off reach nobody else behind it, however often they try. The longer it
			// takes, the more do.
			s.tolerated = 10 * int(1+time.Since(begin)/time.Minute)
		})
		s.requireNothingLost(t, 3)
	})
}

func (d *deployment) restartDuringAStuckUpgrade(t *testing.T) {
	t.Helper()
	first := d.Pods(t)[0]
	step(t, "an upgrade to a missing image is stuck", func() {
		d.Upgrade(t, release.Chart, d.values(t, "image: {repository: missing.invalid/qdrant, pullPolicy: Never}"))
		d.awaitStatusText(t, "roll back")
	})
	step(t, "the server of "+first.Name+" is killed, and restarts on its revision", func() {
		require.NoError(t, d.cluster.Kill(t.Context(), d.namespace, first.Name, "qdrant"))
		require.NoError(t, k8s.Poll(t.Context(), timeouts.ClusterFormed, first.Name+" is ready again", func(ctx context.Context) error {
			pod, err := d.cluster.CoreV1().Pods(d.namespace).Get(ctx, first.Name, metav1.GetOptions{})
			if err != nil {
				return err
			}
			require.Equal(t, first.UID, pod.UID)
			require.Nil(t, pod.DeletionTimestamp)
			if pod.Status.ContainerStatuses[0].RestartCount == 0 || !k8s.Ready(pod) {
				return errors.New("not yet")
			}
			return nil
		}))
	})
	step(t, "a rollback ends it", func() {
		d.Rollback(t, 0)
		d.WaitReady(t, 3)
	})
}

// uids are the uids of pods, by name.
func uids(pods []corev1.Pod) map[string]types.UID {
	all := map[string]types.UID{}
	for _, pod := range pods {
		all[pod.Name] = pod.UID
	}
	return all
}

// roll upgrades with values that change every pod.
func (d *deployment) roll(t *testing.T, values ...string) {
	t.Helper()
	before := uids(d.Pods(t))
	step(t, fmt.Sprintf("helm upgrade with %q", values), func() {
		d.Upgrade(t, release.Chart, d.values(t, values...))
		d.WaitReady(t, 3)
	})
	for name, uid := range uids(d.Pods(t)) {
		require.NotEqualf(t, before[name], uid, "%s must have been replaced", name)
	}
}

// maintain drains the node of a pod as `kubectl drain` does, which asks again as long as the budget refuses, and gives the node back.
func (d *deployment) maintain(ctx context.Context, pod corev1.Pod) error {
	if err := d.cluster.Cordon(ctx, pod.Spec.NodeName, true); err != nil {
		return err
	}
	defer func() { _ = d.cluster.Cordon(context.WithoutCancel(ctx), pod.Spec.NodeName, false) }()
	err := k8s.Poll(ctx, timeouts.Rollout, "evicting "+pod.Name, func(ctx context.Context) error {
		return d.cluster.Evict(ctx, d.namespace, pod.Name)
	})
	if err != nil {
		return err
	}
	err = k8s.Poll(ctx, timeouts.PodGone, pod.Name+" is gone", func(ctx context.Context) error {
		now, err := d.cluster.CoreV1().Pods(d.namespace).Get(ctx, pod.Name, metav1.GetOptions{})
		if err == nil && now.UID == pod.UID {
			return errors.New("not yet")
		}
		if apierrors.IsNotFound(err) {
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := d.cluster.Cordon(ctx, pod.Spec.NodeName, false); err != nil {
		return err
	}
	_, err = d.cluster.WaitPodReplaced(ctx, d.namespace, pod.Name, pod.UID, timeouts.ClusterFormed)
	return err
}

// requireGoesOn fails if a pod's server stops within a few moments.
func (d *deployment) requireGoesOn(t *testing.T, was corev1.Pod, how func(*corev1.Pod) bool) {
	t.Helper()
	require.NoError(t, k8s.Steady(t.Context(), 3*timeouts.Settle, was.Name+" goes on running", func(ctx context.Context) error {
		pod, err := d.cluster.CoreV1().Pods(d.namespace).Get(ctx, was.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		if pod.UID != was.UID || !how(pod) {
			return errors.New("it was stopped")
		}
		return nil
	}))
}

//go:build e2e

package e2e

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestShepherdBadDays: Given a release under shepherd; When tend may not do what it has to, or has the wrong key; Then it says so in a line
// and a metric, changes nothing on a guess, the cluster serves on, and all is well once the cause is gone.
func TestShepherdBadDays(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	d := installShepherd(t, c)
	expectDenials(d.namespace)
	x := d.beginLedgerOf(t, 2, 1)

	evidence.Run(t, "no_permission", func(t *testing.T) {
		bindings := c.RbacV1().RoleBindings(d.namespace)
		binding, err := bindings.Get(t.Context(), "q-shepherd", metav1.GetOptions{})
		require.NoError(t, err)
		tend, err := d.tend(t.Context())
		require.NoError(t, err)
		before, err := d.metric(t.Context(), tend.Name, observationErrors)
		require.NoError(t, err)
		d.awaitGuardOpen(t) // what tend says last stays
		require.NoError(t, bindings.Delete(t.Context(), binding.Name, metav1.DeleteOptions{}))
		d.awaitTendSays(t, "forbidden")
		d.awaitMetric(t, observationErrors, timeouts.ClusterFormed, func(errors float64) bool { return errors > before })
		require.NoError(t, d.scaleAndBack(t))
		_, err = bindings.Create(t.Context(), &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Name: binding.Name, Namespace: d.namespace, Labels: binding.Labels, Annotations: binding.Annotations},
			RoleRef: binding.RoleRef, Subjects: binding.Subjects}, metav1.CreateOptions{})
		require.NoError(t, err)
		d.awaitPods(t, 3, timeouts.Drained)
		d.awaitOneCluster(t, 3)
	})

	evidence.Run(t, "wrong_key", func(t *testing.T) {
		right := d.keys["api-key"]
		d.keys["api-key"] = randomKey(t)
		d.writeSecret(t)
		d.killTend(t) // it reads the key when it starts
		d.keys["api-key"] = right
		d.awaitTendSays(t, "401")
		d.awaitMetric(t, observationErrors, timeouts.ClusterFormed, func(errors float64) bool { return errors > 0 })
		d.writeSecret(t)
		d.killTend(t)
		require.NoError(t, k8s.Poll(t.Context(), timeouts.ClusterFormed, "status answers", func(ctx context.Context) error {
			_, stderr, err := d.command(ctx, "status")
			if err != nil {
				err = errors.Join(err, errors.New(stderr))
			}
			return err
		}))
	})
	x.requireNothingLost(t, 3)
}

// observationErrors counts the looks of tend that failed.
const observationErrors = "shepherd_observation_errors_total"

// awaitTendSays waits until tend's log has a line with a word in it.
func (d *deployment) awaitTendSays(t *testing.T, word string) {
	t.Helper()
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ClusterFormed, "tend is there", func(ctx context.Context) error {
		_, err := d.tend(ctx)
		return err
	}))
	pod, err := d.tend(t.Context())
	require.NoError(t, err)
	d.awaitLog(t, pod.Name, "tend", timeouts.ClusterFormed, word)
}

// scaleAndBack asks for four pods, waits for the fourth, and asks for three again: with nobody to drain it, the fourth is held.
func (d *deployment) scaleAndBack(t *testing.T) error {
	if err := d.scale(t.Context(), 4); err != nil {
		return err
	}
	d.WaitReady(t, 4)
	// Nobody keeps what the guard asks up to date, and what it says last is that all is whole.
	if err := d.scale(t.Context(), 3); err != nil {
		return err
	}
	_, err := d.cluster.WaitPod(t.Context(), d.namespace, d.Fullname()+"-3", "asked to stop", timeouts.PodGone, func(pod *corev1.Pod) bool {
		return pod.DeletionTimestamp != nil
	})
	if err != nil {
		return err
	}
	return k8s.Steady(t.Context(), 2*timeouts.Settle, "the fourth pod is held", func(ctx context.Context) error {
		pod, err := d.cluster.CoreV1().Pods(d.namespace).Get(ctx, d.Fullname()+"-3", metav1.GetOptions{})
		if err == nil && (pod.DeletionTimestamp == nil || !serves(pod)) {
			err = errors.New("it must be asked to stop and go on serving: " + k8s.PodState(pod))
		}
		return err
	})
}

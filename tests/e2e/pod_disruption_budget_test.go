//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// testPodDisruptionBudget drains a node. As long as its pod is away, the PodDisruptionBudget refuses the eviction of another one.
func (d *deployment) testPodDisruptionBudget(t *testing.T) {
	c := d.cluster
	x := d.beginLedger(t)
	pods := d.Pods(t)
	node := pods[2].Spec.NodeName
	// The controller counts a pod some time after it has become ready.
	require.NoError(t, k8s.Poll(t.Context(), timeouts.PodRunning, "the budget allows one eviction", func(ctx context.Context) error {
		budget, err := c.PolicyV1().PodDisruptionBudgets(d.namespace).Get(ctx, d.Fullname(), metav1.GetOptions{})
		if err == nil && budget.Status.DisruptionsAllowed != 1 {
			err = fmt.Errorf("it allows %d", budget.Status.DisruptionsAllowed)
		}
		return err
	}))
	step(t, "drain "+node, func() {
		require.NoError(t, c.Cordon(t.Context(), node, true))
		t.Cleanup(func() { _ = c.Cordon(context.WithoutCancel(t.Context()), node, false) })
		require.NoError(t, c.Evict(t.Context(), d.namespace, pods[2].Name))
	})
	step(t, "the second eviction is refused", func() {
		err := c.Evict(t.Context(), d.namespace, pods[1].Name)
		require.Error(t, err)
		require.Truef(t, k8s.Refused(err), "refused by the budget, not for another reason: %v", err)
	})
	step(t, "the node is back, and so is its pod", func() {
		require.NoError(t, c.Cordon(t.Context(), node, false))
		_, err := c.WaitPodReplaced(t.Context(), d.namespace, pods[2].Name, pods[2].UID, timeouts.ClusterFormed)
		require.NoError(t, err)
	})
	x.requireNothingLost(t, 3)
}

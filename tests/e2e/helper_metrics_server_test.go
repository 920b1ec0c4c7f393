//go:build e2e

package e2e

import (
	"context"
	"testing"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// installMetricsServer gives a cluster metrics-server until the test ends. If it stayed, it would let the load of later
// tests change their number of pods.
func installMetricsServer(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	const manifest = "testdata/metrics-server.yaml"
	kubectl := release.Kubectl(c, metav1.NamespaceSystem)
	_, err := terratest.GetDeploymentContextE(t, t.Context(), kubectl, "metrics-server")
	if apierrors.IsNotFound(err) { // an existing cluster keeps its own
		terratest.KubectlApplyContext(t, t.Context(), kubectl, manifest)
		t.Cleanup(func() { terratest.KubectlDeleteContext(t, context.WithoutCancel(t.Context()), kubectl, manifest) })
	}
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ScaledUp, "the metrics API answers", func(ctx context.Context) error {
		nodes := schema.GroupVersionResource{Group: "metrics.k8s.io", Version: "v1beta1", Resource: "nodes"}
		list, err := c.Dynamic.Resource(nodes).List(ctx, metav1.ListOptions{})
		if err == nil && len(list.Items) == 0 {
			return apierrors.NewServiceUnavailable("it knows no node yet")
		}
		return err
	}))
}

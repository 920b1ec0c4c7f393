//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"testing"

	terratest "github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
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

// awaitCPUBelow waits until metrics-server says that the servers use less than so many millicores on average.
func (d *deployment) awaitCPUBelow(t *testing.T, millicores int64) {
	t.Helper()
	pods := d.Pods(t)
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ScaledUp, fmt.Sprintf("servers below %dm of CPU", millicores), func(ctx context.Context) error {
		var sum int64
		for _, pod := range pods {
			used, err := d.serverCPU(ctx, pod.Name)
			if err != nil {
				return err
			}
			sum += used
		}
		average := sum / int64(len(pods))
		if average >= millicores {
			return fmt.Errorf("they use %dm", average)
		}
		t.Logf("FIGURE a server uses %dm of CPU", average)
		return nil
	}))
}

// serverCPU returns the millicores that the server of a pod uses.
func (d *deployment) serverCPU(ctx context.Context, pod string) (int64, error) {
	pods := schema.GroupVersionResource{Group: "metrics.k8s.io", Version: "v1beta1", Resource: "pods"}
	object, err := d.cluster.Dynamic.Resource(pods).Namespace(d.namespace).Get(ctx, pod, metav1.GetOptions{})
	if err != nil {
		return 0, err
	}
	var metrics struct {
		Containers []struct {
			Name  string              `json:"name"`
			Usage corev1.ResourceList `json:"usage"`
		} `json:"containers"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &metrics); err != nil {
		return 0, fmt.Errorf("reading the metrics of %s: %w", pod, err)
	}
	for _, container := range metrics.Containers {
		if container.Name == k8s.Container {
			return container.Usage.Cpu().MilliValue(), nil
		}
	}
	return 0, fmt.Errorf("the metrics of %s lack the container %s", pod, k8s.Container)
}

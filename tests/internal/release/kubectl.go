//go:build e2e

package release

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/gruntwork-io/terratest/modules/k8s"
	"github.com/gruntwork-io/terratest/modules/logger"

	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// Kubectl returns the options of terratest's k8s for a namespace of the cluster. They name its kubeconfig, without which
// terratest would use the person's own.
func Kubectl(c *cluster.Cluster, namespace string) *k8s.KubectlOptions {
	options := k8s.NewKubectlOptions("", c.Kubeconfig, namespace)
	options.Logger = logger.Discard
	return options
}

// Kubectl returns the options of terratest's k8s for the namespace of the release.
func (r *Release) Kubectl() *k8s.KubectlOptions { return Kubectl(r.cluster, r.Namespace) }

// Forward opens a local port that leads to a port of a pod. NetworkPolicies do not apply, because the kubelet
// connects from within the pod. It ends with stop, with ctx, or with the pod. After a restart of the pod, open a new
// one.
func (r *Release) Forward(ctx context.Context, pod string, port int) (address string, stop func(), err error) {
	// A tunnel that chooses its own port holds a global lock, so one unreachable pod would block all tests.
	local, err := k8s.GetAvailablePortContextE(r.t, ctx)
	if err != nil {
		return "", nil, fmt.Errorf("choosing a port for pod %s/%s: %w", r.Namespace, pod, err)
	}
	tunnel := k8s.NewTunnelWithLogger(r.Kubectl(), k8s.ResourceTypePod, pod, local, port, logger.Discard)
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(ctx, tunnel.Close)

	opened := make(chan error, 1)
	go func() { opened <- tunnel.ForwardPortE(r.t) }() //nolint:contextcheck // it takes none, hence the goroutine
	select {
	case err = <-opened:
	case <-ctx.Done():
		err = ctx.Err()
	case <-time.After(timeouts.Request):
		err = context.DeadlineExceeded
	}
	if err != nil {
		cancel()
		return "", nil, fmt.Errorf("forwarding to pod %s/%s, port %d: %w", r.Namespace, pod, port, err)
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(local)), cancel, nil
}

package cluster

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// dropAll is the script that inserts or deletes the rules by which a node drops every packet. One command does it, so that
// the node is not half dead for seconds.
const dropAll = `for chain in FORWARD INPUT OUTPUT; do iptables --wait "$1" $chain --jump DROP; done`

// killPod is the script that kills the sandbox and the containers of the pod with a UID. Some of them have ended already.
const killPod = `ctr --namespace=k8s.io containers ls --quiet "labels.\"io.kubernetes.pod.uid\"==$1" |
	xargs -P 0 -n 1 ctr --namespace=k8s.io tasks kill --all --signal KILL || true`

// FreezeNode lets a node die as a machine in a cloud does: its processes stand still, and packets to it get no answer, not even
// a refusal. revive kills the pods of its StatefulSets, which so get other addresses, lets it go on, and waits until it is ready;
// further calls return the same result.
func (c *Cluster) FreezeNode(ctx context.Context, node string) (revive func() error, err error) {
	servers, err := c.CoreV1().Pods("").List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=" + node, LabelSelector: appsv1.StatefulSetPodNameLabel})
	if err != nil {
		return nil, fmt.Errorf("listing the pods of node %s: %w", node, err)
	}
	if err := c.OnNode(ctx, node, "sh", "-ec", dropAll, "-", "--insert"); err != nil {
		return nil, err
	}
	revive = sync.OnceValue(func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeouts.NodeReady)
		defer cancel()
		return c.reviveNode(ctx, node, servers.Items)
	})
	if _, err := c.docker(ctx, "pause", node); err != nil {
		return revive, fmt.Errorf("freezing node %s: %w", node, err)
	}
	return revive, nil
}

func (c *Cluster) reviveNode(ctx context.Context, node string, servers []corev1.Pod) error {
	began := time.Now()
	if _, err := c.docker(ctx, "unpause", node); err != nil {
		return fmt.Errorf("reviving node %s: %w", node, err)
	}
	// A server that went on would answer the requests from before its death.
	for _, pod := range servers {
		if err := c.OnNode(ctx, node, "sh", "-ec", killPod, "-", string(pod.UID)); err != nil {
			return err
		}
	}
	if err := c.OnNode(ctx, node, "sh", "-ec", dropAll, "-", "--delete"); err != nil {
		return err
	}
	return c.awaitNode(ctx, node, began)
}

// ControlPlaneTarget returns the target of a node port on the control plane, which no test stops.
func (c *Cluster) ControlPlaneTarget(ctx context.Context, nodePort int32) (string, error) {
	nodes, err := c.CoreV1().Nodes().List(ctx, metav1.ListOptions{LabelSelector: "node-role.kubernetes.io/control-plane"})
	if err != nil {
		return "", fmt.Errorf("listing the nodes of the control plane: %w", err)
	}
	for _, node := range nodes.Items {
		for _, address := range node.Status.Addresses {
			if address.Type == corev1.NodeInternalIP {
				return c.route(ctx, address.Address, strconv.Itoa(int(nodePort)))
			}
		}
	}
	return "", errNoEngine
}

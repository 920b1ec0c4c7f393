package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// errNoEngine: what is asked for needs the node's container.
var errNoEngine = errors.New("the nodes of this cluster are not containers of this machine's Docker engine; use a kind cluster")

// NodesAreContainers reports whether StopNode, StartNode and Kill work. They work on kind clusters of this machine.
func (c *Cluster) NodesAreContainers() bool { return c.provider != nil }

// pinAddons moves the DNS servers and the volume provisioner of a kind cluster to the control plane node, which no test
// stops. kind may put all their pods on one worker. If that worker is stopped, no name resolves and no claim binds for
// the five minutes that Kubernetes waits before it moves a pod.
func (c *Cluster) pinAddons(ctx context.Context) error {
	if c.provider == nil {
		return nil
	}
	patch := []byte(`{"spec":{"template":{"spec":{"nodeSelector":{"node-role.kubernetes.io/control-plane":""}}}}}`)
	addons := map[string]string{"coredns": metav1.NamespaceSystem, "local-path-provisioner": "local-path-storage"}
	for name, namespace := range addons {
		_, err := c.AppsV1().Deployments(namespace).Patch(ctx, name, types.StrategicMergePatchType, patch, metav1.PatchOptions{})
		if apierrors.IsNotFound(err) { // an existing cluster may have other add-ons
			delete(addons, name)
		} else if err != nil {
			return fmt.Errorf("moving Deployment %s/%s to the control plane: %w", namespace, name, err)
		}
	}
	for name, namespace := range addons {
		err := k8s.Poll(ctx, timeouts.NodeReady, "Deployment "+name+" on the control plane", func(ctx context.Context) error {
			addon, err := c.AppsV1().Deployments(namespace).Get(ctx, name, metav1.GetOptions{})
			if err != nil {
				return err
			}
			want, status := *addon.Spec.Replicas, addon.Status
			if status.ObservedGeneration < addon.Generation || status.Replicas != want || status.UpdatedReplicas != want || status.ReadyReplicas != want {
				return fmt.Errorf("of %d pods, %d are moved and %d are ready", status.Replicas, status.UpdatedReplicas, status.ReadyReplicas)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// StopNode stops a node at once, like a power failure: all its processes are killed, and its disk remains.
func (c *Cluster) StopNode(ctx context.Context, node string) error {
	if c.provider == nil {
		return errNoEngine
	}
	if _, err := c.docker(ctx, "kill", node); err != nil {
		return fmt.Errorf("stopping node %s: %w", node, err)
	}
	return nil
}

// StartNode starts a stopped node and waits until Kubernetes considers it ready. It does nothing for a running node,
// so it is suitable for t.Cleanup. Docker assigns the lowest free address, which is the old one unless another
// cluster was deleted meanwhile; targets of Expose then lack a node, and the log says so.
func (c *Cluster) StartNode(ctx context.Context, node string) error {
	if c.provider == nil {
		return errNoEngine
	}
	begin := time.Now()
	before := c.address(ctx, node)
	if _, err := c.docker(ctx, "start", node); err != nil {
		return fmt.Errorf("starting node %s: %w", node, err)
	}
	if err := c.awaitNode(ctx, node, begin); err != nil {
		return err
	}
	if after := c.address(ctx, node); after != before {
		c.log.Warn("a node came back with another address", "node", node, "before", before, "after", after)
	}
	return nil
}

// awaitNode waits until a node is ready after a moment at which its processes did not run.
func (c *Cluster) awaitNode(ctx context.Context, node string, since time.Time) error {
	// Shortly after a stop the node is still called ready; a later heartbeat tells that it really is back.
	err := k8s.Poll(ctx, timeouts.NodeReady, "a heartbeat of node "+node, func(ctx context.Context) error {
		lease, err := c.CoordinationV1().Leases(corev1.NamespaceNodeLease).Get(ctx, node, metav1.GetOptions{})
		if err != nil {
			return err
		}
		if lease.Spec.RenewTime == nil || !lease.Spec.RenewTime.After(since) {
			return fmt.Errorf("the last one is of %s", lease.Spec.RenewTime)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.WaitNode(ctx, node, true, timeouts.NodeReady)
}

// Pause suspends all processes of the cluster, so that they use no processor time. Resume continues them.
func (c *Cluster) Pause(ctx context.Context) error {
	nodes, err := c.Containers(ctx)
	if err != nil {
		return fmt.Errorf("pausing the cluster: %w", err)
	}
	if _, err := c.docker(ctx, append([]string{"pause"}, nodes...)...); err != nil {
		return fmt.Errorf("pausing the cluster: %w", err)
	}
	return nil
}

// Resume continues a paused cluster, and waits until all nodes are ready.
func (c *Cluster) Resume(ctx context.Context) error {
	begin := time.Now()
	nodes, err := c.Containers(ctx)
	if err != nil {
		return fmt.Errorf("resuming the cluster: %w", err)
	}
	if _, err := c.docker(ctx, append([]string{"unpause"}, nodes...)...); err != nil {
		return fmt.Errorf("resuming the cluster: %w", err)
	}
	for _, node := range nodes {
		if err := c.awaitNode(ctx, node, begin); err != nil {
			return fmt.Errorf("resuming the cluster: %w", err)
		}
	}
	return nil
}

func (c *Cluster) address(ctx context.Context, name string) string {
	workers, _ := c.Workers(ctx)
	for _, worker := range workers {
		if worker.Name == name {
			return worker.Address
		}
	}
	return ""
}

// CutOff disconnects a node and its pods from the other workers and their pods, in both directions. The control plane
// still reaches it, so Kubernetes does not notice. restore undoes this and can be called repeatedly.
func (c *Cluster) CutOff(ctx context.Context, node string) (restore func(), err error) {
	if c.provider == nil {
		return nil, errNoEngine
	}
	var others []string
	list, err := c.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("cutting off node %s: %w", node, err)
	}
	workers, err := c.Workers(ctx)
	if err != nil {
		return nil, fmt.Errorf("cutting off node %s: %w", node, err)
	}
	for _, worker := range workers {
		for _, other := range list.Items {
			if worker.Name != node && other.Name == worker.Name {
				others = append(append(others, worker.Address), other.Spec.PodCIDRs...)
			}
		}
	}
	rules := func(ctx context.Context, verb string) error {
		// One command, so that the cut is not a partial one for seconds.
		script := fmt.Sprintf(`for chain in FORWARD INPUT OUTPUT; do for direction in --source --destination; do
iptables --wait %s $chain $direction %s --jump DROP; done; done`, verb, strings.Join(others, ","))
		if _, err := c.docker(ctx, "exec", node, "sh", "-ec", script); err != nil {
			return fmt.Errorf("cutting off node %s: %w", node, err)
		}
		return nil
	}
	restore = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeouts.Request)
		defer cancel()
		if err := rules(ctx, "--delete"); err != nil {
			c.log.Error("a node may still be cut off", "node", node, "error", err)
		}
	})
	if err := rules(ctx, "--insert"); err != nil {
		restore()
		return nil, err
	}
	return restore, nil
}

// Kill sends SIGKILL to the first process of a container from the node. Inside the container the kernel protects
// process 1 from it.
func (c *Cluster) Kill(ctx context.Context, namespace, pod, container string) error {
	return c.Signal(ctx, namespace, pod, container, "KILL")
}

// Signal is Kill with any signal, such as STOP.
func (c *Cluster) Signal(ctx context.Context, namespace, pod, container, signal string) error {
	if c.provider == nil {
		return errNoEngine
	}
	found, err := c.CoreV1().Pods(namespace).Get(ctx, pod, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("signaling pod %s/%s: %w", namespace, pod, err)
	}
	id := containerID(found, container)
	if id == "" {
		return fmt.Errorf("signaling pod %s/%s: container %s does not run", namespace, pod, container)
	}
	// ctr, not crictl: kind itself needs it on every node.
	tasks, err := c.docker(ctx, "exec", found.Spec.NodeName, "ctr", "--namespace=k8s.io", "tasks", "ls")
	if err != nil {
		return fmt.Errorf("signaling pod %s/%s: %w", namespace, pod, err)
	}
	pid := ""
	for line := range strings.Lines(tasks) { // TASK PID STATUS
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == id {
			pid = fields[1]
		}
	}
	if pid == "" {
		return fmt.Errorf("signaling pod %s/%s: node %s has no task for container %s", namespace, pod, found.Spec.NodeName, id)
	}
	if _, err := c.docker(ctx, "exec", found.Spec.NodeName, "kill", "-"+signal, pid); err != nil {
		return fmt.Errorf("signaling pod %s/%s: %w", namespace, pod, err)
	}
	return nil
}

// KillSandbox makes the kubelet give a pod a new sandbox, as after a crash of the runtime. The pod keeps its volumes.
func (c *Cluster) KillSandbox(ctx context.Context, pod corev1.Pod) error {
	const script = `ctr --namespace=k8s.io containers ls --quiet "$1" | xargs -n 1 ctr --namespace=k8s.io tasks kill --signal KILL`
	filter := fmt.Sprintf(`labels."io.kubernetes.pod.uid"==%s,labels."io.cri-containerd.kind"==sandbox`, pod.UID)
	return c.OnNode(ctx, pod.Spec.NodeName, "sh", "-ec", script, "-", filter)
}

func containerID(pod *corev1.Pod, container string) string {
	// A sidecar is an init container.
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if status.Name == container && status.State.Running != nil {
			_, id, _ := strings.Cut(status.ContainerID, "://")
			return id
		}
	}
	return ""
}

// OnNode runs a command on a node.
func (c *Cluster) OnNode(ctx context.Context, node string, command ...string) error {
	if c.provider == nil {
		return errNoEngine
	}
	if _, err := c.docker(ctx, append([]string{"exec", node}, command...)...); err != nil {
		return fmt.Errorf("on node %s: %w", node, err)
	}
	return nil
}

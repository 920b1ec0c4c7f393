package kube

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// Node is the only node that can mount a local volume.
type Node struct {
	// Name is empty if the volume is not local.
	Name string
	// Gone is true if the node does not exist any more.
	Gone bool
	// Silent is since when its kubelet has not reported; zero if it reports or the node is gone.
	Silent time.Time
}

// ReadLocalVolumes makes the client find the nodes of local volumes. It needs the permissions to get PersistentVolumes
// and to get and list nodes in the whole cluster.
func (c *Client) ReadLocalVolumes() *Client {
	c.readLocalVolumes = true
	return c
}

// LocalNode returns the node of a local volume. The result is zero for a volume that several nodes can mount, such as
// a disk of a zone, and without ReadLocalVolumes.
func (c *Client) LocalNode(ctx context.Context, v Volume) (Node, error) {
	if !c.readLocalVolumes || v.Bound == "" {
		return Node{}, nil
	}
	ctx, cancel := bounded(ctx)
	defer cancel()
	volume, err := c.api.CoreV1().PersistentVolumes().Get(ctx, v.Bound, metav1.GetOptions{})
	if err != nil {
		return Node{}, fmt.Errorf("reading the volume of claim %s: %w", v.Claim, err)
	}
	label, name := pinnedTo(volume.Spec.NodeAffinity, v.SelectedNode)
	if name == "" {
		return Node{}, nil
	}
	node, err := c.findNode(ctx, label, name)
	switch {
	case err != nil:
		return Node{}, fmt.Errorf("reading the node of claim %s: %w", v.Claim, err)
	case node == nil:
		return Node{Name: name, Gone: true}, nil
	}
	found := Node{Name: node.Name}
	for _, condition := range node.Status.Conditions {
		// False is the word of a kubelet that lives.
		if condition.Type == corev1.NodeReady && condition.Status == corev1.ConditionUnknown {
			found.Silent = condition.LastTransitionTime.Time
		}
	}
	return found, nil
}

// findNode returns nil if no node has the value as its name or in the label. Both are needed: the label of the host name
// may differ from the name, and a node that has just registered lacks the labels of its storage drivers.
func (c *Client) findNode(ctx context.Context, label, value string) (*corev1.Node, error) {
	node, err := c.api.CoreV1().Nodes().Get(ctx, value, metav1.GetOptions{})
	if !IsNotFound(err) {
		return node, err
	}
	list, err := c.api.CoreV1().Nodes().List(ctx, metav1.ListOptions{LabelSelector: labels.Set{label: value}.String()})
	if err != nil || len(list.Items) == 0 {
		return nil, err
	}
	return &list.Items[0], nil
}

// pinnedTo returns the label and the value by which a volume names its only node; the value is empty if there is none.
// Storage drivers have labels of their own, so any label counts whose value is the node that the scheduler selected.
func pinnedTo(affinity *corev1.VolumeNodeAffinity, selected string) (label, value string) {
	if affinity == nil || affinity.Required == nil || len(affinity.Required.NodeSelectorTerms) != 1 {
		return "", ""
	}
	for _, e := range affinity.Required.NodeSelectorTerms[0].MatchExpressions {
		if e.Operator == corev1.NodeSelectorOpIn && len(e.Values) == 1 && (e.Key == corev1.LabelHostname || e.Values[0] == selected) {
			return e.Key, e.Values[0]
		}
	}
	return "", ""
}

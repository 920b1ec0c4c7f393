package kube

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// podsOfStatefulSets selects the pods of all StatefulSets by their label; the names show which belong to this one.
const podsOfStatefulSets = "statefulset.kubernetes.io/pod-name"

// StatefulSet reads the StatefulSet. If it does not exist, the result has Gone set, and there is no error.
func (c *Client) StatefulSet(ctx context.Context) (StatefulSet, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	object, err := c.api.AppsV1().StatefulSets(c.names.Namespace).Get(ctx, c.names.StatefulSet, metav1.GetOptions{})
	if err != nil && !IsNotFound(err) {
		return StatefulSet{}, fmt.Errorf("reading statefulset %s: %w", c.names.StatefulSet, err)
	}
	set := StatefulSet{Gone: true}
	if err == nil {
		set = readStatefulSet(object)
	}
	set.NamespaceEnding, err = c.namespaceEnding(ctx)
	return set, err
}

// namespaceEnding reads the release's namespace. A Role in that namespace can grant this.
func (c *Client) namespaceEnding(ctx context.Context) (bool, error) {
	namespace, err := c.api.CoreV1().Namespaces().Get(ctx, c.names.Namespace, metav1.GetOptions{})
	if IsNotFound(err) {
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading namespace %s: %w", c.names.Namespace, err)
	}
	return namespace.DeletionTimestamp != nil, nil
}

// Pod reads a pod by name. If there is none, IsNotFound reports true for the error.
func (c *Client) Pod(ctx context.Context, name string) (Pod, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	object, err := c.api.CoreV1().Pods(c.names.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return Pod{}, fmt.Errorf("reading pod %s: %w", name, err)
	}
	pods := []Pod{readPod(c.names, object)}
	c.addZones(ctx, pods)
	return pods[0], nil
}

// Pods returns the StatefulSet's pods in order of their ordinals. It includes pods with such a name that the
// StatefulSet does not own, because they answer at the same address.
func (c *Client) Pods(ctx context.Context) ([]Pod, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	list, err := c.api.CoreV1().Pods(c.names.Namespace).List(ctx, metav1.ListOptions{LabelSelector: podsOfStatefulSets})
	if err != nil {
		return nil, fmt.Errorf("listing pods: %w", err)
	}
	return c.ownPods(ctx, pointers(list.Items)), nil
}

// pointers returns the items of a list in the form in which a cache has them.
func pointers[T any](items []T) []*T {
	list := make([]*T, len(items))
	for i := range items {
		list[i] = &items[i]
	}
	return list
}

func (c *Client) ownPods(ctx context.Context, objects []*corev1.Pod) []Pod {
	var pods []Pod
	for _, object := range objects {
		if c.names.Ordinal(object.Name) < 0 || object.Name != c.names.Pod(c.names.Ordinal(object.Name)) {
			continue
		}
		pods = append(pods, readPod(c.names, object))
	}
	slices.SortFunc(pods, func(a, b Pod) int { return cmp.Compare(a.Ordinal, b.Ordinal) })
	c.addZones(ctx, pods)
	return pods
}

// addZones adds the zones that the pods' labels do not have. After an error it reads no other node: one API server
// answers for all of them, and each call may wait for its whole timeout.
func (c *Client) addZones(ctx context.Context, pods []Pod) {
	if !c.readNodes {
		return
	}
	failed := ""
	for i := range pods {
		pod := &pods[i]
		if pod.Zone != "" || pod.Node == "" {
			continue
		}
		zone, known := c.knownZone(pod.Node)
		if !known && failed == "" {
			var err error
			if zone, err = c.zone(ctx, pod.Node); err != nil {
				failed = err.Error()
			}
		}
		pod.Zone = zone
		if !known {
			pod.ZoneUnknown = failed
		}
	}
}

func (c *Client) knownZone(node string) (zone string, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	zone, known = c.zones[node]
	return zone, known
}

// zone reads a node, which is done once if it has a zone: nodes do not move between zones, and a new node with the same
// name is in the same zone. A node that has just joined may have no zone yet.
func (c *Client) zone(ctx context.Context, node string) (string, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	object, err := c.api.CoreV1().Nodes().Get(ctx, node, metav1.GetOptions{})
	if IsNotFound(err) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("reading the zone of node %s: %w", node, err)
	}
	zone := object.Labels[corev1.LabelTopologyZone]
	if zone != "" {
		c.mu.Lock()
		c.zones[node] = zone
		c.mu.Unlock()
	}
	return zone, nil
}

// Claims reads the data claims of the ordinals below upTo by name, and omits those that do not exist. A claim with an
// invalid annotation has Unreadable set; it must never count as unmarked.
func (c *Client) Claims(ctx context.Context, upTo int) ([]Claim, error) {
	var claims []Claim
	for ordinal := range upTo {
		claim, found, err := c.Claim(ctx, ordinal)
		if err != nil && !IsUnreadable(err) {
			return nil, err
		}
		if found {
			claims = append(claims, claim.readable(err))
		}
	}
	return claims, nil
}

// Claim reads the data claim of an ordinal, and reports whether it exists. If an annotation is invalid, IsUnreadable
// reports true for the error.
func (c *Client) Claim(ctx context.Context, ordinal int) (claim Claim, found bool, err error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	name := c.names.Claim(ordinal)
	object, err := c.api.CoreV1().PersistentVolumeClaims(c.names.Namespace).Get(ctx, name, metav1.GetOptions{})
	if IsNotFound(err) {
		return Claim{}, false, nil
	}
	if err != nil {
		return Claim{}, false, fmt.Errorf("reading claim %s: %w", name, err)
	}
	claim, err = readClaim(c.names, object)
	return claim, true, err
}

func (c *Client) ownClaims(objects []*corev1.PersistentVolumeClaim, upTo int) []Claim {
	var claims []Claim
	for _, object := range objects {
		ordinal := c.names.Ordinal(object.Name)
		if ordinal < 0 || ordinal >= upTo || object.Name != c.names.Claim(ordinal) {
			continue
		}
		claim, err := readClaim(c.names, object)
		claims = append(claims, claim.readable(err))
	}
	slices.SortFunc(claims, func(a, b Claim) int { return cmp.Compare(a.Ordinal, b.Ordinal) })
	return claims
}

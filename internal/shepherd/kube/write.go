package kube

import (
	"context"
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// AnnotateClaim sets annotations of an ordinal's data claim; a nil value removes one. It keeps all other annotations.
func (c *Client) AnnotateClaim(ctx context.Context, ordinal int, annotations map[string]*string) error {
	name := c.names.Claim(ordinal)
	if err := c.patchClaim(ctx, name, annotating(annotations), metav1.PatchOptions{}); err != nil {
		return fmt.Errorf("annotating claim %s: %w", name, err)
	}
	return nil
}

func annotating(annotations map[string]*string) map[string]any {
	return map[string]any{"metadata": map[string]any{"annotations": annotations}}
}

func (c *Client) patchClaim(ctx context.Context, name string, patch map[string]any, options metav1.PatchOptions) error {
	ctx, cancel := bounded(ctx)
	defer cancel()
	text, err := json.Marshal(patch)
	if err == nil {
		_, err = c.api.CoreV1().PersistentVolumeClaims(c.names.Namespace).Patch(ctx, name, types.MergePatchType, text, options)
	}
	return err
}

// DeletePod deletes the pod with this name and UID. It does not delete another pod that has replaced it. If the pod
// is already gone, it returns nil.
func (c *Client) DeletePod(ctx context.Context, name, uid string) error {
	return c.deletePod(ctx, name, uid, nil)
}

// ForceDeletePod is DeletePod without waiting for the kubelet. The containers may still run then.
func (c *Client) ForceDeletePod(ctx context.Context, name, uid string) error {
	return c.deletePod(ctx, name, uid, new(int64))
}

func (c *Client) deletePod(ctx context.Context, name, uid string, grace *int64) error {
	ctx, cancel := bounded(ctx)
	defer cancel()
	options := metav1.DeleteOptions{GracePeriodSeconds: grace, Preconditions: &metav1.Preconditions{UID: new(types.UID(uid))}}
	if err := c.api.CoreV1().Pods(c.names.Namespace).Delete(ctx, name, options); err != nil && !IsNotFound(err) {
		return fmt.Errorf("deleting pod %s: %w", name, err)
	}
	return nil
}

package kube

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// DataTemplate is the name of the claim template of the data volume.
const DataTemplate = "qdrant-storage"

// templateNames are the claim templates that the chart can have.
var templateNames = [...]string{DataTemplate, "qdrant-snapshots", "qdrant-audit"}

// Template is a claim template of the StatefulSet.
type Template struct {
	Name string
	// Class is the StorageClass; it is empty if the template names none.
	Class string
	// Size is in bytes.
	Size int64
}

// Template returns a claim template by its name. It is zero if the StatefulSet has no such template.
func (s StatefulSet) Template(name string) Template {
	if i := slices.Index(templateNames[:], name); i >= 0 {
		return s.Templates[i]
	}
	return Template{}
}

// Volume describes the storage behind any claim of the StatefulSet. Claim has what shepherd records on a data claim.
type Volume struct {
	// Claim, UID and ResourceVersion are those of the claim.
	Claim, UID, ResourceVersion string
	Template                    string
	Ordinal                     int
	Class                       string
	// Bound is the name of the PersistentVolume; it is empty while the claim is pending.
	Bound string
	// SelectedNode is the node for which the volume was provisioned; it is empty if that is unknown.
	SelectedNode string
	Deleting     bool
	// Requested and Capacity are in bytes. Capacity is lower while the volume grows.
	Requested, Capacity int64
	// ResizePending is since when the device has its new size and the file system does not; zero otherwise.
	ResizePending time.Time
	// Refused is why the API server did not let the claim grow, Failed why the driver could not do it.
	Refused, Failed string
}

// Below reports whether the volume should grow to the size of a template. One of another class is left for a replacement.
func (v Volume) Below(t Template) bool {
	return v.Bound != "" && !v.Deleting && v.Requested < t.Size && v.OfClass(t)
}

// OfClass reports whether the volume has the class of a template. Any class fits a template without one.
func (v Volume) OfClass(t Template) bool { return t.Class == "" || t.Class == v.Class }

// Quantity returns bytes as Kubernetes writes them, such as 10Gi or 10G.
func Quantity(bytes int64) string {
	binary, decimal := resource.NewQuantity(bytes, resource.BinarySI).String(), resource.NewQuantity(bytes, resource.DecimalSI).String()
	if len(decimal) < len(binary) {
		return decimal
	}
	return binary
}

// Volumes returns the volumes of all claims of the StatefulSet, by ordinal and then by name.
func (c *Client) Volumes(ctx context.Context) ([]Volume, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	list, err := c.api.CoreV1().PersistentVolumeClaims(c.names.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("listing claims: %w", err)
	}
	return c.ownVolumes(pointers(list.Items)), nil
}

func (c *Client) ownVolumes(objects []*corev1.PersistentVolumeClaim) []Volume {
	var volumes []Volume
	for _, object := range objects {
		for _, template := range templateNames {
			pod, found := strings.CutPrefix(object.Name, template+"-")
			if ordinal := c.names.Ordinal(pod); found && ordinal >= 0 && pod == c.names.Pod(ordinal) {
				volumes = append(volumes, readVolume(object, template, ordinal))
			}
		}
	}
	slices.SortFunc(volumes, func(a, b Volume) int { return cmp.Or(cmp.Compare(a.Ordinal, b.Ordinal), cmp.Compare(a.Claim, b.Claim)) })
	return volumes
}

func readTemplate(object corev1.PersistentVolumeClaim) Template {
	t := Template{Name: object.Name, Size: object.Spec.Resources.Requests.Storage().Value()}
	if class := object.Spec.StorageClassName; class != nil {
		t.Class = *class
	}
	return t
}

func readVolume(object *corev1.PersistentVolumeClaim, template string, ordinal int) Volume {
	spec := readTemplate(*object)
	v := Volume{
		Claim: object.Name, UID: string(object.UID), ResourceVersion: object.ResourceVersion, Template: template, Ordinal: ordinal,
		Class: spec.Class, Requested: spec.Size, Capacity: object.Status.Capacity.Storage().Value(), Deleting: object.DeletionTimestamp != nil,
		SelectedNode: object.Annotations["volume.kubernetes.io/selected-node"], Refused: object.Annotations[protocol.AnnotationGrowthRefused],
	}
	if object.Status.Phase == corev1.ClaimBound {
		v.Bound = object.Spec.VolumeName
	}
	for _, condition := range object.Status.Conditions {
		switch {
		case condition.Status != corev1.ConditionTrue:
		case condition.Type == corev1.PersistentVolumeClaimFileSystemResizePending:
			v.ResizePending = condition.LastTransitionTime.Time
		case condition.Type == corev1.PersistentVolumeClaimControllerResizeError, condition.Type == corev1.PersistentVolumeClaimNodeResizeError:
			v.Failed = cmp.Or(condition.Message, string(condition.Type))
		}
	}
	return v
}

// Grow raises the request of a claim to a size in bytes. It fails if the claim has changed since it was read, so it
// never lowers a request that a person has just raised. If the API server refuses the size, Grow records why on the claim.
func (c *Client) Grow(ctx context.Context, v Volume, size int64) error {
	patch := growth(size)
	patch["metadata"] = map[string]any{"resourceVersion": v.ResourceVersion, "annotations": map[string]any{protocol.AnnotationGrowthRefused: nil}}
	err := c.patchClaim(ctx, v.Claim, patch, metav1.PatchOptions{})
	if err == nil {
		return nil
	}
	if IsRefused(err) && err.Error() != v.Refused {
		// The caller reports the refusal, so a failure to record it adds nothing.
		_ = c.patchClaim(ctx, v.Claim, annotating(map[string]*string{protocol.AnnotationGrowthRefused: new(err.Error())}), metav1.PatchOptions{})
	}
	return fmt.Errorf("growing claim %s to %s: %w", v.Claim, Quantity(size), err)
}

// TryGrow asks the API server whether a claim could grow to a size in bytes, and changes nothing. IsRefused reports true
// for the error if it could not.
func (c *Client) TryGrow(ctx context.Context, v Volume, size int64) error {
	return c.patchClaim(ctx, v.Claim, growth(size), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
}

func growth(size int64) map[string]any {
	return map[string]any{"spec": map[string]any{"resources": map[string]any{"requests": map[string]any{"storage": Quantity(size)}}}}
}

// DeleteClaim deletes the claim of a volume. It does not delete another claim that has replaced it. If the claim is
// already gone, it returns nil.
func (c *Client) DeleteClaim(ctx context.Context, v Volume) error {
	ctx, cancel := bounded(ctx)
	defer cancel()
	options := metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: new(types.UID(v.UID))}}
	if err := c.api.CoreV1().PersistentVolumeClaims(c.names.Namespace).Delete(ctx, v.Claim, options); err != nil && !IsNotFound(err) {
		return fmt.Errorf("deleting claim %s: %w", v.Claim, err)
	}
	return nil
}

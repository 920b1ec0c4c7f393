package volumesnapshot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

const (
	// labelRetained marks the PersistentVolumes that a restore in place has kept. Its value is the name of the StatefulSet.
	labelRetained = "qdrant-shepherd.io/retained-v1"
	// annotationPolicy has the reclaim policy that such a volume had.
	annotationPolicy = "qdrant-shepherd.io/reclaim-policy"
)

// vacate deletes claims and keeps their volumes: with some drivers, the snapshots of a volume are deleted with it.
func (c Client) vacate(ctx context.Context, o RestoreOptions, old []kube.Volume) error {
	// The deletion of a claim that a pod uses could not be taken back.
	pods, err := kube.New(c.Core, o.To).Pods(ctx)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(pods, func(pod kube.Pod) bool { return !pod.Deleting }); i >= 0 {
		return fmt.Errorf("pod %s still runs on its claim: delete the pods first", pods[i].Name)
	}
	claims := c.Core.CoreV1().PersistentVolumeClaims(o.To.Namespace)
	var dryRun []string
	if o.DryRun {
		dryRun = []string{metav1.DryRunAll}
	}
	for _, v := range old {
		// Also of a claim that is not Bound at the moment.
		claim, err := claims.Get(ctx, v.Claim, metav1.GetOptions{})
		if err == nil {
			err = c.retain(ctx, claim.Spec.VolumeName, o.To.StatefulSet, dryRun)
		}
		if err != nil {
			return fmt.Errorf("retaining the PersistentVolume of claim %s, before any claim is deleted: %w", v.Claim, err)
		}
	}
	return each(ctx, len(old), 5*time.Minute, func(ctx context.Context, i int) error {
		name := old[i].Claim
		err := claims.Delete(ctx, name, metav1.DeleteOptions{DryRun: dryRun, Preconditions: metav1.NewUIDPreconditions(old[i].UID)})
		if err != nil && !kube.IsNotFound(err) {
			return fmt.Errorf("deleting claim %s: %w", name, err)
		}
		return wait.Until(ctx, "the deletion of claim "+name, wait.Options{Every: poll}, func(ctx context.Context) error {
			_, err := claims.Get(ctx, name, metav1.GetOptions{})
			if o.DryRun || kube.IsNotFound(err) {
				return nil
			}
			if err != nil {
				return err
			}
			return errors.New("a pod still uses it: repeat the command when that is gone")
		})
	})
}

func (c Client) retain(ctx context.Context, name, statefulSet string, dryRun []string) error {
	if name == "" {
		return nil
	}
	volume, err := c.Core.CoreV1().PersistentVolumes().Get(ctx, name, metav1.GetOptions{})
	switch {
	case kube.IsNotFound(err):
		return nil
	case err != nil:
		return err
	case volume.Labels[labelRetained] == "":
		metav1.SetMetaDataAnnotation(&volume.ObjectMeta, annotationPolicy, string(volume.Spec.PersistentVolumeReclaimPolicy))
	}
	metav1.SetMetaDataLabel(&volume.ObjectMeta, labelRetained, statefulSet)
	volume.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimRetain
	_, err = c.Core.CoreV1().PersistentVolumes().Update(ctx, volume, metav1.UpdateOptions{DryRun: dryRun})
	return err
}

// Reclaim gives the volumes that restores in place have kept their reclaim policy back, and returns them. It refuses until all
// pods are ready on restored claims.
func (c Client) Reclaim(ctx context.Context) (reclaimed []corev1.PersistentVolume, err error) {
	set, err := c.Core.AppsV1().StatefulSets(c.Names.Namespace).Get(ctx, c.Names.StatefulSet, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("the old volumes stay until the release is installed: %w", err)
	}
	if ready := set.Status.ReadyReplicas; ready == 0 || ready < *set.Spec.Replicas {
		return nil, fmt.Errorf("the old volumes stay, because %d of %d pods are ready: repeat the command when all are", ready, *set.Spec.Replicas)
	}
	// After a restore that was interrupted, a release would start on empty claims.
	first, err := c.Core.CoreV1().PersistentVolumeClaims(c.Names.Namespace).Get(ctx, c.Names.Claim(0), metav1.GetOptions{})
	if err != nil || first.Spec.DataSource == nil {
		return nil, errors.Join(fmt.Errorf("the old volumes stay, because claim %s is not from a snapshot: repeat the restore", c.Names.Claim(0)), err)
	}
	list, err := c.Core.CoreV1().PersistentVolumes().List(ctx, metav1.ListOptions{LabelSelector: labelRetained + "=" + c.Names.StatefulSet})
	if err != nil {
		return nil, fmt.Errorf("listing the retained PersistentVolumes: %w", err)
	}
	for _, volume := range list.Items {
		if volume.Spec.ClaimRef == nil || volume.Spec.ClaimRef.Namespace != c.Names.Namespace {
			continue
		}
		volume.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimPolicy(volume.Annotations[annotationPolicy])
		delete(volume.Labels, labelRetained)
		if _, err := c.Core.CoreV1().PersistentVolumes().Update(ctx, &volume, metav1.UpdateOptions{}); err != nil {
			return reclaimed, fmt.Errorf("setting the reclaim policy of PersistentVolume %s: %w", volume.Name, err)
		}
		reclaimed = append(reclaimed, volume)
	}
	return reclaimed, nil
}

// MarkOrphans sets SourceGone. A VolumeSnapshot stays ready to use even if its driver has deleted the data with the volume.
func (c Client) MarkOrphans(ctx context.Context, sets Sets) error {
	claims, err := c.Core.CoreV1().PersistentVolumeClaims(c.Names.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return fmt.Errorf("listing the claims: %w", err)
	}
	for i, set := range sets {
		for ordinal := range set.Peers {
			sets[i].SourceGone = sets[i].SourceGone || !slices.ContainsFunc(claims.Items, func(claim corev1.PersistentVolumeClaim) bool {
				return claim.Name == c.Names.Claim(ordinal) && !claim.CreationTimestamp.After(set.Created)
			})
		}
	}
	return nil
}

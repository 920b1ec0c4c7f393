package chart

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	podsecurity "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
)

// restricted judges pods as the admission of a namespace does that enforces the Pod Security Standard of this name.
var restricted = func() func(*metav1.ObjectMeta, *corev1.PodSpec) policy.AggregateCheckResult {
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		panic(fmt.Sprintf("reading the Pod Security checks: %v", err))
	}
	level := podsecurity.LevelVersion{Level: podsecurity.LevelRestricted, Version: podsecurity.LatestVersion()}
	return func(meta *metav1.ObjectMeta, spec *corev1.PodSpec) policy.AggregateCheckResult {
		return policy.AggregateCheckResults(evaluator.EvaluatePod(level, meta, spec))
	}
}()

// tokenVolume is the volume that a service account's token is projected into, and tokenPath is where client-go looks
// for it.
const (
	tokenVolume = "shepherd-token"
	tokenPath   = "/var/run/secrets/kubernetes.io/serviceaccount"
)

// pods: restricted, the token in shepherd's containers alone, every volume mounted and every mount with a volume.
func (f *findings) pods(o Objects) {
	for _, w := range o.workloads() {
		f.pod(o, w.object, w.meta, w.pod, w.claims)
	}
	for _, object := range o.All {
		if account, ok := object.Typed.(*corev1.ServiceAccount); ok && (account.AutomountServiceAccountToken == nil || *account.AutomountServiceAccountToken) {
			f.addf(object, "mounts its token into pods")
		}
	}
}

func (f *findings) pod(o Objects, object Object, meta *metav1.ObjectMeta, pod *corev1.PodSpec, claims []string) {
	if verdict := restricted(meta, pod); !verdict.Allowed {
		f.addf(object, "is not restricted: %s", verdict.ForbiddenDetail())
	}
	if pod.AutomountServiceAccountToken == nil || *pod.AutomountServiceAccountToken {
		f.addf(object, "mounts a service account's token")
	}

	volumes := slices.Clone(claims)
	for _, volume := range pod.Volumes {
		if slices.Contains(volumes, volume.Name) {
			f.addf(object, "has two volumes called %s", volume.Name)
		}
		volumes = append(volumes, volume.Name)
		if volume.ConfigMap != nil && !o.Has("ConfigMap", volume.ConfigMap.Name) {
			f.addf(object, "has a volume of ConfigMap %s, which is not rendered", volume.ConfigMap.Name)
		}
		for _, source := range projected(volume) {
			if source.ServiceAccountToken != nil && volume.Name != tokenVolume {
				f.addf(object, "projects a service account's token into volume %s", volume.Name)
			}
		}
	}

	names := map[string]bool{}
	mounted := map[string]bool{}
	for _, container := range slices.Concat(pod.InitContainers, pod.Containers) {
		if names[container.Name] {
			f.addf(object, "has two containers called %s", container.Name)
		}
		names[container.Name] = true
		// The standard does not ask for this one; the chart promises it.
		if context := container.SecurityContext; context == nil || context.ReadOnlyRootFilesystem == nil || !*context.ReadOnlyRootFilesystem {
			f.addf(object, "container %s may write to its root file system", container.Name)
		}
		paths := map[string]bool{}
		for _, mount := range container.VolumeMounts {
			if !slices.Contains(volumes, mount.Name) {
				f.addf(object, "container %s mounts %s, and there is no such volume", container.Name, mount.Name)
			}
			if paths[mount.MountPath] {
				f.addf(object, "container %s mounts two volumes at %s", container.Name, mount.MountPath)
			}
			paths[mount.MountPath] = true
			mounted[mount.Name] = true
			if mount.Name != tokenVolume {
				continue
			}
			if container.Image != o.shepherd {
				f.addf(object, "container %s has a service account's token, and its image is not shepherd's", container.Name)
			}
			if !mount.ReadOnly || mount.MountPath != tokenPath {
				f.addf(object, "container %s mounts the token at %s, or may write there", container.Name, mount.MountPath)
			}
		}
		for _, variable := range container.Env {
			if variable.Value != "" && secretName.MatchString(variable.Name) && !slices.Contains(namesOfSecrets, variable.Name) {
				f.addf(object, "container %s has %s in clear", container.Name, variable.Name)
			}
		}
	}
	for _, volume := range volumes {
		if !mounted[volume] {
			f.addf(object, "volume %s is mounted by no container", volume)
		}
	}
}

func projected(volume corev1.Volume) []corev1.VolumeProjection {
	if volume.Projected == nil {
		return nil
	}
	return volume.Projected.Sources
}

package kube

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// Diagnose returns what Kubernetes knows of why a pod is not ready, with the next step; "" if it knows no cause.
func Diagnose(pod *corev1.Pod) string {
	if ready(pod) || pod.DeletionTimestamp != nil {
		return ""
	}
	for _, c := range pod.Status.Conditions {
		switch {
		case c.Type != corev1.PodScheduled || c.Status != corev1.ConditionFalse:
		case strings.Contains(strings.ToLower(c.Message), "persistentvolumeclaim") || strings.Contains(c.Message, "volumes to bind") || strings.Contains(c.Message, "VolumeBinding"):
			return "a claim is not bound (" + c.Message + "); check its storage class with kubectl describe pvc"
		default:
			return "it is unschedulable (" + c.Message + "); add a node, or lower its requests or constraints"
		}
	}
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if cause := diagnoseContainer(pod.Name, status); cause != "" {
			return cause
		}
	}
	return ""
}

func diagnoseContainer(pod string, status corev1.ContainerStatus) string {
	waiting, ended := cmp.Or(status.State.Waiting, &corev1.ContainerStateWaiting{}), cmp.Or(status.State.Terminated, status.LastTerminationState.Terminated)
	switch {
	case status.Ready:
		return ""
	case strings.Contains(waiting.Reason, "Image"):
		return fmt.Sprintf("the image %s cannot be pulled (%s); check its name and imagePullSecrets", status.Image, waiting.Reason)
	case strings.HasPrefix(waiting.Reason, "CreateContainer"):
		return fmt.Sprintf("container %s cannot be created (%s); provide what it lacks", status.Name, waiting.Message)
	case ended != nil && ended.Reason == "OOMKilled":
		return fmt.Sprintf("container %s ran out of memory; raise its memory limit with helm upgrade", status.Name)
	case ended != nil && ended.ExitCode != 0 && status.State.Running == nil:
		return fmt.Sprintf("container %s exited with code %d%s; see kubectl logs %s --container %[1]s", status.Name, ended.ExitCode, refusalIn(ended.Message), pod)
	}
	return ""
}

// refusalIn returns the reason that the chart's start script has logged, after a colon, or "".
func refusalIn(logTail string) string {
	_, rest, found := strings.Cut(logTail, " start: not starting")
	if !found {
		return ""
	}
	reason, _, _ := strings.Cut(rest, "\n")
	return reason
}

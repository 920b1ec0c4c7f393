package kube

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// serverContainer is the name of Qdrant's container in the chart.
const serverContainer = "qdrant"

func readStatefulSet(object *appsv1.StatefulSet) StatefulSet {
	s := StatefulSet{
		UID:      string(object.UID),
		Replicas: replicasOf(object),
		Deleting: object.DeletionTimestamp != nil,
		Paused:   set(object.Annotations[protocol.AnnotationPaused]),
		Updating: updating(object),
	}
	if object.Status.ObservedGeneration >= object.Generation {
		s.Revision = object.Status.UpdateRevision
	}
	s.Partition = partitionOf(object)
	s.OnDelete = object.Spec.UpdateStrategy.Type == appsv1.OnDeleteStatefulSetStrategyType
	s.Orphaning = s.Deleting && slices.Contains(object.Finalizers, metav1.FinalizerOrphanDependents)
	for _, template := range object.Spec.VolumeClaimTemplates {
		if i := slices.Index(templateNames[:], template.Name); i >= 0 {
			s.Templates[i] = readTemplate(template)
		}
	}
	return s
}

// set reports whether an annotation switches something on.
func set(text string) bool { return text != "" && text != "false" }

func replicasOf(object *appsv1.StatefulSet) int {
	if object.Spec.Replicas == nil {
		return 1 // the default of the API
	}
	return int(*object.Spec.Replicas)
}

func partitionOf(object *appsv1.StatefulSet) int {
	update := object.Spec.UpdateStrategy.RollingUpdate
	if update == nil || update.Partition == nil {
		return 0
	}
	return int(*update.Partition)
}

// updating reports whether a rollout is in progress: the controller has not seen the latest spec, or a pod is not
// ready or does not have its revision yet. Pods below a partition keep the old revision.
func updating(object *appsv1.StatefulSet) bool {
	status, replicas := object.Status, replicasOf(object)
	latest := max(0, replicas-partitionOf(object))
	return status.ObservedGeneration < object.Generation ||
		int(status.Replicas) != replicas ||
		int(status.ReadyReplicas) < replicas ||
		int(status.UpdatedReplicas) < latest
}

func readPod(names Names, object *corev1.Pod) Pod {
	pod := Pod{
		Name:     object.Name,
		UID:      string(object.UID),
		Ordinal:  names.Ordinal(object.Name),
		Revision: object.Labels[appsv1.ControllerRevisionHashLabelKey],
		Ready:    ready(object),
		Deleting: object.DeletionTimestamp != nil,
		Starting: starting(object),
		IP:       object.Status.PodIP,
		Node:     object.Spec.NodeName,
		Zone:     object.Labels[corev1.LabelTopologyZone],
		Created:  object.CreationTimestamp.Time,
		Cause:    Diagnose(object),
		Changed:  changed(object),
	}
	if reasons := strings.ReplaceAll(object.Annotations[protocol.AnnotationStopNow], " ", ""); reasons != "" {
		pod.StopNow = strings.Split(reasons, ",")
	}
	pod.Version = ServerVersion(object.Spec)
	if seconds := object.Spec.TerminationGracePeriodSeconds; seconds != nil {
		pod.Grace = time.Duration(*seconds) * time.Second
	}
	if seconds := object.DeletionGracePeriodSeconds; seconds != nil {
		pod.DeletionGrace = time.Duration(*seconds) * time.Second
	}
	if owner := metav1.GetControllerOf(object); owner != nil && owner.Kind == "StatefulSet" {
		pod.OwnerUID = string(owner.UID)
	}
	for _, status := range object.Status.ContainerStatuses {
		if status.Name == serverContainer {
			pod.Restarts = int(status.RestartCount)
			pod.Crashing = crashing(status)
			pod.Waiting = status.State.Waiting != nil
			pod.Loading = status.State.Running != nil && status.Started != nil && !*status.Started
		}
	}
	return pod
}

// ServerVersion returns the version in the tag of the server's image. It is unknown if the tag has none, or there is no server.
func ServerVersion(pod corev1.PodSpec) serverversion.Minor {
	for _, container := range pod.Containers {
		if container.Name == serverContainer {
			reference, _, _ := strings.Cut(container.Image, "@")
			_, tag, _ := strings.Cut(reference[strings.LastIndex(reference, "/")+1:], ":")
			return serverversion.Parse(tag)
		}
	}
	return serverversion.Minor{}
}

func ready(object *corev1.Pod) bool {
	for _, condition := range object.Status.Conditions {
		if condition.Type == corev1.PodReady {
			return condition.Status == corev1.ConditionTrue
		}
	}
	return false
}

func changed(object *corev1.Pod) time.Time {
	times := []time.Time{{}}
	for _, condition := range object.Status.Conditions {
		if condition.Type == corev1.PodReady {
			times = append(times, condition.LastTransitionTime.Time)
		}
	}
	for _, status := range object.Status.InitContainerStatuses {
		if running := status.State.Running; running != nil {
			times = append(times, running.StartedAt.Time)
		}
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

// starting reports whether an init container has yet to end before the server runs. A sidecar is listed with the init
// containers, but never ends.
func starting(object *corev1.Pod) bool {
	ended := map[string]bool{}
	for _, status := range object.Status.InitContainerStatuses {
		ended[status.Name] = status.State.Terminated != nil && status.State.Terminated.ExitCode == 0
	}
	for _, container := range object.Spec.InitContainers {
		sidecar := container.RestartPolicy != nil && *container.RestartPolicy == corev1.ContainerRestartPolicyAlways
		if !sidecar && !ended[container.Name] {
			return true
		}
	}
	return false
}

// crashing reports whether a container has ended, or waits to be restarted after it ended. A container that waits for
// its image has not ended before.
func crashing(status corev1.ContainerStatus) bool {
	return status.State.Terminated != nil ||
		status.State.Waiting != nil && status.LastTerminationState.Terminated != nil
}

func readClaim(names Names, object *corev1.PersistentVolumeClaim) (Claim, error) {
	claim := Claim{
		Name:       object.Name,
		UID:        string(object.UID),
		Ordinal:    names.Ordinal(object.Name),
		Verdict:    object.Annotations[protocol.AnnotationVerdict],
		VerdictPod: object.Annotations[protocol.AnnotationVerdictPod],
		Version:    serverversion.Parse(object.Annotations[protocol.AnnotationVersion]),
		Held:       set(object.Annotations[protocol.AnnotationHold]),
		Survivor:   protocol.ParseSurvivor(object.Annotations[protocol.AnnotationSurvivor]),
		Forced:     protocol.ParseForcedStop(object.Annotations[protocol.AnnotationForcedStop]),
		HeldStop:   protocol.ParseHeldStop(object.Annotations[protocol.AnnotationHeldStop]),
		CopiedFor:  object.Annotations[protocol.AnnotationCopiedFor],
		Isolation:  protocol.ParseIsolation(object.Annotations[protocol.AnnotationIsolation]),

		Certificates: certs.ParseReport(object.Annotations[protocol.AnnotationCertificates]),
	}
	claim.Survived = claim.Survivor.Asked != 0 && object.Annotations[protocol.AnnotationSurvived] == strconv.FormatInt(claim.Survivor.Asked, 10)
	claim.UnfencedUntil, _ = time.Parse(time.RFC3339, object.Annotations[protocol.AnnotationUnfencedUntil]) // any other text lifts nothing
	// The sidecar replaces any other text by the record on its volume, and any other time clears nothing.
	claim.LoneWrites, _ = protocol.ParseLoneWrites(object.Annotations[protocol.AnnotationLoneWrites])
	claim.LoneWritesCleared, _ = time.Parse(time.RFC3339, object.Annotations[protocol.AnnotationLoneWritesCleared])
	claim.MutePeers = protocol.ParseLostPeers(object.Annotations[protocol.AnnotationMutePeers])
	claim.LostPeers = protocol.ParseLostPeers(object.Annotations[protocol.AnnotationLostPeers])
	claim.UncleanStart, _ = time.Parse(time.RFC3339, object.Annotations[protocol.AnnotationUncleanStart]) // any other text is none
	claim.PendingEntry = protocol.ParseEntry(object.Annotations[protocol.AnnotationPendingEntry])
	claim.Free, claim.Size = parseSpace(object.Annotations[protocol.AnnotationSpace])
	var err error
	if claim.Peer, err = peerAnnotation(object, protocol.AnnotationPeer); err != nil {
		return claim, err
	}
	if claim.Drained, err = peerAnnotation(object, protocol.AnnotationDrained); err != nil {
		return claim, err
	}
	if claim.Retired, err = peerAnnotation(object, protocol.AnnotationRetired); err != nil {
		return claim, err
	}
	if text, found := object.Annotations[protocol.AnnotationRestored]; found {
		claim.Restored = &protocol.Restored{}
		if json.Unmarshal([]byte(text), claim.Restored) != nil || claim.Restored.ID == "" {
			return claim, &unreadable{claim: object.Name, annotation: protocol.AnnotationRestored, text: text, wanted: "record of a restore"}
		}
	}
	if text, found := object.Annotations[protocol.AnnotationStarts]; found {
		claim.Starts, err = strconv.Atoi(text)
		if err != nil || claim.Starts < 0 {
			return claim, &unreadable{claim: object.Name, annotation: protocol.AnnotationStarts, text: text, wanted: "number of starts"}
		}
	}
	return claim, nil
}

// SpaceText is the value of AnnotationSpace.
func SpaceText(free, size uint64) string { return fmt.Sprintf("%d/%d", free, size) }

// parseSpace returns zeros for a value that no pod has written: the space is then unknown, until it is measured again.
func parseSpace(text string) (free, size int64) {
	if _, err := fmt.Sscanf(text, "%d/%d", &free, &size); err != nil || free < 0 || size < free {
		return 0, 0
	}
	return free, size
}

func peerAnnotation(object *corev1.PersistentVolumeClaim, key string) (clusterapi.PeerID, error) {
	text, found := object.Annotations[key]
	if !found {
		return 0, nil
	}
	if text == protocol.FoundingText && key == protocol.AnnotationPeer {
		return protocol.Founding, nil
	}
	id, err := strconv.ParseUint(text, 10, 64)
	if err != nil || id == 0 {
		return 0, &unreadable{claim: object.Name, annotation: key, text: text, wanted: "peer id"}
	}
	return clusterapi.PeerID(id), nil
}

// readable returns the claim, or, if its annotations could not be read, only its name and the error.
func (c Claim) readable(err error) Claim {
	if err == nil {
		return c
	}
	return Claim{Name: c.Name, UID: c.UID, Ordinal: c.Ordinal, Unreadable: err.Error()}
}

// unreadable is the error for an annotation with an invalid value.
type unreadable struct{ claim, annotation, text, wanted string }

func (u *unreadable) Error() string {
	return fmt.Sprintf("reading claim %s: annotation %s is %q, which is not a %s", u.claim, u.annotation, u.text, u.wanted)
}

// IsUnreadable reports whether the error means that a claim has an annotation with an invalid value.
func IsUnreadable(err error) bool {
	var u *unreadable
	return errors.As(err, &u)
}

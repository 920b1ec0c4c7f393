package decide

import (
	"cmp"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// tooSmall reports whether a claim in use requests less than its template. The claim of a pod that was scaled away grows
// when the pod comes back.
func (f Snapshot) tooSmall(v kube.Volume) bool {
	return v.Ordinal < f.StatefulSet.Replicas && v.Below(f.StatefulSet.Template(v.Template))
}

// Pending says how a volume differs from its template, and whether it will stay so until an operator acts. It returns "" if
// there is no difference.
func (f Snapshot) Pending(v kube.Volume) (text string, blocked bool) {
	template := f.StatefulSet.Template(v.Template)
	pod, _ := f.Pod(v.Ordinal)
	switch {
	case v.Deleting:
		return "is being deleted", false
	case v.Bound == "":
		return "has no volume yet", false
	case f.tooSmall(v) && v.Refused != "":
		return fmt.Sprintf("cannot grow to %s: %s", kube.Quantity(template.Size), v.Refused), true
	case f.tooSmall(v):
		return "is smaller than its template of " + kube.Quantity(template.Size), false
	case v.Capacity < v.Requested && v.Failed != "":
		return fmt.Sprintf("cannot grow to %s: %s", kube.Quantity(v.Requested), v.Failed), true
	case !v.ResizePending.IsZero():
		return fmt.Sprintf("waits for its file system to grow to %s", kube.Quantity(v.Requested)), pod.Ready && pod.Created.After(v.ResizePending)
	case v.Capacity < v.Requested:
		return "grows to " + kube.Quantity(v.Requested), false
	case template.Size > 0 && (!v.OfClass(template) || v.Requested > template.Size):
		return fmt.Sprintf("would be %s of class %s after shepherd replace", kube.Quantity(template.Size), cmp.Or(template.Class, v.Class)), false
	}
	return "", false
}

// blockedGrowth reports the claims that do not reach their size.
func blockedGrowth(f Snapshot) []Note {
	var notes []Note
	for _, v := range f.Volumes {
		if text, blocked := f.Pending(v); blocked {
			notes = append(notes, Note{Reason: GrowthBlocked, Subject: v.Claim, Text: fmt.Sprintf("claim %s %s", v.Claim, text), Warning: true})
		}
	}
	return notes
}

// resizes returns the task to replace one pod whose file system grows only when it is mounted again. Every driver reports
// that for a moment, so it must have lasted. A pod that is younger has had its restart.
func resizes(f Snapshot, p topology.ClusterState, s Settings) []Task {
	if !s.Grow || !restartable(f, p) {
		return nil
	}
	for _, v := range f.Volumes {
		if pod, running := f.Pod(v.Ordinal); running && pod.Created.Before(v.ResizePending) && p.At.Sub(v.ResizePending) >= s.ResizeRestartAfter {
			return []Task{deletePod{pod: pod, description: describe("deleting pod %s so that the file system of claim %s grows", pod.Name, v.Claim)}}
		}
	}
	return nil
}

// Growth returns the tasks that raise the requests of claims to the sizes of their templates. They need neither the state
// of the cluster nor confirmation: servers whose volumes are full may not answer.
func Growth(f Snapshot, s Settings) (list []Task) {
	if !s.Grow || f.StatefulSet.Paused || Stopping(f.StatefulSet) != "" {
		return nil
	}
	for _, v := range f.Volumes {
		if f.tooSmall(v) {
			size := f.StatefulSet.Template(v.Template).Size
			list = append(list, growClaim{v, size, describe("growing claim %s from %s to %s", v.Claim, kube.Quantity(v.Requested), kube.Quantity(size))})
		}
	}
	return list
}

package decide

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// keptPods returns the task to replace one pod that stays unready on an old revision, although the new one works. The
// guard refuses that deletion to Kubernetes, which replaces no other pod meanwhile.
func keptPods(f Snapshot, p topology.ClusterState) []Task {
	set := f.StatefulSet
	tried := slices.ContainsFunc(f.Pods, func(pod kube.Pod) bool { return pod.Revision == set.Revision })
	quorum, _ := p.Quorum() // without it, no revision becomes ready
	fails := quorum && slices.ContainsFunc(f.Pods, func(pod kube.Pod) bool { return pod.Revision == set.Revision && !pod.Ready })
	proceeds := slices.ContainsFunc(f.Pods, func(pod kube.Pod) bool { return pod.Deleting })
	manual := set.OnDelete || set.Paused
	if !tried || fails || proceeds || manual {
		return nil
	}
	for _, pod := range f.Pods {
		if set.Outdated(pod) && !pod.Starting && unreadyFor(pod, p.At) >= slowStart {
			return []Task{deletePod{pod: pod, description: describe("deleting pod %s so that it gets revision %s: it stays unready on the old one", pod.Name, set.Revision)}}
		}
	}
	return nil
}

func unreadyFor(pod kube.Pod, now time.Time) time.Duration {
	if pod.Ready {
		return 0
	}
	return now.Sub(cmp.Or(pod.Changed, pod.Created))
}

// failingRevision reports a pod of the new revision that Kubernetes cannot run, while others have the old one.
func failingRevision(f Snapshot, now time.Time) []Note {
	set := f.StatefulSet
	if !slices.ContainsFunc(f.Pods, func(pod kube.Pod) bool { return pod.Revision != set.Revision }) {
		return nil
	}
	for _, pod := range f.Pods {
		fails := pod.Cause != "" && !pod.Deleting && unreadyFor(pod, now) >= time.Minute
		if pod.Revision == set.Revision && fails {
			text := fmt.Sprintf("revision %s fails in pod %s: %s; unless that ends by itself, roll back, because any pod "+
				"that is lost meanwhile gets that revision too (docs/operations/rollback.md)", set.Revision, pod.Name, pod.Cause)
			return []Note{{Reason: RolloutStuck, Subject: set.Revision, Text: text, Warning: true}}
		}
	}
	return nil
}

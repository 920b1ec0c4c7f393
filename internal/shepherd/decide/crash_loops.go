package decide

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// CrashLoops returns the task to replace one pod that crashes on an old revision, so that an upgrade with the remedy reaches
// it. That needs no majority: servers with equal shares of the data run out of memory together.
func CrashLoops(f Snapshot, p topology.ClusterState) []Task {
	if Stopping(f.StatefulSet) != "" {
		return nil
	}
	var crashing []kube.Pod
	for ordinal := range f.StatefulSet.Replicas {
		pod, found := f.Pod(ordinal)
		answers := slices.ContainsFunc(p.ByPod(pod.Name), func(m topology.Member) bool { return m.Answers })
		if !found || holdsUpReplacements(f.StatefulSet, pod, answers, stable(p, pod)) {
			return nil
		}
		if !answers && f.StatefulSet.ReplacesFirst(pod) {
			crashing = append(crashing, pod)
		}
	}
	if len(crashing) == 0 {
		return keptPods(f, p)
	}
	pod := crashing[0]
	return []Task{deletePod{pod: pod, description: describe("deleting pod %s so that it gets revision %s: its server crashes on the old one", pod.Name, f.StatefulSet.Revision)}}
}

// holdsUpReplacements reports whether a pod is being replaced, or has yet to show that the new revision works. Without a
// majority no pod becomes ready, so a server that answers at its first start, or has run for a while, has shown that too.
func holdsUpReplacements(set kube.StatefulSet, pod kube.Pod, answers, stable bool) bool {
	if pod.Deleting && !answers {
		return true
	}
	works := pod.Ready || stable || answers && pod.Restarts == 0
	return pod.Revision == set.Revision && !works
}

// stableAfter is how long a server must run until the kubelet, too, forgets its crashes.
const stableAfter = 10 * time.Minute

func stable(p topology.ClusterState, pod kube.Pod) bool {
	return slices.ContainsFunc(p.ByPod(pod.Name), func(m topology.Member) bool {
		return m.Reported && p.At.Sub(m.Started) >= stableAfter
	})
}

package watch

import (
	"context"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// ForCrashLoop holds the stop of a rollout while tend replaces a pod that crashes on the old revision.
const ForCrashLoop Reason = "crash_loop"

// lookAtSilentPods returns the other pods whose servers do not answer, and those that the stop waits for already, if a
// rollout replaces this pod. One that cannot be read, as between its deletion and its successor, has only its name.
func (w *watcher) lookAtSilentPods(ctx context.Context, s *stop) []kube.Pod {
	if !s.told.set.Outdated(s.told.pod) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	names := slices.Clone(s.crashLoops)
	for _, silent := range s.picture.Silent {
		other := silent.Ordinal != w.ordinal && silent.Ordinal < s.told.set.Replicas
		if other && !slices.Contains(names, silent.Pod) {
			names = append(names, silent.Pod)
		}
	}
	var pods []kube.Pod
	for _, name := range names {
		pod, err := w.options.Kubernetes.Pod(ctx, name)
		if err != nil {
			pod = kube.Pod{Name: name}
		}
		pods = append(pods, pod)
	}
	return pods
}

// noteCrashLoops returns the pods that this stop waits for: those that tend replaces first, and their successors until
// they are ready.
func noteCrashLoops(before []string, set kube.StatefulSet, silent []kube.Pod) (pods []string) {
	for _, pod := range silent {
		if set.ReplacesFirst(pod) || slices.Contains(before, pod.Name) && !pod.Ready {
			pods = append(pods, pod.Name)
		}
	}
	return pods
}

package decide

import (
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// A crash-looping pod is replaced, so that its start decides again, after crashRestarts restarts and at most once per
// crashAge.
const (
	crashRestarts = 3
	crashAge      = 5 * time.Minute
)

// staleStarts returns tasks for pods whose start decided on facts that have changed. Init containers do not run again
// when the server restarts, so only a new pod decides again.
func staleStarts(f Snapshot, p topology.ClusterState) []Task {
	var list []Task
	for _, pod := range f.Pods {
		if pod.Deleting || pod.Starting || pod.Ordinal < 0 || pod.Ordinal >= f.StatefulSet.Replicas {
			continue
		}
		// The start of a new pod would wait, because it reads the same claim.
		if f.unreadable(pod.Ordinal) != "" {
			continue
		}
		if why := stale(f, p, pod); why != "" {
			list = append(list, deletePod{pod: pod, description: describe("deleting pod %s so that a new pod decides how to start: %s", pod.Name, why)})
		}
	}
	return list
}

func stale(f Snapshot, p topology.ClusterState, pod kube.Pod) string {
	crashes := pod.Crashing && pod.Restarts >= crashRestarts && p.At.Sub(pod.Created) >= crashAge
	if crashes && !f.StatefulSet.Outdated(pod) { // CrashLoops decides when a pod may get another revision
		return fmt.Sprintf("its server has ended %d times", pod.Restarts)
	}
	claim, found := f.claim(pod.Ordinal)
	for _, m := range p.ByPod(pod.Name) {
		// Without the mark the start could not tell the removed peer's volume from another peer's, and would only
		// wait. It does not matter whether the peer's consensus still runs: a peer that missed its removal never
		// learns of it, lists all peers, and keeps disturbing the leader by standing for election.
		removed := m.Answers && !p.Joined(m.ID) && !KnownByOthers(p, m.ID)
		marked := found && claim.Peer == m.ID
		if removed && marked {
			return fmt.Sprintf("peer %d was removed from the cluster", m.ID)
		}
	}
	return ""
}

// renewals returns the task to replace one pod whose server uses a certificate that was renewed. The next one follows
// when all servers run again.
func renewals(f Snapshot, p topology.ClusterState) []Task {
	if !restartable(f, p) {
		return nil
	}
	for _, claim := range f.Claims {
		pod, running := f.Pod(claim.Ordinal)
		if running && claim.Certificates.Restart && claim.Certificates.Pod == pod.UID {
			return []Task{deletePod{pod: pod, description: describe("deleting pod %s so that its server reads the new certificates", pod.Name)}}
		}
	}
	return nil
}

// restartable reports whether all servers run, so that one of them may be restarted.
func restartable(f Snapshot, p topology.ClusterState) bool {
	waits := func(pod kube.Pod) bool { return !pod.Ready || pod.Deleting || pod.Starting }
	return !f.StatefulSet.Updating && allThere(f, p) && !slices.ContainsFunc(f.Pods, waits)
}

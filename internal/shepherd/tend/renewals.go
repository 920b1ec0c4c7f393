package tend

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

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

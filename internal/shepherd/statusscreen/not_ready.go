package statusscreen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// NotReady says why a pod is not ready, and what to do.
type NotReady struct {
	Pod   string `json:"pod"`
	Cause string `json:"cause"`
}

func notReady(f decide.Snapshot) (list []NotReady) {
	for _, pod := range f.Pods {
		var claim kube.Claim
		if i := slices.IndexFunc(f.Claims, func(c kube.Claim) bool { return c.Ordinal == pod.Ordinal }); i >= 0 {
			claim = f.Claims[i]
		}
		if !pod.Ready {
			list = append(list, NotReady{pod.Name, causeOf(pod, claim)})
		}
	}
	return list
}

func causeOf(pod kube.Pod, claim kube.Claim) string {
	start := protocol.ParseStartDecision(claim.Verdict)
	switch {
	case pod.Deleting:
		return "it is stopping; if that lasts, see kubectl logs " + pod.Name + " --container shepherd-watch"
	case pod.Starting && start.Verdict.Waits() && claim.VerdictPod == pod.UID:
		return "its start waits: " + start.Why
	// The sidecar reports only changes of half the reserve, so a full volume can show that much.
	case claim.Size > 0 && claim.Free <= plan.Reserve(claim.Size)/2:
		return strings.TrimSuffix(fmt.Sprintf("its disk is full, with %s free at the last measurement; raise persistence.data.size; %s", Size(claim.Free), pod.Cause), "; ")
	case pod.Cause != "":
		return pod.Cause
	case pod.Starting || pod.Waiting:
		return "its containers are starting; if that lasts, see kubectl describe pod " + pod.Name
	}
	return "its server is loading or recovering its shards, or is out of reach; see kubectl logs " + pod.Name + " --container shepherd-watch"
}

package watch

import (
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Marks returns the annotations to set on a claim (a nil value removes one) after this peer was seen alive on it, and
// a sentence if the existing annotations are wrong. For a claim without a mark it returns none: tend marks all such
// claims together.
func Marks(claim kube.Claim, me clusterapi.PeerID, p topology.ClusterState, ready bool) (annotations map[string]*string, problem string) {
	annotations = map[string]*string{}
	switch {
	case claim.Peer == me:
	case claim.Peer == protocol.Founding && p.Live(me):
		text := protocol.PeerText(me)
		annotations[protocol.AnnotationPeer] = &text
	case claim.Marked() && claim.Peer != protocol.Founding:
		// Only a person can decide which of the two is right.
		problem = fmt.Sprintf("claim %s belongs to peer %s, but peer %s runs on it; if that is correct, annotate the claim with %s=%s",
			claim.Name, claim.Peer, me, protocol.AnnotationPeer, me)
	}
	if ready && claim.Drained != 0 && claim.Drained != me {
		annotations[protocol.AnnotationDrained] = nil
	}
	if ready && strings.HasPrefix(claim.Verdict, "wait-") {
		annotations[protocol.AnnotationVerdict], annotations[protocol.AnnotationVerdictPod] = nil, nil
	}
	return annotations, problem
}

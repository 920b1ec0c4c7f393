package decide

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func lostPeerNotes(f Snapshot, p topology.ClusterState) (notes []Note) {
	const consequence = ", so new connections of %s to it fail at once"
	for _, m := range p.Members {
		lost, mute := f.witnesses(m, lostPeers), f.witnesses(m, mutePeers)
		switch {
		case len(lost) > 0:
			notes = append(notes, Note{Reason: PeerLost, Subject: m.String(), Text: fmt.Sprintf(
				"%s is lost: a majority of the sidecars finds its pod silent"+consequence, m, strings.Join(lost, ", "))})
		case len(mute) > 0:
			notes = append(notes, Note{Reason: PeerMute, Subject: m.String(), Text: fmt.Sprintf(
				"%s is mute: a majority of the sidecars finds that its server accepts connections and does not react"+consequence, m, strings.Join(mute, ", "))})
		}
	}
	return notes
}

// IsLost reports whether a majority of the sidecars finds the pod of a peer silent, and it does not answer tend either.
func (f Snapshot) IsLost(m topology.Member) bool { return len(f.witnesses(m, lostPeers)) > 0 }

func lostPeers(claim kube.Claim) protocol.LostPeers { return claim.LostPeers }
func mutePeers(claim kube.Claim) protocol.LostPeers { return claim.MutePeers }

// witnesses returns the pods whose sidecars report a peer. There are none if it answers, because a sidecar may be unable to
// withdraw its report.
func (f Snapshot) witnesses(m topology.Member, reportOf func(kube.Claim) protocol.LostPeers) (pods []string) {
	for _, claim := range f.Claims {
		pod, found := f.Pod(claim.Ordinal)
		current := found && reportOf(claim).Pod == pod.UID
		if current && !m.Answers && slices.Contains(reportOf(claim).Ordinals, m.Ordinal) {
			pods = append(pods, pod.Name)
		}
	}
	return pods
}

// UncleanStarts returns when each peer last started after a power loss, if it ever has. A skipped entry counts as one of all
// peers: while the consensus stood still, no replica could become Dead for a write that it missed.
func (f Snapshot) UncleanStarts() map[clusterapi.PeerID]time.Time {
	starts, skipped := map[clusterapi.PeerID]time.Time{}, f.lastSkip()
	for _, claim := range f.Claims {
		if last := slices.MaxFunc([]time.Time{claim.UncleanStart, skipped}, time.Time.Compare); !last.IsZero() {
			starts[claim.Peer] = last
		}
	}
	return starts
}

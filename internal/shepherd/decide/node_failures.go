package decide

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// lostPeerNotes leaves out a peer that answers, because a sidecar may be unable to withdraw its report.
func lostPeerNotes(f Snapshot, p topology.ClusterState) (notes []Note) {
	for _, m := range p.Members {
		witnesses := findLost(f, m.Ordinal)
		if m.Answers || len(witnesses) == 0 {
			continue
		}
		notes = append(notes, Note{Reason: PeerLost, Subject: m.String(), Text: fmt.Sprintf(
			"%s is lost: a majority of the sidecars finds its pod silent, so new connections of %s to it fail at once", m, strings.Join(witnesses, ", "))})
	}
	return notes
}

// findLost returns the pods whose sidecars report an ordinal as lost.
func findLost(f Snapshot, ordinal int) (pods []string) {
	for _, claim := range f.Claims {
		pod, found := f.Pod(claim.Ordinal)
		if found && claim.LostPeers.Pod == pod.UID && slices.Contains(claim.LostPeers.Ordinals, ordinal) {
			pods = append(pods, pod.Name)
		}
	}
	return pods
}

// UncleanStarts returns when each peer last started after a power loss, if it ever has.
func (f Snapshot) UncleanStarts() map[clusterapi.PeerID]time.Time {
	starts := map[clusterapi.PeerID]time.Time{}
	for _, claim := range f.Claims {
		if !claim.UncleanStart.IsZero() {
			starts[claim.Peer] = claim.UncleanStart
		}
	}
	return starts
}

package decide

import (
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// liftedFor is how long a fence is reported after its end. A pod that was cut off from the API server too reports it only then.
const liftedFor = 15 * time.Minute

// Fenced reports whether the sidecar of an ordinal says now that its server is fenced. Such a peer has its data, and comes back
// by itself.
func (f Snapshot) Fenced(ordinal int, now time.Time) bool {
	claim, _ := f.claim(ordinal)
	return claim.Isolation.Current(now) && claim.Isolation.IsFenced()
}

func fenceNotes(f Snapshot, now time.Time) (notes []Note) {
	for _, claim := range f.Claims {
		pod, found := f.Pod(claim.Ordinal)
		switch report := claim.Isolation; {
		case !found:
		case f.Fenced(claim.Ordinal, now):
			notes = append(notes, Note{Reason: PeerFenced, Warning: true, Text: fmt.Sprintf(
				"the server of pod %s is fenced since %s: %s; %s", pod.Name, report.Fenced.Format(time.RFC3339), report.Why, endOf(report))})
		case now.Sub(report.Lifted) < liftedFor:
			notes = append(notes, Note{Reason: FenceLifted, Text: fmt.Sprintf(
				"the server of pod %s was fenced for %s, until %s: %s",
				pod.Name, report.Lifted.Sub(report.Fenced).Round(time.Second), report.Lifted.Format(time.RFC3339), report.Why)})
		}
	}
	return notes
}

func endOf(fence protocol.Isolation) string {
	if fence.Alone {
		return "it starts again when the pod has left the Services, and is ready once it knows a leader"
	}
	return "it starts again when the pod reaches its peers"
}

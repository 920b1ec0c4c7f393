package protocol

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Annotations of claims and of the StatefulSet.
const (
	// AnnotationPeer on a data claim: the id of the peer whose state is on the volume. Its presence shows that a
	// cluster was formed.
	AnnotationPeer = "qdrant-shepherd.io/peer-id"
	// AnnotationStarts on a data claim: how often a pod has started or stopped on the volume. The volume has the same
	// number in a file; a volume whose number is lower is an old copy.
	AnnotationStarts = "qdrant-shepherd.io/starts"
	// AnnotationVerdict on a data claim: the decision of the last start and its reason; see StartDecision.
	AnnotationVerdict = "qdrant-shepherd.io/verdict"
	// AnnotationVerdictPod on a data claim: the UID of the pod whose start wrote the verdict.
	AnnotationVerdictPod = "qdrant-shepherd.io/verdict-pod"
	// AnnotationDrained on a data claim: the id of the peer that was drained and removed; its volume has no data that
	// is needed.
	AnnotationDrained = "qdrant-shepherd.io/drained"
	// AnnotationRetired on a data claim: the id of the peer that is being replaced. Its pod stops only after the peer has
	// left the cluster, and no new peer starts on the volume, because the claim is about to be deleted.
	AnnotationRetired = "qdrant-shepherd.io/retired"
	// AnnotationRestored on a data claim: the volume comes from a set of volume snapshots, and no server has run on it
	// yet; see Restored.
	AnnotationRestored = "qdrant-shepherd.io/restored"
	// AnnotationGrowthRefused on any claim: why the API server did not let it grow to the size of its template.
	AnnotationGrowthRefused = "qdrant-shepherd.io/growth-refused"
	// AnnotationSpace on a data claim: FREE/SIZE, the bytes that are free on the volume and those that it has.
	AnnotationSpace = "qdrant-shepherd.io/space"
	// AnnotationCertificates on a data claim: the certificates that the server uses; see certs.Report.
	AnnotationCertificates = "qdrant-shepherd.io/certificates"
	// AnnotationVersion on a data claim: the newest minor version of Qdrant that all servers of the cluster have run. The
	// data and the consensus log may have what an older server cannot read.
	AnnotationVersion = "qdrant-shepherd.io/version"
	// AnnotationHold on a data claim: any value but "" and "false" keeps the server from starting on the volume.
	AnnotationHold = "qdrant-shepherd.io/hold"
	// AnnotationSurvivor on a data claim: its peer is made the only voter of the cluster, because a majority of the
	// peers is lost for good; see Survivor.
	AnnotationSurvivor = "qdrant-shepherd.io/survivor"
	// AnnotationSurvived on a data claim: the time at which that was asked for, once its start has carried it out.
	AnnotationSurvived = "qdrant-shepherd.io/survived"
	// AnnotationForcedStop on a data claim: the last stop on the volume that did not wait until it was safe; see
	// ForcedStop.
	AnnotationForcedStop = "qdrant-shepherd.io/forced-stop"
	// AnnotationHeldStop on a data claim: why the stop of its pod waits; see HeldStop.
	AnnotationHeldStop = "qdrant-shepherd.io/held-stop"
	// AnnotationCopiedFor on a data claim: the UID of the pod for whose stop tend has made all temporary replicas that it will make.
	AnnotationCopiedFor = "qdrant-shepherd.io/copied-for"
	// AnnotationStopNow on a pod: the reasons, separated by commas, for which its stop must no longer be held; see
	// package watch.
	AnnotationStopNow = "qdrant-shepherd.io/stop-now"
	// AnnotationPaused on the StatefulSet: any value but "" and "false" stops tend from changing anything.
	AnnotationPaused = "qdrant-shepherd.io/paused"
)

// Restored describes the set of volume snapshots that a volume comes from.
type Restored struct {
	// ID differs for each restore, also of the same set.
	ID  string `json:"id"`
	Set string `json:"set"`
	// Term and Commit are those of the consensus on all volumes of the set.
	Term   uint64 `json:"term"`
	Commit uint64 `json:"commit"`
	// Peers are all members of the cluster, by the ordinals of their pods.
	Peers []clusterapi.PeerID `json:"peers"`
}

// String returns the value of AnnotationRestored.
func (r Restored) String() string {
	text, _ := json.Marshal(r) // it has only texts and numbers
	return string(text)
}

// HeldForCopies as the reason of a HeldStop asks tend for temporary replicas.
const HeldForCopies = "copies"

// HeldStop is a stop that waits. The sidecar writes it again twice a minute as long as that lasts.
type HeldStop struct {
	// Pod is the UID of the pod. Reason is one of package watch, Why a sentence.
	Pod    string `json:"pod"`
	Reason string `json:"reason"`
	Why    string `json:"why"`
	// At is when this was written, Until when the wait for this reason ends at the latest.
	At    time.Time `json:"at"`
	Until time.Time `json:"until"`
	// BeginBy is only set for HeldForCopies. After that time, the stop waits only for the temporary replicas that have begun.
	BeginBy time.Time `json:"beginBy,omitzero"`
}

// String returns the value of AnnotationHeldStop.
func (h HeldStop) String() string {
	text, _ := json.Marshal(h) // it has only texts and times
	return string(text)
}

// ParseHeldStop returns a zero value for a text that is none.
func ParseHeldStop(text string) (h HeldStop) {
	if json.Unmarshal([]byte(text), &h) != nil {
		return HeldStop{}
	}
	return h
}

// ForcedStop is a stop that was allowed because its time was over, and not because it was safe.
type ForcedStop struct {
	Reason string // of package watch
	At     time.Time
}

// String returns the value of AnnotationForcedStop: the reason and the seconds since 1970.
func (f ForcedStop) String() string { return fmt.Sprintf("%s %d", f.Reason, f.At.Unix()) }

// ParseForcedStop returns a zero value for a text that is none.
func ParseForcedStop(text string) ForcedStop {
	var f ForcedStop
	var seconds int64
	if _, err := fmt.Sscanf(text, "%s %d", &f.Reason, &seconds); err != nil {
		return ForcedStop{}
	}
	f.At = time.Unix(seconds, 0)
	return f
}

// Survivor is the decision of an operator to go on with one peer, because a majority of the peers is lost for good: Peer
// becomes the only voter, and the Lost peers are removed from the cluster. Asked tells one decision from another.
type Survivor struct {
	Asked int64 // seconds since 1970
	Peer  clusterapi.PeerID
	Lost  string // ids, separated by commas
}

func (s Survivor) String() string {
	return fmt.Sprintf("asked=%d peer=%s lost=%s", s.Asked, s.Peer, s.Lost)
}

// ParseSurvivor is the inverse of String. It returns a zero value for any other text.
func ParseSurvivor(text string) Survivor {
	var s Survivor
	var peer uint64
	if _, err := fmt.Sscanf(text, "asked=%d peer=%d lost=%s", &s.Asked, &peer, &s.Lost); err != nil || s.Asked <= 0 || peer == 0 {
		return Survivor{}
	}
	s.Peer = clusterapi.PeerID(peer)
	if len(s.LostPeers()) == 0 {
		return Survivor{}
	}
	return s
}

// LostPeers returns the lost peers; none if one of them is no id.
func (s Survivor) LostPeers() []clusterapi.PeerID {
	var ids []clusterapi.PeerID
	for text := range strings.SplitSeq(s.Lost, ",") {
		id, err := strconv.ParseUint(text, 10, 64)
		if err != nil || id == 0 {
			return nil
		}
		ids = append(ids, clusterapi.PeerID(id))
	}
	return ids
}

// Founding stands for a new peer that has no id yet; the annotation is "founding". No server uses this id.
const Founding clusterapi.PeerID = 1

// FoundingText is the text of Founding in an annotation.
const FoundingText = "founding"

// PeerText returns a peer's id as an annotation has it.
func PeerText(id clusterapi.PeerID) string {
	if id == Founding {
		return FoundingText
	}
	return id.String()
}

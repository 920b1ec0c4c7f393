package decide

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Note is something that an operator should know.
type Note = protocol.Note

// Reasons of notes.
const (
	LostVolume      = "LostVolume"
	ShardDamaged    = "ShardDamaged"
	PodWaits        = "PodWaits"
	StopHeld        = "StopHeld"
	StopForced      = "StopForced"
	PeerWithoutPod  = "PeerWithoutPod"
	PeerOutside     = "PeerOutsideCluster"
	ClaimMismatch   = "ClaimMismatch"
	DrainBlocked    = "DrainBlocked"
	TransferQuiet   = "TransferQuiet"
	RecoveryBlocked = "RecoveryBlocked"
	Blocked         = "Blocked"
	AcceptLossLines = "AcceptLossUnread"
	Unreadable      = "Unreadable"
	PeerBehind      = "PeerBehind"
	MajorityLost    = "MajorityLost"
	Scaling         = "Scaling"
	ScaleBlocked    = "ScaleBlocked"
	PeerFull        = "PeerFull"
	Replacing       = "Replacing"
	ReplaceBlocked  = "ReplaceBlocked"
	LostNode        = "LostNode"
	ReplicasDiffer  = "ReplicasDiffer"
	PointsReturned  = "PointsReturned"
	ComparisonFails = "ComparisonFails"
	PeerFenced      = "PeerFenced"
	FenceLifted     = "FenceLifted"
	LoneWrites      = "LoneWrites"
	PeerLost        = "PeerLost"
	PeerMute        = "PeerMute"
	GrowthBlocked   = "GrowthBlocked"
	Omitted         = "Omitted"

	OptimizationCancelled = "OptimizationCancelled"

	ConsensusStopped = "ConsensusStopped"
	ConsensusStuck   = "ConsensusStuck"
	SkipUnfinished   = "SkipUnfinished"
	UnsafeTimeout    = "UnsafeTimeout"
	RolloutStuck     = "RolloutStuck"

	NoRoomForSpare         = "NoRoomForSpare"
	SparesOutgrown         = "SparesOutgrown"
	WritesNeedAllReplicas  = "WritesNeedAllReplicas"
	FewReplicas            = "FewReplicas"
	RestoreUnfinished      = "RestoreUnfinished"
	AddedIndex             = "AddedIndex"
	WritesNeedOnePeer      = "WritesNeedOnePeer"
	ShardKeyNotPromoted    = "ShardKeyNotPromoted"
	ShardKeyHasFewReplicas = "ShardKeyHasFewReplicas"
)

// slowStart is how long a start may wait for others before it is reported: a pod may have to pull images and wait for
// its volume, and the whole cluster may be starting.
const slowStart = 5 * time.Minute

// needOperator are the verdicts that never end by themselves.
var needOperator = []protocol.Verdict{protocol.WaitOldVolume, protocol.WaitEmptied, protocol.WaitUnreadable, protocol.WaitUnwritable, protocol.WaitVersion, protocol.WaitScheme,
	protocol.WaitUnclustered, protocol.WaitKey, protocol.WaitClone, protocol.WaitRestore}

// waitingPods reports pods that must not start, and pods that have been starting for a long time.
func waitingPods(f Snapshot, now time.Time) []Note {
	var notes []Note
	for _, claim := range f.Claims {
		pod, found := f.Pod(claim.Ordinal)
		if !found || !pod.Starting || pod.Deleting || claim.Ordinal >= f.StatefulSet.Replicas {
			continue
		}
		slow := now.Sub(pod.Created) >= slowStart
		switch decision := verdict(claim, pod); {
		case decision.Verdict == protocol.WaitLostVolume: // reported with its peer
		case slices.Contains(needOperator, decision.Verdict), slow && decision.Verdict.Waits():
			notes = append(notes, Note{
				Reason: PodWaits, Subject: pod.Name + " " + string(decision.Verdict), Text: fmt.Sprintf("pod %s waits: %s", pod.Name, decision.Why), Warning: true,
			})
		case slow:
			// A start that does not reach the API server cannot write a verdict.
			notes = append(notes, Note{Reason: PodWaits, Text: fmt.Sprintf("pod %s has not started, and its claim does not say why: "+
				"see its events and the log of its init container; the init container may not reach the API server", pod.Name), Warning: true})
		}
	}
	return notes
}

// verdict returns the decision that the start of the pod wrote to its claim. That of an earlier pod says nothing about
// this one, whose volume may have been restored meanwhile.
func verdict(claim kube.Claim, pod kube.Pod) protocol.StartDecision {
	if claim.VerdictPod != "" && claim.VerdictPod != pod.UID {
		return protocol.StartDecision{}
	}
	return protocol.ParseStartDecision(claim.Verdict)
}

// forced reports stops that an operator lets happen although they would be held.
func forced(f Snapshot) []Note {
	var notes []Note
	for _, pod := range f.Pods {
		if pod.Deleting && len(pod.StopNow) > 0 {
			notes = append(notes, Note{Reason: StopForced, Text: fmt.Sprintf("the stop of pod %s is not held for %s: its annotation %s says so",
				pod.Name, strings.Join(pod.StopNow, ", "), protocol.AnnotationStopNow), Warning: true})
		}
	}
	return notes
}

// heldStops reports the stops that wait. A sidecar that has died no longer renews its report.
func heldStops(f Snapshot, now time.Time) []Note {
	var notes []Note
	for _, claim := range f.Claims {
		held := claim.HeldStop
		pod, found := f.Pod(claim.Ordinal)
		current := found && held.Pod == pod.UID && now.Sub(held.At) < 2*time.Minute
		if current && held.Reason != "" && held.Reason != protocol.HeldForCopies {
			notes = append(notes, Note{Reason: StopHeld, Subject: pod.Name + " " + held.Reason, Text: fmt.Sprintf(
				"the stop of pod %s is held for at most %s more: %s; the pod annotation %s=%s overrides that",
				pod.Name, max(0, held.Until.Sub(now)).Round(time.Second), held.Why, protocol.AnnotationStopNow, held.Reason)})
		}
	}
	return notes
}

// strangers reports peers that no pod of the StatefulSet can run, and servers that do not belong to the cluster.
func strangers(f Snapshot, p topology.ClusterState) []Note {
	var notes []Note
	for _, m := range p.Members {
		switch {
		case !p.Joined(m.ID) && m.Answers && len(f.Pods) > 1 && m.Ordinal < f.StatefulSet.Replicas:
			notes = append(notes, Note{Reason: PeerOutside, Text: fmt.Sprintf("%s answers, but the other peers do not list it as a member", m), Warning: true})
		case !p.Joined(m.ID) || m.Answers || m.Unlisted:
		case m.Ordinal < 0:
			notes = append(notes, Note{Reason: PeerWithoutPod, Subject: m.String(), Text: fmt.Sprintf(
				"%s at %s does not belong to a pod of the StatefulSet, does not answer and has %d replicas", m, m.URI, len(p.Replicas(m.ID))), Warning: true})
		case replaced(p, m):
			notes = append(notes, Note{Reason: PeerWithoutPod, Subject: m.String(), Text: fmt.Sprintf(
				"%s does not answer, has %d replicas, and another peer runs at its address", m, len(p.Replicas(m.ID))), Warning: true})
		}
	}
	return notes
}

// WithoutPod reports whether no pod runs the peer or is about to.
func WithoutPod(f Snapshot, p topology.ClusterState, m topology.Member) bool {
	if !p.Joined(m.ID) || m.Answers {
		return false
	}
	_, found := f.Pod(m.Ordinal)
	return m.Ordinal < 0 || !found || replaced(p, m)
}

// replaced reports whether another member answers from the pod that the member should run in.
func replaced(p topology.ClusterState, m topology.Member) bool {
	if m.Pod == "" {
		return false
	}
	for _, other := range p.ByPod(m.Pod) {
		if other.ID != m.ID && p.Live(other.ID) {
			return true
		}
	}
	return false
}

// mismatches reports pods that run another peer than the one on their claim, if that one is still a member.
func mismatches(f Snapshot, p topology.ClusterState) []Note {
	var notes []Note
	for _, m := range p.Members {
		claim, found := f.claim(m.Ordinal)
		namesPeer := found && claim.Peer != 0 && claim.Peer != protocol.Founding
		if !namesPeer || claim.Peer == m.ID || !p.Live(m.ID) {
			continue
		}
		if p.Joined(claim.Peer) {
			notes = append(notes, Note{Reason: ClaimMismatch, Text: fmt.Sprintf("claim %s belongs to peer %d, but %s runs on it", claim.Name, claim.Peer, m), Warning: true})
		}
	}
	return notes
}

// blocks returns notes for the parts of a plan that are blocked.
func blocks(w plan.Goal, blocked []plan.Block) []Note {
	var notes []Note
	for _, b := range blocked {
		reason := Blocked
		switch {
		case w.Leaving[b.Peer]:
			reason = DrainBlocked
		case w.Lost[b.Peer]:
			reason = RecoveryBlocked
		}
		notes = append(notes, Note{Reason: reason, Subject: fmt.Sprint(b.Peer, " ", b.Cause), Text: b.Reason, Warning: true, Count: b.Count})
	}
	return notes
}

// unread reports what could not be read, each for what depends on it.
func unread(f Snapshot) []Note {
	var notes []Note
	for _, c := range f.Unreadable {
		notes = append(notes, Note{Reason: Unreadable, Text: fmt.Sprintf("%s; correct the annotation: nothing is done that depends on it, "+
			"and shepherd status shows the peer of each pod", c.Unreadable), Warning: true})
	}
	for _, p := range f.Pods {
		if p.ZoneUnknown != "" {
			notes = append(notes, Note{Reason: Unreadable, Text: fmt.Sprintf("%s; nothing is balanced until the zone of pod %s is known", p.ZoneUnknown, p.Name), Warning: true})
			break // one cause for all of them
		}
	}
	if f.NoState != "" {
		notes = append(notes, Note{Reason: Unreadable, Subject: "ConfigMap", Text: f.NoState + "; no loss counts as accepted, and nothing is balanced", Warning: true})
	}
	if f.NoAutoscaler != "" {
		notes = append(notes, Note{Reason: Unreadable, Subject: "autoscaler", Text: f.NoAutoscaler + "; no pod is drained for it, and nothing is balanced", Warning: true})
	}
	if f.NoNode != "" {
		notes = append(notes, Note{Reason: Unreadable, Subject: "node", Text: f.NoNode + "; no node counts as lost", Warning: true})
	}
	if len(f.Unread) > 0 {
		notes = append(notes, Note{Reason: AcceptLossLines, Text: "acceptLoss has lines that are not of the form COLLECTION/SHARD: " + strings.Join(f.Unread, ", "), Warning: true})
	}
	return notes
}

// MostNames is how many names a note lists.
const MostNames = 10

// FirstNames returns the first names of a list, at most so many, and how many more there are.
func FirstNames(names []string, most int) string {
	text := strings.Join(names[:min(len(names), most)], ", ")
	if more := len(names) - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

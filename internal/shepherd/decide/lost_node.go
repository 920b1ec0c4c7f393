package decide

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// unattendedPerDay is how many peers tend replaces in a day without an operator. More lost nodes have a common cause, and
// each replacement gives up a copy that may come back.
const unattendedPerDay = 2

// Stranded is the only pod of a peer that is not ready, with the node of its local data volume.
type Stranded struct {
	Ordinal int
	// Node is zero if there is no such pod, or if its volume is not local.
	Node kube.Node
	// GoneSince is when this process first saw that the node is gone. A deleted node leaves no time.
	GoneSince time.Time
}

// after returns s with the time that follows from the observation before.
func (s Stranded) after(before Stranded, now time.Time) Stranded {
	switch {
	case !s.Node.Gone:
	case before.Ordinal == s.Ordinal && before.Node == s.Node:
		s.GoneSince = before.GoneSince
	default:
		s.GoneSince = now
	}
	return s
}

// StrandedVolume returns the data volume of the only pod that is not ready. With more such pods, nothing is replaced.
func (f Snapshot) StrandedVolume() (kube.Volume, bool) {
	var unready []int
	for ordinal := range f.StatefulSet.Replicas {
		claim, _ := f.claim(ordinal)
		if pod, _ := f.Pod(ordinal); !pod.Ready && claim.Marked() && claim.Drained != claim.Peer {
			unready = append(unready, ordinal)
		}
	}
	if len(unready) != 1 {
		return kube.Volume{}, false
	}
	return f.dataVolume(unready[0])
}

// nodeAway returns since when the node of an ordinal's local volume has been silent or gone; zero if it has not.
func (f Snapshot) nodeAway(ordinal int) time.Time {
	if f.Stranded.Ordinal != ordinal {
		return time.Time{}
	}
	return cmp.Or(f.Stranded.Node.Silent, f.Stranded.GoneSince)
}

// nodeLost reports whether that node has been away for so long that it counts as lost.
func (f Snapshot) nodeLost(ordinal int, now time.Time, s Settings) bool {
	since := f.nodeAway(ordinal)
	return s.LostNodeAfter > 0 && !since.IsZero() && now.Sub(since) >= s.LostNodeAfter
}

// lostNode returns the task to request the replacement of a peer whose local volume is on a lost node, or says why not.
func lostNode(f Snapshot, p topology.ClusterState, s Settings) step {
	ordinal := f.Stranded.Ordinal
	members := membersAt(p, ordinal)
	enabled := s.DeleteClaims && s.LostNodeAfter != 0
	nodeAway := !f.nodeAway(ordinal).IsZero()
	peerSilent := len(members) == 1 && !members[0].Answers
	// A fenced peer is silent, but its sidecar has just reported from that node.
	if !enabled || !nodeAway || !peerSilent || f.Fenced(ordinal, p.At) {
		return step{}
	}
	m := members[0]
	note := func(warning bool, format string, args ...any) step {
		text := fmt.Sprintf("the volume of %s is on node %s, which is away: ", m, f.Stranded.Node.Name) + fmt.Sprintf(format, args...)
		return step{notes: []Note{{Reason: LostNode, Text: text, Warning: warning}}}
	}
	if !f.nodeLost(ordinal, p.At, s) {
		return note(false, "the peer is replaced if that lasts for %s", s.LostNodeAfter)
	}
	r, err := NewReplacement(f, p, ordinal)
	only := onlyCopies(f, p, m)
	switch {
	case err != nil:
		return note(true, "it is not replaced, because %s", err)
	case len(only) > 0:
		return note(true, "no other peer has an Active copy of %s; bring the node back, or give the shards up with shepherd accept-loss %s", FirstNames(only, MostNames), strings.Join(only, " "))
	case len(protocol.UnattendedInLastDay(f.State[protocol.KeyUnattended], p.At)) >= unattendedPerDay:
		return note(true, "%d peers were replaced without a person in the last day; replace this one with shepherd replace %s", unattendedPerDay, m.Pod)
	}
	r.Unattended = true
	store := func(data map[string]string) { r.Store(data, p.At) }
	return step{tasks: []Task{updateState{"ReplacementStarted", store, describe("replacing %s: node %s with its volume has been away for %s", m, f.Stranded.Node.Name, s.LostNodeAfter)}}}
}

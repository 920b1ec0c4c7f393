package decide

import (
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Goals returns the goal for the cluster, the tasks in Kubernetes, and the notes for operators. If the peer of a wanted
// pod does not answer, it is restarting or down; its replicas still count.
func Goals(f Snapshot, p topology.ClusterState, h History, s Settings) (plan.Goal, []Task, []Note) {
	w := baseGoal(f, p, h, s)
	if Stopping(f.StatefulSet) != "" {
		return w, nil, nil
	}
	w.Repair = true
	w.Restoring = h.Restoring
	w.Recreate = recreatingPeers(p, h)
	if mayBalance(f, h) && s.Strategy != "" {
		w.Strategy = s.Strategy
	}
	staying, notes := stayingPods(f, p)
	w.Search = searchGoal(f, h, s.Search, staying)
	w.SparesUpTo, w.SparesExcept = s.SparesUpTo, s.SparesExcept
	w.Indexing = h.Indexing
	replacement := nextStep(f, p, s)
	notes = append(notes, enterMembers(w, f, p, s, staying, replacement)...)
	notes = append(notes, replacement.notes...)
	notes = append(notes, damagedShards(p, w.Recreate)...)
	notes = append(notes, pendingEntryNotes(f)...)
	notes = append(notes, stoppedConsensus(p)...)
	notes = append(notes, failingRevision(f, p.At)...)
	notes = append(notes, unsafeTimeouts(p, s.PeerTimeout)...)
	notes = append(notes, blockedGrowth(f)...)
	notes = append(notes, waitingPods(f, p.At)...)
	notes = append(notes, majorityLost(f, p)...)
	notes = append(notes, heldStops(f, p.At)...)
	notes = append(notes, forced(f)...)
	notes = append(notes, comparisonNotes(f, p)...)
	notes = append(notes, fenceNotes(f, p.At)...)
	notes = append(notes, loneWriteNotes(f)...)
	notes = append(notes, cancelledOptimizationNotes(f)...)
	notes = append(notes, lostPeerNotes(f, p)...)
	notes = append(notes, strangers(f, p)...)
	notes = append(notes, mismatches(f, p)...)
	notes = append(notes, unread(f)...)
	return w, append(tasks(f, p, s), replacement.tasks...), notes
}

// baseGoal returns a goal that has the facts and settings, and asks for no change.
func baseGoal(f Snapshot, p topology.ClusterState, h History, s Settings) plan.Goal {
	w := plan.Goal{
		Leaving: map[clusterapi.PeerID]bool{}, Running: map[clusterapi.PeerID]bool{}, Lost: map[clusterapi.PeerID]bool{}, Targets: map[clusterapi.PeerID]bool{},
		Zones: zones(f, p), Strategy: plan.None, GivenUp: f.GivenUp, Overwrite: f.Overwrite, Untouched: map[string]bool{}, DropSurplus: s.DropSurplus, PendingReplacements: f.PendingReplacements,
		Avoid: h.Avoid, Room: room(f, p, h), Full: map[clusterapi.PeerID]bool{}, Relieve: h.Relieve, Filled: h.Filled,
		Received: f.Comparisons.Received(), Differing: f.Comparisons.Differing(), Temporaries: f.Comparisons.Temporaries,
	}
	for _, m := range p.Members {
		w.Full[m.ID] = m.Quota.Full() != ""
	}
	for _, name := range s.Untouched {
		w.Untouched[name] = true
	}
	return w
}

// mayBalance reports whether shards may move for balance. Without the zones, balancing would undo the spread over them, and
// without the ConfigMap or the autoscaler it would refill a pod that is to be drained. What must be copied is copied all the same.
func mayBalance(f Snapshot, h History) bool {
	allRead := f.zonesKnown() && f.NoState == "" && f.NoAutoscaler == ""
	return allRead && calm(f) && !h.Copying
}

// stayingPods returns how many pods keep their shards: fewer than the StatefulSet has if an operator or the autoscaler asks.
func stayingPods(f Snapshot, p topology.ClusterState) (int, []Note) {
	scaling, notes := scaleDown(f, p)
	if scaling {
		return f.Scale.To, notes
	}
	if ahead := drainAhead(f, p); ahead < f.StatefulSet.Replicas {
		text := fmt.Sprintf("the autoscaler wants %d pods: the pods that leave are drained first, the highest first, and run until then", f.DesiredReplicas)
		return ahead, append(notes, Note{Reason: Scaling, Text: text})
	}
	return f.StatefulSet.Replicas, notes
}

// enterMembers enters each member into the goal as lost, leaving or a target, and returns the notes on lost volumes.
func enterMembers(w plan.Goal, f Snapshot, p topology.ClusterState, s Settings, staying int, replacement step) (notes []Note) {
	givenUp := f.givenUpPeers()
	for _, m := range p.Members {
		switch {
		case givenUp[m.ID] && !m.Answers && p.Joined(m.ID):
			w.Lost[m.ID] = true
		case !p.Joined(m.ID) || m.Ordinal < 0:
		case m.Ordinal >= f.StatefulSet.Replicas:
			w.Leaving[m.ID] = true
		case f.Replacement != nil && f.Replacement.Peer == m.ID:
			replacement.enter(w, m.ID)
		case m.Ordinal >= staying:
			w.Leaving[m.ID], w.Running[m.ID] = true, true
		case f.VolumeLost(m):
			may, note := replaceable(f, p, s, m)
			notes = append(notes, note)
			if may {
				w.Lost[m.ID] = true
			}
		case target(f, p, m):
			w.Targets[m.ID] = true
		}
	}
	return notes
}

// Stopping returns a sentence if the whole release is being deleted or scaled to 0, so that nothing is drained or
// repaired; otherwise "".
func Stopping(s kube.StatefulSet) string {
	switch {
	case s.NamespaceEnding:
		return "the namespace is being deleted"
	case s.Gone:
		return "there is no StatefulSet"
	case s.Deleting:
		return "the StatefulSet is being deleted"
	case s.Replicas == 0:
		return "the StatefulSet is scaled to 0"
	default:
		return ""
	}
}

// calm reports whether every wanted pod is Ready and no rollout is in progress, so that shards may be balanced.
func calm(f Snapshot) bool {
	if f.StatefulSet.Updating {
		return false
	}
	for ordinal := range f.StatefulSet.Replicas {
		if pod, found := f.Pod(ordinal); !found || !pod.Ready || pod.Deleting {
			return false
		}
	}
	return true
}

// target reports whether a member may receive replicas. Of one that has not reported its shards for long, nobody could
// tell whether it has received them.
func target(f Snapshot, p topology.ClusterState, m topology.Member) bool {
	pod, found := f.Pod(m.Ordinal)
	serves := found && pod.Ready && !pod.Deleting
	reports := m.Reported || !m.ReportedAt.IsZero()
	return serves && reports && p.Live(m.ID)
}

// VolumeLost reports whether the pod of a member waits to start on a volume without the member's data. A member that
// merely does not answer may be restarting.
func (f Snapshot) VolumeLost(m topology.Member) bool {
	claim, found := f.claim(m.Ordinal)
	pod, running := f.Pod(m.Ordinal)
	waits := running && pod.Starting && !pod.Deleting
	if m.Answers || !found || !waits {
		return false
	}
	decision := verdict(claim, pod)
	return decision.Verdict == protocol.WaitLostVolume && decision.Peer == m.ID
}

// replaceable reports whether a peer that lost its volume may be replaced, and returns the note for it.
func replaceable(f Snapshot, p topology.ClusterState, s Settings, m topology.Member) (bool, Note) {
	switch names := onlyCopies(f, p, m); {
	case len(names) > 0:
		return false, Note{Reason: LostVolume, Subject: m.String() + " only copies", Text: fmt.Sprintf("%s lost its volume, and no other peer that answers has an Active copy of %s: "+
			"restore the volume or those peers, or give the shards up with shepherd accept-loss %s", m, FirstNames(names, MostNames), strings.Join(names, " ")), Warning: true}
	case !s.ReplaceLostVolumes:
		return false, Note{Reason: LostVolume, Text: fmt.Sprintf("%s lost its volume, and its pod waits: "+
			"restore the volume, or set recovery.replaceLostVolumes to let shepherd replace the peer", m), Warning: true}
	default:
		return true, Note{Reason: LostVolume, Text: fmt.Sprintf("%s lost its volume and is being replaced", m), Warning: false}
	}
}

// onlyCopies returns the names of the shards that need a member, without those that an operator has given up.
func onlyCopies(f Snapshot, p topology.ClusterState, m topology.Member) []string {
	only := map[plan.ShardName]bool{}
	for _, r := range p.Replicas(m.ID) {
		name := plan.ShardName{Collection: r.Collection, Shard: r.Shard}
		shard, _ := p.Shard(r.Collection, r.Shard)
		if !p.WholeWithout(shard, m.ID) && !f.GivenUp[name] {
			only[name] = true
		}
	}
	return protocol.ShardNames(only)
}

func zones(f Snapshot, p topology.ClusterState) map[clusterapi.PeerID]string {
	zones := map[clusterapi.PeerID]string{}
	for _, m := range p.Members {
		if pod, found := f.Pod(m.Ordinal); found && pod.Zone != "" && p.Joined(m.ID) {
			zones[m.ID] = pod.Zone
		}
	}
	return zones
}

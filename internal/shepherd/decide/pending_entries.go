package decide

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// StuckEntry is a committed entry of the consensus, with the pods whose servers do not get past it.
type StuckEntry struct {
	protocol.Entry
	Pods []string
}

func (s StuckEntry) String() string {
	return fmt.Sprintf("entry %d of the consensus is pending on %s: %s", s.Index, FirstNames(s.Pods, MostNames), s.Operation)
}

// stuckEntries returns them in the order of the log. The claim of a pod that is gone has the report of its last sidecar.
func stuckEntries(f Snapshot) (entries []StuckEntry) {
	for _, claim := range f.Claims {
		pod, found := f.Pod(claim.Ordinal)
		if claim.PendingEntry.Index == 0 || !found && claim.Ordinal >= f.StatefulSet.Replicas {
			continue
		}
		i := slices.IndexFunc(entries, func(s StuckEntry) bool { return s.EntryID == claim.PendingEntry.EntryID })
		if i < 0 {
			i, entries = len(entries), append(entries, StuckEntry{Entry: claim.PendingEntry})
		}
		entries[i].Pods = append(entries[i].Pods, cmp.Or(pod.Name, claim.Pod()))
	}
	slices.SortStableFunc(entries, func(a, b StuckEntry) int { return cmp.Compare(a.Index, b.Index) })
	return entries
}

// shared reports whether the entry may be the cause, and not one server.
func (s StuckEntry) shared(f Snapshot) bool { return len(s.Pods) >= min(2, f.StatefulSet.Replicas) }

const pendingEntryPage = "docs/operations/stuck-consensus.md"

func pendingEntryNotes(f Snapshot) (notes []Note) {
	skips, _ := protocol.ReadSkips(f.State) // the command reports that
	for _, stuck := range stuckEntries(f) {
		_, decided := skips.Find(stuck.EntryID)
		if stuck.shared(f) || stuck.Never != "" && !decided {
			notes = append(notes, Note{Reason: ConsensusStuck, Subject: fmt.Sprint(stuck.Index), Warning: true, Text: fmt.Sprintf(
				"%s; look at the disks, and run shepherd skip-entry before any restart, because the servers may not start again (%s)", stuck, pendingEntryPage)})
		}
	}
	if open := unsettled(skips); len(open) > 0 {
		notes = append(notes, Note{Reason: SkipUnfinished, Warning: true, Text: fmt.Sprintf(
			"shepherd skip-entry has yet to finish with entry %d of the consensus: if it does not run, run it again", open[0].Index)})
	}
	return notes
}

func unsettled(skips protocol.Skips) protocol.Skips {
	return slices.DeleteFunc(slices.Clone(skips), func(skip protocol.Skip) bool { return !skip.Settled.IsZero() })
}

// lastSkip returns when the cluster last came back from a skipped entry.
func (f Snapshot) lastSkip() (last time.Time) {
	skips, _ := protocol.ReadSkips(f.State)
	for _, skip := range skips {
		if skip.Settled.After(last) {
			last = skip.Settled
		}
	}
	return last
}

// SkipStep is what `shepherd skip-entry` does next. At most one field is set, and none if nothing is left to do.
type SkipStep struct {
	// Ask can never apply, and has no decision. Refuse could apply.
	Ask, Refuse *StuckEntry
	// Settle is a decision whose entry the cluster has passed.
	Settle *protocol.Skip
	// Wait says what for.
	Wait string
}

// NextSkipStep goes on entry by entry, and deals with what they left behind only when none is in the way.
func NextSkipStep(f Snapshot, p topology.ClusterState, skips protocol.Skips) SkipStep {
	var applicable *StuckEntry
	for _, stuck := range stuckEntries(f) {
		switch _, decided := skips.Find(stuck.EntryID); {
		case stuck.Never == "":
			applicable = cmp.Or(applicable, &stuck)
		case !decided:
			return SkipStep{Ask: &stuck}
		}
	}
	open := unsettled(skips)
	// Servers that load their collections for long have the next entry pending meanwhile.
	if ok, why := p.Quorum(); !ok && len(open) > 0 {
		return SkipStep{Wait: "the servers to start without the entry: " + why}
	}
	if applicable != nil && (len(open) == 0 || applicable.shared(f)) {
		return SkipStep{Refuse: applicable}
	}
	if len(open) == 0 {
		return SkipStep{Wait: pendingServers(p)}
	}
	if leader, found := Leader(p); !found || leader.Raft.PendingOperations > 0 {
		return SkipStep{Wait: "a leader that has applied all entries"}
	}
	return SkipStep{Settle: &open[0]}
}

func pendingServers(p topology.ClusterState) string {
	var pods []string
	for _, m := range p.Members {
		if m.Raft.PendingOperations > 0 {
			pods = append(pods, m.Pod)
		}
	}
	if len(pods) == 0 {
		return ""
	}
	return strings.Join(pods, ", ") + " to apply or report the pending entry"
}

// MayDeleteCreated reports whether the collection of a skipped creation may be deleted, given the collections of the leader and
// of the other peers that answer. A later request may have created another one of that name, and one with points has applied after all.
func MayDeleteCreated(f Snapshot, skip protocol.Skip, views []map[string]clusterapi.CollectionState) bool {
	skips, _ := protocol.ReadSkips(f.State)
	keeps := func(view map[string]clusterapi.CollectionState) bool {
		existing, found := view[skip.Collection]
		// A client may have repeated its request.
		skipped := slices.ContainsFunc(skips, func(s protocol.Skip) bool { return s.UUID != "" && s.UUID == existing.UUID })
		return found && (!skipped || slices.ContainsFunc(existing.Replicas, func(r clusterapi.Replica) bool { return r.Points > 0 }))
	}
	return skip.UUID != "" && len(views) > 0 && !slices.ContainsFunc(views, keeps)
}

// ReceiverRecovery is what the receiver of a skipped transfer still needs.
type ReceiverRecovery struct {
	// Next is a transfer to begin; nil if one runs, or none can begin.
	Next *plan.Move
	// Waits is true while a replica that can be recovered is not Active.
	Waits bool
	// Alone are the shards without an Active replica to copy.
	Alone []clusterapi.ShardID
}

// RecoverReceiver covers all shards of the collection, because a restart drops the transfers that the receiver had yet to propose.
// It begins one at a time, as the server's own recovery does. A replica in another state is left to the server.
func RecoverReceiver(skip protocol.Skip, all protocol.Skips, p topology.ClusterState) (r ReceiverRecovery) {
	i := slices.IndexFunc(p.Collections, func(c topology.Collection) bool { return c.Name == skip.Collection })
	if skip.Receiver == 0 || i < 0 || !p.Joined(skip.Receiver) {
		return r
	}
	if !hasCaughtUp(p, skip.Receiver) {
		return ReceiverRecovery{Waits: true}
	}
	running := false
	for _, shard := range p.Collections[i].Shards {
		running = running || len(shard.Transfers) > 0
		replica, has := shard.On(skip.Receiver)
		source := sourceFor(skip, all, shard, p)
		switch {
		case !has || replica.State == clusterapi.Active:
		case source == 0:
			r.Alone = append(r.Alone, shard.ID)
		case replica.State == clusterapi.ManualRecovery:
			r.Next = cmp.Or(r.Next, &plan.Move{
				Kind: plan.ReplicateShard, Shard: plan.ShardName{Collection: skip.Collection, Shard: shard.ID}, From: source, To: skip.Receiver,
			})
		default:
			r.Waits = true
		}
	}
	r.Waits = r.Waits || running || r.Next != nil
	if running {
		r.Next = nil
	}
	return r
}

func hasCaughtUp(p topology.ClusterState, peer clusterapi.PeerID) bool {
	m, _ := p.Member(peer)
	return m.Reported && p.Live(peer) && m.Raft.PendingOperations == 0
}

// sourceFor prefers the source of the skipped transfer, and returns 0 if there is none. A peer that joins later begins that transfer,
// because it does not yet know the versions of all peers when it replays the entry. It then ends it with ours.
func sourceFor(skip protocol.Skip, all protocol.Skips, shard topology.Shard, p topology.ClusterState) (source clusterapi.PeerID) {
	for _, replica := range shard.Replicas {
		named := slices.ContainsFunc(unsettled(all), func(s protocol.Skip) bool {
			return s.Collection == skip.Collection && s.Shard == shard.ID && s.Source == replica.Peer
		})
		if replica.State == clusterapi.Active && p.Live(replica.Peer) && (source == 0 || named) {
			source = replica.Peer
		}
	}
	return source
}

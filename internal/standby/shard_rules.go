package standby

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file decides whether a shard follows a log or is copied whole, and from which replica.

// haltError stops the copying of a collection or a shard until an operator acts.
type haltError struct{ error }

// byRejoin separates the reason of a halt from its remedy.
const byRejoin = "; shepherd standby rejoin "

func halt(why string) error {
	return haltError{errors.New(why + byRejoin + "discards the standby's version")}
}

func haltOf(r record) error {
	if r.Halt == "" {
		return nil
	}
	return halt(r.Halt)
}

func halted(err error) bool {
	_, is := errors.AsType[haltError](err)
	return is
}

// whyWhole says why the shards of a collection can never follow a log, or returns "".
func whyWhole(onPrimary object, unreadableLogs error, hidden, requiresTenant bool) string {
	switch lossy := collectionconfig.LossyDatatype(onPrimary); {
	case unreadableLogs != nil:
		return unreadableLogs.Error()
	case hidden:
		return "prevent_unoptimized hides its new points"
	case requiresTenant:
		return "require_tenant_filter keeps the follower from reading its points"
	case lossy != "":
		return "the standby would quantize its " + lossy + " vectors a second time"
	}
	return ""
}

// stillHides reports whether a shard may hide points, given the statuses of its Active replicas. Without the setting, a
// segment goes on hiding them until it is optimized.
func stillHides(onPrimary object, hidden bool, statuses []string) bool {
	allGreen := len(statuses) > 0 && !slices.ContainsFunc(statuses, func(status string) bool { return status != "green" })
	return collectionconfig.HidesUnindexed(onPrimary) || hidden && !allGreen
}

// shardFacts are all that the step for a shard depends on.
type shardFacts struct {
	id     clusterapi.ShardID
	record record
	// ends are those of the primary's Active replicas, and states has all its replicas.
	ends   ends
	states map[peerID]clusterapi.ReplicaState
	// showsDeletes is true if a point that the source does not show is known to be deleted.
	followable, showsDeletes bool
	// mayHaveChanged is true if equal ends do not prove that the shard is unchanged.
	mayHaveChanged bool
	// final is true while clients wait for a promotion.
	final bool
	// justSent is true if the followed replica was the only one, and was being transferred, a moment ago.
	justSent bool
	// patient is true while a whole copy would cost more than to wait for a replica that is away.
	patient bool
}

type stepKind int

const (
	// follows copies the points that the log of a peer names.
	follows stepKind = iota
	// followsReceiver is follows from the beginning of the log of a peer that has received the shard.
	followsReceiver
	// unchanged finds that the copy of a shard that cannot follow is current.
	unchanged
	// cleans removes the points that such a copy has brought back.
	cleans
	copiesWhole
)

// step says what a cycle does to a shard. A whole copy chooses its peer later.
type step struct {
	kind stepKind
	peer peerID
}

func planShard(f shardFacts) (step, error) {
	r := f.record
	if len(f.ends) == 0 {
		return step{}, errors.New("the primary has no Active replica whose sidecar can read its write-ahead log")
	}
	if r.Version < marks.RecordVersion || r.Replacing != nil || r.LacksDeletes && !f.showsDeletes {
		return step{kind: copiesWhole}, nil
	}
	known := slices.DeleteFunc(inTurn(f.ends, f.id, r.Peer), func(peer peerID) bool { _, is := r.Logs[peer]; return !is })
	_, stays := f.states[r.Peer]
	switch {
	case len(known) > 0:
		return f.stepWith(known), nil
	case f.justSent && f.followable && !stays:
		return step{followsReceiver, inTurn(f.ends, f.id, 0)[0]}, nil
	case f.patient && f.mayReturn():
		return step{}, fmt.Errorf("waiting for the replica on the primary's peer %s, because another one costs a whole copy", r.Peer)
	}
	return step{kind: copiesWhole}, nil
}

// stepWith takes the Active replicas in whose logs the record has a position, the preferred one first.
func (f shardFacts) stepWith(known []peerID) step {
	r := f.record
	if f.followable {
		return step{follows, known[0]}
	}
	if _, active := f.ends[r.Peer]; !active && f.awaitsSource() {
		return f.unchangedOn(known)
	}
	switch {
	case known[0] != r.Peer || r.Uncompared:
		return step{kind: copiesWhole}
	case r.LacksDeletes:
		return step{cleans, r.Peer}
	}
	return f.unchangedOn(known[:1])
}

// awaitsSource reports whether the other replicas may show for now that nothing is written to a shard that cannot
// follow. Only its source shows that it was not repaired, when it is Active again.
func (f shardFacts) awaitsSource() bool {
	_, stays := f.states[f.record.Peer]
	settled := !f.record.LacksDeletes && !f.record.Uncompared
	return stays && settled && !f.final
}

func (f shardFacts) unchangedOn(peers []peerID) step {
	same := slices.IndexFunc(peers, func(peer peerID) bool { return f.ends[peer] == f.record.Logs[peer] })
	if same < 0 || f.record.Transferred || f.mayHaveChanged {
		return step{kind: copiesWhole}
	}
	return step{unchanged, peers[same]}
}

// mayReturn reports whether the primary still has a replica whose log could be followed.
func (f shardFacts) mayReturn() bool {
	for peer := range f.record.Logs {
		if _, has := f.states[peer]; has {
			return true
		}
	}
	return false
}

// inTurn orders the replicas of a shard: a preferred one first, and the others so that the shards spread over the peers.
func inTurn(replicas ends, id clusterapi.ShardID, preferred peerID) []peerID {
	peers := slices.Sorted(maps.Keys(replicas))
	first := slices.Index(peers, preferred)
	if first < 0 {
		first = int(id) % max(1, len(peers))
	}
	return slices.Concat(peers[first:], peers[:first])
}

// applied says how much of its log a replica shows.
type applied struct {
	// until is the index before which all entries are applied, once a scroll has waited for the running one.
	until uint64
	// lastInDoubt is true if the one entry after them has left the queue. It has failed, or was applied before a restart, or
	// is about to be applied.
	lastInDoubt bool
}

// appliedByQueue judges by the version of the segments, and the queue.
func appliedByQueue(end position, version uint64, queue clusterapi.UpdateQueue) applied {
	switch {
	case queue.HasApplied(end.Index):
		return applied{until: end.Index}
	case queue.Length == 0:
		return applied{until: end.Index - 1, lastInDoubt: true}
	}
	if queue.Applied != nil {
		version = max(version, *queue.Applied)
	}
	if version == 0 { // that is also the number of a replica without writes
		return applied{}
	}
	return applied{until: min(end.Index, version+1)}
}

// lacksMost reports whether less than half of the sampled points are there.
func lacksMost(sampled, found int) bool { return 2*found < sampled }

// mayBeLastCopy reports whether the standby has a copy that the primary may have lost. The primary's tend records lost ids of
// tokens again, and revoked ones must not stay on the standby.
func mayBeLastCopy(collection string, r record) bool {
	return (!r.Copied.IsZero() || r.IsPartial()) && collection != marks.TokenCollection
}

// leastSuspicious is from how many points on a difference in most of them is not put down to single writes.
const leastSuspicious = 20

// needsWholeCopy reports whether a copy that differs in some of so many points is too wrong to be mended one by one. One of
// the clusters may have lost the shard.
func needsWholeCopy(differing, among int) bool {
	return differing >= leastSuspicious && lacksMost(among, among-differing)
}

// goal is the end that a log had at some time while its replica was Active.
type goal struct {
	index uint64
	at    time.Time
}

// reached returns the time of the last goal up to an index, which is zero if there is none, and the later goals.
func reached(goals []goal, index uint64) (at time.Time, later []goal) {
	for len(goals) > 0 && goals[0].index <= index {
		at, goals = goals[0].at, goals[1:]
	}
	return at, goals
}

// cursor is a position in a log, and how many ids of the entry after it are copied.
type cursor struct {
	// at is nil for the beginning of the log of a replica that was recovered from a snapshot.
	at     *position
	within uint64
}

func cursorOf(r record) cursor {
	at, known := r.Logs[r.Peer]
	if !known {
		return cursor{within: r.Within}
	}
	return cursor{&at, r.Within}
}

func (c cursor) isAt(p *position) bool { return c.at == p || c.at != nil && p != nil && *c.at == *p }

// after returns the cursor once a page is copied, and whether that is further on.
func (c cursor) after(page clusterapi.LogPage) (_ cursor, moved bool) {
	if page.End != nil && !c.isAt(page.End) {
		return cursor{page.End, page.Within}, true
	}
	return cursor{c.at, max(c.within, page.Within)}, page.Within > c.within
}

package standby

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file decides whether a shard of the standby is overwritten, from which replica, and what its next record is.

// haltError stops the copying of a collection until an operator acts.
type haltError struct{ error }

// byRejoin separates the reason of a halt from its remedy.
const byRejoin = "; shepherd standby rejoin "

func halt(why string) error {
	return haltError{errors.New(why + byRejoin + "discards the standby's version")}
}

func halted(err error) bool {
	_, is := errors.AsType[haltError](err)
	return is
}

// chooseSource returns the peer of the primary to copy a shard from. It waits for the last source while it is patient,
// because another replica has other segments, and costs a full copy.
func chooseSource(
	primary observation, s shardName, last clusterapi.PeerID, missingFor, patience time.Duration,
) (clusterapi.PeerID, error) {
	active := primary.active(s)
	if slices.Contains(active, last) {
		return last, nil
	}
	if len(active) == 0 {
		return 0, errors.New("the primary has no Active replica")
	}
	_, mayReturn := primary.shard(active[0], s).States[last]
	if mayReturn && missingFor < patience {
		return 0, fmt.Errorf("waiting up to %s for the replica on the primary's peer %s", patience, last)
	}
	return active[int(s.id)%len(active)], nil
}

// source is the replica of the primary from which a shard is copied.
type source struct {
	peer     clusterapi.PeerID
	manifest clusterapi.Manifest
	// commit is the primary's raft commit, and at the time of its observation.
	commit uint64
	at     time.Time
	// optimizing is true if a snapshot may lack deletes, and queued if the manifest may lack writes.
	optimizing, queued bool
	// hidesPoints is true if reads leave out points that wait for their index.
	hidesPoints bool
}

// shardFacts are all that the plan for a shard depends on.
type shardFacts struct {
	record record
	copies replicas
	source source
	// final is true in the cycle before a planned promotion.
	final bool
}

// shardPlan says what a cycle does to a shard.
type shardPlan struct {
	next record
	// stream is false if the standby is known to have everything.
	stream bool
	// incremental is true if the snapshot may leave out all that the standby has copied before.
	incremental bool
}

func planShard(f shardFacts) shardPlan {
	plan := shardPlan{next: f.nextRecord(), incremental: continues(f.record, f.copies, f.source)}
	changed := plan.next.Is.Signature != f.record.Is.Signature
	// A stream waits for the writes that are queued or running, and a manifest does not.
	mayLackWrites := f.final || f.source.queued
	plan.stream = !plan.incremental || changed || mayLackWrites
	return plan
}

// mayBeLastCopy reports whether a snapshot may be of a replica that has replaced the one that was copied. If it lacks
// points then, the primary may have lost them rather than deleted them. Higher versions do not refute that, because
// they count the requests since the replacement.
func (f shardFacts) mayBeLastCopy(collection string, sent clusterapi.Manifest) bool {
	newest, has, _ := f.copies.newest(f.record)
	hasCopy := f.record.Source != 0 && newest != 0
	// The primary's tend records lost ids of tokens again, and revoked ones must not stay on the standby.
	if !hasCopy || collection == marks.TokenCollection || has.Signature == marks.Signature(sent) {
		return false
	}
	from := f.source
	from.manifest = sent
	return !continues(f.record, f.copies, from) || !sharesSegment(f.copies.manifests[newest], sent)
}

// lacksMost reports whether less than half of the sampled ids are among some points.
func lacksMost(sample []clusterapi.PointID, points []clusterapi.Point) bool {
	present := map[clusterapi.PointID]bool{}
	for _, point := range points {
		present[point.ID] = true
	}
	kept := 0
	for _, id := range sample {
		if present[id] {
			kept++
		}
	}
	return 2*kept < len(sample)
}

// refreshCycles is after how many intervals the record of an unchanged shard gets its present times.
const refreshCycles = 5

// outdated reports whether a stored revision is to get the times of a cycle that has found no change. A backup reads
// them there, and would take an idle shard for one that is no longer copied.
func outdated(stored, confirmed revision, interval time.Duration) bool {
	old := confirmed.Writes.Sub(stored.Writes) > refreshCycles*interval
	deletesCaughtUp := stored.LacksDeletes() && !confirmed.LacksDeletes()
	return old || deletesCaughtUp
}

// nextRecord returns the record that holds once the source is copied.
func (f shardFacts) nextRecord() record {
	_, was, _ := f.copies.newest(f.record)
	point := RecoveryPoint{Writes: f.source.at, Deletes: f.deletesCopiedUntil(was)}
	return record{
		Source: f.source.peer,
		Commit: f.source.commit,
		Is:     revision{Signature: marks.Signature(f.source.manifest), RecoveryPoint: point, Received: was.Received},
		Was:    was,
		Faulty: f.record.Faulty,
	}
}

// deletesCopiedUntil returns the time before which the next copy has all deletes. The snapshot of a replica that is
// optimizing lacks the deletes since its optimization began.
func (f shardFacts) deletesCopiedUntil(was revision) time.Time {
	if !f.source.optimizing {
		return f.source.at
	}
	if f.source.peer != f.record.Source {
		// The optimization of another replica may have begun before the last copy, so no time is known.
		return time.Time{}
	}
	return was.Deletes
}

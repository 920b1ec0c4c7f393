package standby

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// logFollower copies the points that the log of one replica names.
type logFollower struct {
	source
	*following
}

// following is what only this process knows of a shard that follows a log.
type following struct {
	goals []goal
	// begun is true once the standby's record is known to name the replica.
	begun bool
	// needed is the end that the log had when the follower changed to its replica. Until that is applied, the replica may have
	// older points than the copy.
	needed uint64
	// doubted is the end of the log while its last entry is in doubt. That entry is copied, and the position stays before it.
	doubted      position
	doubtedSince time.Time
	// doubting is how far the copy of such an entry has come.
	doubting cursor
	// pass is that of the comparison with the replica.
	pass pass
	// sending is when the followed replica was last the only one, and the source of a transfer.
	sending time.Time
	// missingSince is when the shard first had no log to follow.
	missingSince time.Time
}

const (
	// doubtTime is how long each cycle asks whether an entry in doubt has been applied. Later, the observations tell.
	doubtTime = 10 * time.Second
	// mostGoals bounds the goals of a replica whose queue is stuck.
	mostGoals = 3600
)

// run copies the points that the entries up to the end of a log name.
func (l logFollower) run(ctx context.Context) error {
	end := l.ends[l.peer]
	if err := l.begin(ctx, end); err != nil {
		return err
	}
	if len(l.goals) < mostGoals {
		l.goals = append(l.goals, goal{end.Index, l.primary.at})
	}
	until, err := l.copyUpTo(ctx, end)
	if err != nil {
		return err
	}
	if r := l.shard.record(); r.LacksDeletes || r.Transferred {
		if err := l.removeDeleted(ctx); err != nil {
			return err
		}
	}
	if err := (comparer{l.source, &l.pass}).run(ctx); err != nil {
		return err
	}
	var at time.Time
	if at, l.goals = reached(l.goals, until); !at.IsZero() {
		l.advance(at)
		l.shard.whole.last.outrun = false
	}
	if until < end.Index {
		l.cycle.noteBusy(l.name.String() + " has queued writes on the primary")
	} else if l.primary.sendsOnlyReplica(l.peer, l.name) {
		l.sending = l.primary.at
	}
	return nil
}

// begin makes the replica the source of the copy. The standby has to know that before it gets any of its points, or the
// next follower would take the copy for that of the former source.
func (l logFollower) begin(ctx context.Context, end position) error {
	if since := l.since(); !hasSource(l.shard.record(), l.peer, since) {
		l.cycle.Log.InfoContext(ctx, l.name.String()+" follows the replica on the primary's peer "+l.peer.String()+", and is compared with it", l.name.field())
		*l.following = following{}
		l.shard.change(func(r *record) { changeSource(r, l.peer, since, l.primary.states(l.name)) })
	}
	if !l.begun && l.shard.record().Uncompared {
		l.needed = end.Index
		if err := l.store(ctx, func(*record) {}); err != nil {
			return err
		}
	}
	l.begun = true
	return l.see(ctx, end)
}

// see notes a later end of the log, if that still has the one before. A read shows the writes after the position too,
// and the recovery from an earlier snapshot can take just those back.
func (l logFollower) see(ctx context.Context, end position) error {
	r := l.shard.record()
	if r.Seen == end {
		return nil
	}
	if r.Seen != (position{}) && r.Seen != r.Logs[l.peer] {
		if err := l.continues(ctx, r.Seen); err != nil {
			return err
		}
	}
	l.shard.change(func(r *record) { r.Seen = end })
	return nil
}

// copyUpTo is copyEntries, unless there is nothing to ask.
func (l logFollower) copyUpTo(ctx context.Context, end position) (until uint64, err error) {
	at, known := l.shard.record().Logs[l.peer]
	if known && l.needed == 0 && (at == end || l.rests(end)) {
		return end.Index, nil
	}
	err = holding(ctx, l.cycle.reading, func() (err error) {
		until, err = l.copyEntries(ctx, end)
		return err
	})
	return until, err
}

// rests reports whether nothing is to be asked about a last entry that has been in doubt for long.
func (l logFollower) rests(end position) bool {
	proven := l.primary.shard(l.peer, l.name).Local.Queue.HasApplied(end.Index)
	return l.doubted == end && time.Since(l.doubtedSince) > doubtTime && !proven && !l.cycle.final
}

// copyEntries returns the index before which it has copied all entries.
func (l logFollower) copyEntries(ctx context.Context, end position) (until uint64, _ error) {
	shown, err := l.applied(ctx, end)
	if err != nil {
		return 0, err
	}
	// A log that has become shorter was replaced, which the next request finds.
	if !shown.lastInDoubt && shown.until < min(l.needed, end.Index) {
		return 0, errors.New("waiting for the queued writes of another replica of the primary")
	}
	l.needed = 0
	if err := l.copyRange(ctx, cursorOf(l.shard.record()), shown.until, l.keep); err != nil {
		return 0, err
	}
	if shown.lastInDoubt && l.doubted != end {
		if err := l.copyDoubted(ctx, end); err != nil {
			return 0, err
		}
	}
	if !shown.lastInDoubt && shown.until < end.Index {
		return shown.until, nil
	}
	return end.Index, nil
}

// applied asks the manifest first, because the telemetry describes every shard of the peer.
func (l logFollower) applied(ctx context.Context, end position) (applied, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	manifest, err := l.primary.Peers[l.peer].Manifest(ctx, l.name.collection, l.name.id)
	if err != nil {
		return applied{}, err
	}
	if version := manifest.Version(); version > 0 && version+1 >= end.Index {
		return applied{until: end.Index}, nil
	}
	view, err := l.cycle.queues[l.peer]()
	if err != nil {
		return applied{}, err
	}
	status := shardIn(view, l.name).Local
	if status == nil || !status.Loaded() {
		return applied{}, errInactive
	}
	return appliedByQueue(end, manifest.Version(), status.Queue), nil
}

// keep moves the record.
func (l logFollower) keep(c cursor) {
	l.shard.change(func(r *record) {
		r.Within = c.within
		if c.at != nil {
			r.Logs[l.peer] = *c.at
		}
	})
}

// copyDoubted copies the last entry of the log, and leaves the record before it.
func (l logFollower) copyDoubted(ctx context.Context, end position) error {
	from := cursorOf(l.shard.record())
	if from.isAt(l.doubting.at) {
		from.within = max(from.within, l.doubting.within)
	}
	if err := l.copyRange(ctx, from, end.Index, func(c cursor) { l.doubting = c }); err != nil {
		return err
	}
	l.doubted, l.doubtedSince = end, time.Now()
	return nil
}

// copyRange copies the points of the entries up to an index, and calls a function after each page. A proxy ends a
// stream that is read slowly, so it asks for the rest as long as each answer brings it further.
func (l logFollower) copyRange(ctx context.Context, from cursor, until uint64, note func(cursor)) error {
	for {
		var failed error
		progressed := false
		entries := clusterapi.LogRange{Collection: l.name.collection, Shard: l.name.id, After: from.at, Skip: from.within, Until: until}
		err := l.eachPage(ctx, entries, func(page clusterapi.LogPage) error {
			if failed = l.copyPage(ctx, page); failed != nil {
				return failed
			}
			next, moved := from.after(page)
			from, progressed = next, progressed || moved
			note(from)
			return nil
		})
		broke := err != nil && failed == nil && !errors.Is(err, clusterapi.ErrLogCut)
		if !broke || !progressed {
			return err
		}
	}
}

// eachPage gives up on a stream that stalls, however long the function takes.
func (l logFollower) eachPage(ctx context.Context, entries clusterapi.LogRange, do func(clusterapi.LogPage) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer stall.Stop()
	return l.reader().LogIDs(ctx, entries, func(page clusterapi.LogPage) error {
		stall.Stop()
		defer stall.Reset(stallTimeout)
		return do(page)
	})
}

func (l logFollower) copyPage(ctx context.Context, page clusterapi.LogPage) error {
	if err := l.checkDeletedVectors(ctx, page.DeletedVectors); err != nil {
		return err
	}
	if page.Transferred && !l.shard.record().Transferred {
		if err := l.haltIfLost(ctx); err != nil {
			return err
		}
		l.shard.change(func(r *record) { r.Transferred = true })
	}
	if len(page.IDs) == 0 {
		return nil
	}
	l.cycle.noteBusy(l.name.String() + " has changed")
	// The entries can take so long that later cycles have read the ends.
	if end, known := l.cycle.logs.latest(l.name, l.peer); known {
		if err := l.see(ctx, end); err != nil {
			return err
		}
	}
	return l.copyPoints(ctx, l.shard.record().Seen, page.IDs)
}

// checkDeletedVectors returns a cut for a named vector that was deleted and added again between two cycles. The definition
// then shows no change, although all points have lost that vector.
func (l logFollower) checkDeletedVectors(ctx context.Context, deleted []string) error {
	vectors := collectionconfig.VectorSchemas(l.onPrimary())
	i := slices.IndexFunc(deleted, func(name string) bool { return vectors[name] != nil })
	if i < 0 {
		return nil
	}
	if _, err := l.renew(ctx); err != nil {
		return err
	}
	return fmt.Errorf("%w: the vector %q was deleted and added again", clusterapi.ErrLogCut, deleted[i])
}

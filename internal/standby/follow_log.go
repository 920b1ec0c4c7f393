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
	// needed is the end that the log had when the follower changed to its replica. Until that is applied, the replica may have
	// older points than the copy.
	needed uint64
	// doubted is the end of the log while its last entry is in doubt. That entry is copied, and the position stays before it.
	doubted      position
	doubtedSince time.Time
	// recent has the points that were copied within the last WriteTimeout. Another replica may never have got those writes, so
	// they are owed after a change of the replica.
	recent []recentIDs
	owed   []clusterapi.PointID
	// sending is when the followed replica was last the only one, and the source of a transfer.
	sending time.Time
	// missingSince is when the shard first had no log to follow.
	missingSince time.Time
}

type recentIDs struct {
	ids []clusterapi.PointID
	at  time.Time
}

const (
	// mostRecent bounds the memory for recent points, in pages. The audit finds those that are forgotten.
	mostRecent = 64
	// doubtTime is how long each cycle asks whether an entry in doubt has been applied. Later, the observations tell.
	doubtTime = 10 * time.Second
	// mostGoals bounds the goals of a replica whose queue is stuck.
	mostGoals = 3600
)

func (f *following) forgetRecent(before time.Time) {
	f.recent = slices.DeleteFunc(f.recent, func(r recentIDs) bool { return r.at.Before(before) })
}

// run copies the points that the entries up to the end of a log name.
func (l logFollower) run(ctx context.Context) error {
	end, r := l.ends[l.peer], l.shard.record()
	if l.peer != r.Peer {
		l.changeReplica(ctx, end)
	}
	if len(l.goals) < mostGoals {
		l.goals = append(l.goals, goal{end.Index, l.primary.at})
	}
	until := end.Index
	if at, known := r.Logs[l.peer]; !known || at != end && !l.rests(end) || len(l.owed) > 0 {
		err := holding(ctx, l.cycle.reading, func() (err error) {
			until, err = l.copyEntries(ctx, end)
			return err
		})
		if err != nil {
			return err
		}
	}
	if r := l.shard.record(); r.LacksDeletes || r.Transferred {
		if err := l.removeDeleted(ctx); err != nil {
			return err
		}
	}
	var at time.Time
	if at, l.goals = reached(l.goals, until); !at.IsZero() && len(l.owed) == 0 {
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

func (l logFollower) changeReplica(ctx context.Context, end position) {
	l.cycle.Log.InfoContext(ctx, l.name.String()+" follows the replica on the primary's peer "+l.peer.String(), l.name.field())
	for _, r := range l.recent {
		l.owed = append(l.owed, r.ids...)
	}
	l.recent, l.goals, l.doubted, l.needed = nil, nil, position{}, end.Index
	l.shard.change(func(r *record) { r.Peer = l.peer })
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
	if err := l.copyRange(ctx, shown.until, true); err != nil {
		return 0, err
	}
	if shown.lastInDoubt && l.doubted != end {
		if err := l.copyRange(ctx, end.Index, false); err != nil {
			return 0, err
		}
		l.doubted, l.doubtedSince = end, time.Now()
	}
	if !shown.lastInDoubt && shown.until < end.Index {
		return shown.until, nil
	}
	if err := l.copyPoints(ctx, l.shard.record().Logs[l.peer], l.owed); err != nil {
		return 0, err
	}
	l.owed = nil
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

// copyRange copies the points of the entries from the shard's position up to an index.
func (l logFollower) copyRange(ctx context.Context, until uint64, moves bool) error {
	entries := clusterapi.LogRange{Collection: l.name.collection, Shard: l.name.id, Until: until}
	if at, known := l.shard.record().Logs[l.peer]; known {
		entries.After = &at
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer stall.Stop()
	return l.primary.Peers[l.peer].LogIDs(ctx, entries, func(page clusterapi.LogPage) error {
		stall.Stop()
		defer stall.Reset(stallTimeout)
		if err := l.copyPage(ctx, page); err != nil {
			return err
		}
		if moves && page.End != nil {
			l.shard.change(func(r *record) { r.Logs[l.peer] = *page.End })
		}
		return nil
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
	l.recent = append(l.recent[max(0, len(l.recent)+1-mostRecent):], recentIDs{page.IDs, time.Now()})
	return l.copyPoints(ctx, l.ends[l.peer], page.IDs)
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

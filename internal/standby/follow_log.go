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
	// perRead is how many points fit into one read.
	perRead int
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

// followLog copies the points that the entries up to the end of a log name.
func (j *job) followLog(ctx context.Context, next step) error {
	peer, end, r := next.peer, j.ends[next.peer], j.record()
	if peer != r.Peer {
		j.changeReplica(ctx, peer, end)
	}
	if len(j.goals) < mostGoals {
		j.goals = append(j.goals, goal{end.Index, j.primary.at})
	}
	until := end.Index
	if at, known := r.Logs[peer]; !known || at != end && !j.rests(peer, end) || len(j.owed) > 0 {
		err := holding(ctx, j.reading, func() (err error) {
			until, err = j.copyEntries(ctx, peer, end)
			return err
		})
		if err != nil {
			return err
		}
	}
	if r := j.record(); r.LacksDeletes || r.Transferred {
		if err := j.removeDeleted(ctx, peer); err != nil {
			return err
		}
	}
	var at time.Time
	if at, j.goals = reached(j.goals, until); !at.IsZero() && len(j.owed) == 0 {
		j.advance(at)
		j.whole.last.outrun = false
	}
	if until < end.Index {
		j.noteBusy(j.String() + " has queued writes on the primary")
	} else if j.primary.sendsOnlyReplica(peer, j.shardName) {
		j.sending = j.primary.at
	}
	return nil
}

func (j *job) changeReplica(ctx context.Context, peer peerID, end position) {
	j.Log.InfoContext(ctx, j.String()+" follows the replica on the primary's peer "+peer.String(), j.field())
	for _, r := range j.recent {
		j.owed = append(j.owed, r.ids...)
	}
	j.recent, j.goals, j.doubted, j.needed = nil, nil, position{}, end.Index
	j.change(func(r *record) { r.Peer = peer })
}

// rests reports whether nothing is to be asked about a last entry that has been in doubt for long.
func (j *job) rests(peer peerID, end position) bool {
	proven := j.primary.shard(peer, j.shardName).Local.Queue.HasApplied(end.Index)
	return j.doubted == end && time.Since(j.doubtedSince) > doubtTime && !proven && !j.final
}

// copyEntries returns the index before which it has copied all entries.
func (j *job) copyEntries(ctx context.Context, peer peerID, end position) (until uint64, _ error) {
	shown, err := j.applied(ctx, peer, end)
	if err != nil {
		return 0, err
	}
	// A log that has become shorter was replaced, which the next request finds.
	if !shown.lastInDoubt && shown.until < min(j.needed, end.Index) {
		return 0, errors.New("waiting for the queued writes of another replica of the primary")
	}
	j.needed = 0
	if err := j.copyRange(ctx, peer, shown.until, true); err != nil {
		return 0, err
	}
	if shown.lastInDoubt && j.doubted != end {
		if err := j.copyRange(ctx, peer, end.Index, false); err != nil {
			return 0, err
		}
		j.doubted, j.doubtedSince = end, time.Now()
	}
	if !shown.lastInDoubt && shown.until < end.Index {
		return shown.until, nil
	}
	if err := j.copyPoints(ctx, peer, j.record().Logs[peer], j.owed); err != nil {
		return 0, err
	}
	j.owed = nil
	return end.Index, nil
}

// applied asks the manifest first, because the telemetry describes every shard of the peer.
func (j *job) applied(ctx context.Context, peer peerID, end position) (applied, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	manifest, err := j.primary.Peers[peer].Manifest(ctx, j.shardName.collection, j.id)
	if err != nil {
		return applied{}, err
	}
	if version := manifest.Version(); version > 0 && version+1 >= end.Index {
		return applied{until: end.Index}, nil
	}
	view, err := j.queues[peer]()
	if err != nil {
		return applied{}, err
	}
	status := shardIn(view, j.shardName).Local
	if status == nil || !status.Loaded() {
		return applied{}, errInactive
	}
	return appliedByQueue(end, manifest.Version(), status.Queue), nil
}

// copyRange copies the points of the entries from the shard's position up to an index.
func (j *job) copyRange(ctx context.Context, peer peerID, until uint64, moves bool) error {
	entries := clusterapi.LogRange{Collection: j.shardName.collection, Shard: j.id, Until: until}
	if at, known := j.record().Logs[peer]; known {
		entries.After = &at
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer stall.Stop()
	return j.primary.Peers[peer].LogIDs(ctx, entries, func(page clusterapi.LogPage) error {
		stall.Stop()
		defer stall.Reset(stallTimeout)
		if err := j.copyPage(ctx, peer, page); err != nil {
			return err
		}
		if moves && page.End != nil {
			j.change(func(r *record) { r.Logs[peer] = *page.End })
		}
		return nil
	})
}

func (j *job) copyPage(ctx context.Context, peer peerID, page clusterapi.LogPage) error {
	if err := j.checkDeletedVectors(ctx, page.DeletedVectors); err != nil {
		return err
	}
	if page.Transferred && !j.record().Transferred {
		if err := j.haltIfLost(ctx, peer); err != nil {
			return err
		}
		j.change(func(r *record) { r.Transferred = true })
	}
	if len(page.IDs) == 0 {
		return nil
	}
	j.noteBusy(j.String() + " has changed")
	j.recent = append(j.recent[max(0, len(j.recent)+1-mostRecent):], recentIDs{page.IDs, time.Now()})
	return j.copyPoints(ctx, peer, j.ends[peer], page.IDs)
}

// checkDeletedVectors returns a cut for a named vector that was deleted and added again between two cycles. The definition
// then shows no change, although all points have lost that vector.
func (j *job) checkDeletedVectors(ctx context.Context, deleted []string) error {
	vectors := collectionconfig.VectorSchemas(j.onPrimary())
	i := slices.IndexFunc(deleted, func(name string) bool { return vectors[name] != nil })
	if i < 0 {
		return nil
	}
	if _, err := j.renew(ctx); err != nil {
		return err
	}
	return fmt.Errorf("%w: the vector %q was deleted and added again", clusterapi.ErrLogCut, deleted[i])
}

package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// copyShard stores a snapshot of a shard. After a failure it prefers another replica. It returns only errors that concern
// all collections, and notes the others.
func (t *taker) copyShard(ctx context.Context, task task) error {
	if !t.wanted(task.source.Name) {
		return nil
	}
	tried := &attempts{streams: map[clusterapi.PeerID]int{}}
	if done, err := t.copyFromLog(ctx, task, tried); done || err != nil {
		return err
	}
	err := t.Cluster.Retry(ctx, func() error {
		if err := t.Window.check(time.Now()); err != nil {
			return err
		}
		err := t.attempt(ctx, task, tried)
		switch {
		case errors.Is(err, clusterclient.ErrGone):
			// The next description of the collections decides whether the shard is still wanted.
			t.Log.Info("leaving out shard "+task.String()+": it was deleted", logfield.Shard(task.String()))
			return nil
		case errors.Is(err, store.ErrDenied), errors.Is(err, store.ErrTooLarge):
			return clusterclient.Refusal(err)
		case err != nil && ctx.Err() == nil:
			t.Log.Warn("copying shard "+task.String()+": "+err.Error(), logfield.Shard(task.String()), logfield.Error(err))
		}
		return err
	})
	if err == nil {
		return nil
	}
	err = fmt.Errorf("copying shard %s: %w", task, err)
	if t.concernsAll(ctx, err) {
		return err
	}
	t.fail(task.source.Name, err)
	return nil
}

// concernsAll reports whether the shards of other collections would fail in the same way.
func (t *taker) concernsAll(ctx context.Context, err error) bool {
	windowClosed := t.Window.check(time.Now()) != nil
	if ofStore(err) || windowClosed || ctx.Err() != nil {
		return true
	}
	_, noMajority := t.Cluster.Majority(ctx)
	return noMajority != nil
}

// attempt copies one replica. The cluster acknowledges a write only after it has deactivated the replicas that missed
// it, so a replica that is Active before and after has every write that was acknowledged before.
func (t *taker) attempt(ctx context.Context, task task, tried *attempts) error {
	snapshot := catalog.Snapshot{Started: time.Now().UTC(), DeletesChecked: true, Suspect: tried.suspect}
	replicas, err := t.Cluster.Replicas(ctx, task.source.Name, task.shard)
	if err != nil {
		return err
	}
	if len(replicas.Active) == 0 && task.key != nil {
		return fmt.Errorf("no peer that answers has an Active replica, as when the shard key %s waits for its promotion: see shepherd status", task.key)
	}
	if len(replicas.Active) == 0 {
		return errors.New("no peer that answers has an Active replica: see shepherd status")
	}
	copied, err := t.prepareCopy(ctx, task, replicas.Active)
	if err != nil {
		return err
	}
	from, err := t.choose(ctx, task, replicas, tried, &snapshot)
	if err != nil {
		return err
	}
	if err := t.excludeDeleted(ctx, task, from, &snapshot); err != nil {
		return err
	}
	if err := t.storeReplica(ctx, task, from, &snapshot); err != nil {
		return err
	}
	// A point may have replaced another one since the first list. Without a second list, a restore would remove the new
	// point, and neither would be left.
	if snapshot.Live != nil && !snapshot.Points.Idle {
		if err := t.listLive(ctx, task, from, &snapshot); err != nil {
			return err
		}
	}
	if err := t.dateCopy(ctx, task, copied, &snapshot); err != nil {
		return err
	}
	return t.noteCopied(ctx, task, snapshot)
}

// noteCopied makes a snapshot a part of the backup.
func (t *taker) noteCopied(ctx context.Context, task task, snapshot catalog.Snapshot) error {
	snapshot.Ended = time.Now().UTC()
	if err := t.Catalog.NoteProgress(ctx, t.summary.ID, task.name, snapshot); err != nil {
		return err
	}
	t.include(task, snapshot)
	return nil
}

// include is noteCopied for a snapshot that a continued backup need not know of.
func (t *taker) include(task task, snapshot catalog.Snapshot) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.snapshots[task.name] = snapshot
	t.Progress.Done.Add(1)
}

// storeReplica stores a replica in the way that the options ask for, and that its server allows.
func (t *taker) storeReplica(ctx context.Context, task task, from candidate, snapshot *catalog.Snapshot) error {
	if t.Catalog.Incremental && len(from.stored) == 0 {
		t.Log.Info("copying shard "+task.String()+" whole: "+from.whyWhole, logfield.Shard(task.String()))
	}
	if t.WAL != nil {
		snapshot.Cursor = &catalog.Cursor{Lineage: t.lineage(task), Segments: snapshot.Started, Peer: from.id, Server: from.server}
	}
	switch {
	case !from.shares:
		open := func(ctx context.Context) (io.ReadCloser, error) {
			return from.peer.StreamShard(ctx, task.source.Name, task.shard)
		}
		return t.storeSnapshot(ctx, task, from, snapshot, method{open: open, copy: archive.CopySnapshot})
	case snapshot.Cursor != nil:
		return t.storeWithLog(ctx, task, from, snapshot)
	default:
		_, err := t.storeSegments(ctx, task, from, snapshot, false)
		return err
	}
}

// method is a way to ask for a snapshot, and to write its object.
type method struct {
	open func(context.Context) (io.ReadCloser, error)
	copy func(to io.Writer, snapshot io.Reader) error
}

// mostBytes bounds the size of a snapshot. The server's estimate leaves out indexes and quantized vectors. The chart's
// qdrant.backup.partMiB has the same margin.
func (c candidate) mostBytes() int64 { return (c.status.VectorsBytes + c.status.PayloadsBytes) * 3 / 2 }

// storeSnapshot completes the object only if the replica is still Active at the end of its stream.
func (t *taker) storeSnapshot(ctx context.Context, task task, from candidate, snapshot *catalog.Snapshot, how method) (err error) {
	produce := func(to io.Writer) (err error) {
		snapshot.Points, err = t.stream(ctx, to, from, task, how)
		if err != nil {
			return err
		}
		return t.checkStillActive(ctx, task, from.id)
	}
	snapshot.Object, err = t.Catalog.WriteSized(ctx, t.summary.ID, task.name, ".tar", from.mostBytes(), t.Format, produce)
	return err
}

// checkStillActive has retries of its own, because an election must not cost a stream of an hour.
func (t *taker) checkStillActive(ctx context.Context, task task, peer clusterapi.PeerID) error {
	var now clusterclient.Replicas
	err := t.Cluster.Retry(ctx, func() (err error) {
		now, err = t.Cluster.Replicas(ctx, task.source.Name, task.shard)
		if errors.Is(err, clusterclient.ErrGone) {
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	if now.Active[peer] == nil {
		return fmt.Errorf("the replica on peer %s is no longer Active", peer)
	}
	return nil
}

// stream writes the snapshot of a replica, and counts its points.
func (t *taker) stream(ctx context.Context, to io.Writer, from candidate, task task, how method) (catalog.Counts, error) {
	ctx, meter, stop := t.Progress.meter(ctx)
	defer stop()
	at := task.at(from.peer)
	before, err := at.count(ctx)
	if err != nil {
		return catalog.Counts{}, err
	}
	body, err := how.open(ctx)
	if err != nil {
		return catalog.Counts{}, err
	}
	defer func() { _ = body.Close() }()

	// The server has frozen the segments when it sends the first byte. The copy below reports an error of this read.
	snapshot := bufio.NewReader(body)
	_, _ = snapshot.Peek(1)
	var after count
	var counting errgroup.Group
	counting.Go(func() (err error) {
		after, err = at.count(ctx)
		return err
	})
	if err := how.copy(to, io.TeeReader(snapshot, meter)); err != nil {
		stop()
		_ = counting.Wait()
		return catalog.Counts{}, err
	}
	if err := counting.Wait(); err != nil {
		return catalog.Counts{}, err
	}

	status, err := task.status(ctx, at.peer)
	idle := err == nil && status.Queue.IdleSince(from.status.Queue)
	estimated := task.source.hidesPoints() || !before.exact || !after.exact
	return refine(catalog.Counts{Before: before.points, After: after.points, Estimated: estimated, Written: !idle}, from), nil
}

// refine improves the counts around a snapshot with the exact one from the comparison of the replicas.
func refine(counts catalog.Counts, from candidate) catalog.Counts {
	switch {
	case from.points < 0:
		return counts
	case !counts.Written && from.status.Queue.Deferred == 0:
		return catalog.Counts{Before: from.points, After: from.points, Idle: true}
	case from.points > max(counts.Before, counts.After):
		// Points that were deleted after the replica was chosen may be in the snapshot.
		counts.After = min(counts.Before, counts.After)
		counts.Before = from.points
	}
	return counts
}

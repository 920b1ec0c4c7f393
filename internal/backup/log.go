package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/features"
)

const (
	// restartPatience is how long a run waits for the replicas that it follows. Another replica would be copied whole.
	restartPatience = 3 * time.Minute
	// applyPatience is how long the count of a shard waits for the entries that were read.
	applyPatience = 5 * time.Second
)

// copyFromLog takes a shard from the last backup and its WAL. It returns false if the segments have to be copied.
func (t *taker) copyFromLog(ctx context.Context, task task) (done bool, _ error) {
	if !t.followsLog(task) {
		return false, nil
	}
	lineage := t.lineage(task)
	last, found := t.base.logs[lineage]
	if !found || t.base.due[lineage] {
		t.Log.Info("copying the segments of shard " + task.String() + " to begin a new log")
		return false, nil
	}
	cluster := t.Cluster
	cluster.Patience = min(cluster.Patience, max(time.Second, restartPatience-time.Since(t.began)))
	err := cluster.Retry(ctx, func() error { return t.continueLog(ctx, task, last) })
	switch {
	case err == nil:
		return true, nil
	case ofStore(err) || ctx.Err() != nil:
		return false, fmt.Errorf("copying the log of shard %s: %w", task, err)
	case t.base.mayKeep(task, last):
		t.Log.Warn(fmt.Sprintf("shard %s keeps its recovery point %s, unless you set --fallback-every=0: %v",
			task, last.Started.Format(time.RFC3339), err))
		t.include(task, last)
		return true, nil
	default:
		t.Log.Warn("copying the segments of shard " + task.String() + " instead of its log: " + err.Error())
		return false, nil
	}
}

func ofStore(err error) bool {
	_, is := errors.AsType[store.CallError](err)
	return is
}

// continueLog adds the new entries of a replica that is Active before and after, as in attempt.
func (t *taker) continueLog(ctx context.Context, task task, snapshot catalog.Snapshot) error {
	cursor := *snapshot.Cursor
	if cursor.Position == nil {
		return clusterclient.Refuse("the last backup could not read its WAL")
	}
	snapshot.Started = time.Now().UTC()
	replicas, err := t.Cluster.Replicas(ctx, task.source.Name, task.shard)
	peer := replicas.Active[cursor.Peer]
	switch {
	case errors.Is(err, clusterclient.ErrGone):
		return clusterclient.Refusal(err)
	case err != nil:
		return err
	case peer == nil && replicas.Settled:
		return clusterclient.Refuse("its replica has left peer %s", cursor.Peer)
	case peer == nil:
		return fmt.Errorf("its replica on peer %s is not Active, or does not answer", cursor.Peer)
	}
	cursor.Server, err = task.checkRestart(ctx, replicas, cursor)
	if err != nil {
		return err
	}
	snapshot.Cursor = &cursor
	snapshot, err = t.extendAndCount(ctx, task, peer, snapshot)
	if err != nil {
		return err
	}
	snapshot.Ended = time.Now().UTC()
	t.include(task, snapshot)
	return nil
}

// checkRestart compares the replicas if the followed server has restarted: after a power loss, it can lack the end of its
// WAL and still be Active. It returns the process up to which that is ruled out.
func (t task) checkRestart(ctx context.Context, replicas clusterclient.Replicas, cursor catalog.Cursor) (clusterapi.Process, error) {
	bounded, cancel := context.WithTimeout(ctx, clusterclient.ChangeTimeout)
	defer cancel()
	server, err := replicas.Active[cursor.Peer].Process(bounded)
	switch {
	case err != nil:
		return server, err
	case server.Version != cursor.Server.Version:
		return server, clusterclient.Refuse("its server has changed from Qdrant %s to %s", cursor.Server.Version, server.Version)
	case server.Started.Equal(cursor.Server.Started):
		return server, nil
	}
	candidates, err := t.candidates(ctx, replicas, &catalog.Snapshot{})
	if err != nil {
		return server, err
	}
	differing, err := t.compareIDs(ctx, candidates)
	switch {
	case err != nil:
		return server, err
	case len(differing) > 0:
		return server, clusterclient.Refuse("its replicas differ after a restart")
	case !replicas.Settled:
		// The next run compares the replica that is away now.
		return cursor.Server, nil
	default:
		return server, nil
	}
}

// storeWithLog stores the segments between two tails of the WAL. The first has the deletes that a snapshot lacks during
// an optimization, and is read early because the next flush may delete it. Without both, the snapshot has no log.
func (t *taker) storeWithLog(ctx context.Context, task task, from candidate, snapshot *catalog.Snapshot) error {
	early, logErr := t.beginLog(ctx, task, from, *snapshot)
	split, err := t.storeSegments(ctx, task, from, snapshot, true)
	if err != nil {
		return err
	}
	if logErr == nil {
		logErr = t.joinLog(ctx, task, from, early, split.WALIndex, snapshot)
	}
	if logErr != nil {
		t.Log.Warn("shard " + task.String() + " has no log: " + logErr.Error())
	}
	if snapshot.Log != nil {
		return nil
	}
	empty, err := t.Catalog.Write(ctx, t.summary.ID, task.name, ".wal", t.Format, func(to io.Writer) error {
		return wal.ArchiveEmpty(to, split.WALIndex)
	})
	snapshot.Log = []catalog.Object{empty}
	return err
}

func (t *taker) beginLog(ctx context.Context, task task, from candidate, snapshot catalog.Snapshot) (catalog.Snapshot, error) {
	bounded, cancel := context.WithTimeout(ctx, clusterclient.ChangeTimeout)
	defer cancel()
	if err := features.Log.RequireProof(bounded, from.peer, from.server.Version); err != nil {
		return snapshot, err
	}
	cancelled, err := from.peer.LastCancelledOptimization(bounded, task.source.Name, task.shard)
	if err != nil {
		return snapshot, err
	}
	snapshot.Cursor.Cancelled = cancelled
	return t.extend(ctx, task, from.peer, snapshot)
}

// joinLog gives a snapshot the early log, and the entries since. After an error, the snapshot is unchanged.
func (t *taker) joinLog(ctx context.Context, task task, from candidate, early catalog.Snapshot, walIndex uint64, snapshot *catalog.Snapshot) error {
	joined := *snapshot
	joined.Log = early.Log
	joined.Cursor = early.Cursor
	// The log has the deletes, and points that no list has.
	joined.Live = nil
	joined, err := t.extendAndCount(ctx, task, from.peer, joined)
	if err != nil {
		return err
	}
	// The snapshot of a WAL without entries skips one index.
	if end := joined.Cursor.Position.Index; end+1 < walIndex {
		return fmt.Errorf("the WAL on the volume ends at entry %d, and that of the server at %d", end, walIndex)
	}
	*snapshot = joined
	return nil
}

// extendAndCount is extend for the end of a snapshot.
func (t *taker) extendAndCount(ctx context.Context, task task, peer *clusterapi.Client, last catalog.Snapshot) (catalog.Snapshot, error) {
	at := replica{peer: peer, collection: task.source.Name, shard: task.shard}
	before, err := at.count(ctx)
	if err != nil {
		return last, err
	}
	s, err := t.extend(ctx, task, peer, last)
	if err != nil {
		return last, err
	}
	if s.Cursor.Entries > last.Cursor.Entries || last.Points.Unapplied {
		applied := task.awaitApplied(ctx, peer, *s.Cursor.Position)
		after, err := at.count(ctx)
		if err != nil {
			return last, err
		}
		if err := task.checkOptimizations(ctx, peer, *s.Cursor); err != nil {
			return last, err
		}
		estimated := task.source.hidesPoints() || !before.exact || !after.exact
		s.Points = catalog.Counts{Before: before.points, After: after.points, Estimated: estimated, Written: true, Unapplied: !applied}
	}
	return s, t.checkStillActive(ctx, task, s.Cursor.Peer)
}

// checkOptimizations ends a log after an optimization was cancelled, as by an update of the collection that changes no
// setting. That can bring deleted points back without an entry, and later entries would then replay differently.
func (t task) checkOptimizations(ctx context.Context, peer *clusterapi.Client, cursor catalog.Cursor) error {
	ctx, cancel := context.WithTimeout(ctx, clusterclient.ChangeTimeout)
	defer cancel()
	cancelled, err := peer.LastCancelledOptimization(ctx, t.source.Name, t.shard)
	if cancelled != "" && cancelled != cursor.Cancelled {
		return clusterclient.Refuse("an optimization was cancelled or has failed, which can bring deleted points back")
	}
	return err
}

// awaitApplied reports whether a replica has applied the entries before a position. After a restart, it does not tell
// until the next write.
func (t task) awaitApplied(ctx context.Context, peer *clusterapi.Client, end wal.Position) bool {
	ctx, cancel := context.WithTimeout(ctx, applyPatience)
	defer cancel()
	_, err := t.await(ctx, peer, func(_, now clusterapi.ReplicaStatus) bool {
		return now.Queue.Applied != nil && *now.Queue.Applied+1 >= end.Index
	})
	return err == nil
}

// extend stores the entries after the cursor of a snapshot.
func (t *taker) extend(ctx context.Context, task task, peer *clusterapi.Client, s catalog.Snapshot) (catalog.Snapshot, error) {
	reading, meter, stop := t.Progress.meter(ctx)
	defer stop()
	tail, body, err := t.WAL.Fetch(reading, peer.URL(), wal.Request{Collection: task.source.Name, Shard: task.shard, After: s.Cursor.Position})
	if clusterapi.HasStatus(err, http.StatusGone) {
		return s, clusterclient.Refusal(err)
	}
	if err != nil {
		return s, err
	}
	defer func() { _ = body.Close() }()
	var o catalog.Object
	if tail.Entries > 0 {
		vectors := slices.Collect(maps.Keys(collectionconfig.VectorSchemas(task.source.Config)))
		o, err = t.Catalog.Write(ctx, t.summary.ID, task.name, ".wal", t.Format, func(to io.Writer) error {
			return wal.CheckReplay(bufio.NewReader(io.TeeReader(body, io.MultiWriter(meter, to))), vectors)
		})
	}
	// The store has had its own patience.
	if ofStore(err) || errors.Is(err, wal.ErrCut) {
		return s, clusterclient.Refusal(err)
	}
	return extended(s, tail, o), err
}

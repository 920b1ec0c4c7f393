package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/segments"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

const (
	// restartPatience is how long a run waits for the replicas that it follows. Another replica would be copied whole.
	restartPatience = 3 * time.Minute
	// mostCompared bounds the replicas whose contents are compared after a restart. Of larger ones, the ids are.
	mostCompared = 256 << 20
)

var errDifferAfterRestart = errors.New("its replicas differ after a restart")

// copyFromLog takes a shard from the last backup and its WAL. It returns false if the segments have to be copied.
func (t *taker) copyFromLog(ctx context.Context, task task, tried *attempts) (done bool, _ error) {
	if t.WAL == nil {
		return false, nil
	}
	last, found := t.base.logOf(t.lineage(task))
	if !found {
		t.Log.Info("copying the segments of shard "+task.String()+" to begin a new log", logfield.Shard(task.String()))
		return false, nil
	}
	cluster := t.Cluster
	cluster.Patience = min(cluster.Patience, max(time.Second, restartPatience-time.Since(t.began)))
	err := cluster.Retry(ctx, func() error { return t.continueLog(ctx, task, last) })
	if err == nil {
		return true, nil
	}
	t.noteBrokenLog(task)
	switch {
	case ofStore(err) || ctx.Err() != nil:
		return false, fmt.Errorf("copying the log of shard %s: %w", task, err)
	case errors.Is(err, errDifferAfterRestart):
		tried.streams[last.Cursor.Peer]++ // so that another replica is preferred
		tried.suspect = "its replicas differed after a restart: see shepherd compare"
	case t.base.mayKeep(task, last) && !errors.Is(err, wal.ErrDisagrees):
		t.Log.Warn(fmt.Sprintf("shard %s keeps its recovery point %s, unless you set --fallback-every=0: %v",
			task, last.Started.Format(time.RFC3339), err), logfield.Shard(task.String()), logfield.Error(err))
		t.include(task, last)
		return true, nil
	}
	t.Log.Warn("copying the segments of shard "+task.String()+" instead of its log: "+err.Error(),
		logfield.Shard(task.String()), logfield.Error(err))
	return false, nil
}

func (t *taker) noteBrokenLog(task task) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.brokenLogs[task.String()] = true
}

func ofStore(err error) bool {
	_, is := errors.AsType[store.CallError](err)
	return is
}

// continueLog adds the new entries of a replica that is Active before and after, as in attempt.
func (t *taker) continueLog(ctx context.Context, task task, snapshot catalog.Snapshot) error {
	cursor := *snapshot.Cursor
	if cursor.Unconfirmed {
		return clusterclient.Refuse("its log has not begun, because a write had failed, or may have, while its segments were copied")
	}
	if cursor.Position == nil {
		return clusterclient.Refuse("its log has not begun, because its WAL could not be followed while its segments were copied")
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
	copied, err := t.prepareCopy(ctx, task, map[clusterapi.PeerID]*clusterapi.Client{cursor.Peer: peer})
	if err != nil {
		return err
	}
	server, err := task.checkRestart(ctx, replicas, cursor)
	if err != nil {
		return err
	}
	restarted := !server.Started.Equal(cursor.Server.Started)
	// Otherwise the next run sees the restart again, and compares the replica that is away now.
	if replicas.Settled {
		cursor.Server = server
	}
	snapshot.Cursor = &cursor
	snapshot, err = t.extend(ctx, task, peer, snapshot, 0)
	if err != nil {
		return err
	}
	if snapshot.Cursor.Unproven && restarted {
		return clusterclient.Refuse("%w: its server has restarted, and may have replayed a write that had failed", wal.ErrDisagrees)
	}
	if err := t.dateCopy(ctx, task, copied, &snapshot); err != nil {
		return err
	}
	snapshot.Ended = time.Now().UTC()
	t.include(task, snapshot)
	return nil
}

// checkRestart compares the replicas if the followed server has restarted: after a power loss, it can lack the end of its
// WAL and still be Active. It returns the process that runs now.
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
	large := slices.ContainsFunc(candidates, func(c candidate) bool { return c.mostBytes() > mostCompared })
	differing, err := t.compare(ctx, candidates, large || len(candidates) == 1)
	switch {
	case err != nil:
		return server, err
	case len(differing) > 0:
		return server, clusterclient.Refusal(errDifferAfterRestart)
	default:
		return server, nil
	}
}

// storeWithLog stores the segments, and the entries that were logged meanwhile. If that fails, the snapshot has no log.
func (t *taker) storeWithLog(ctx context.Context, task task, from candidate, snapshot *catalog.Snapshot) error {
	early, logErr := t.beginLog(ctx, task, from, *snapshot)
	split, err := t.storeSegments(ctx, task, from, snapshot, true)
	if err != nil {
		return err
	}
	if logErr == nil {
		logErr = t.joinLog(ctx, task, from, early, split, snapshot)
	}
	if logErr != nil {
		t.Log.Warn("shard "+task.String()+" has no log: "+logErr.Error(), logfield.Shard(task.String()), logfield.Error(logErr))
		snapshot.Cursor.Unconfirmed = errors.Is(logErr, wal.ErrDisagrees)
		t.noteBrokenLog(task)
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

// beginLog returns a snapshot whose log begins at the present end of the WAL, because the segments will have what the
// entries before it did. Only deletes are missing there during an optimization, so the log begins with entries of its own,
// which delete what the unflushed entries name and the replica no longer has.
func (t *taker) beginLog(ctx context.Context, task task, from candidate, snapshot catalog.Snapshot) (catalog.Snapshot, error) {
	bounded, cancel := context.WithTimeout(ctx, clusterclient.ChangeTimeout)
	defer cancel()
	if err := t.requireProof(bounded, features.Log, from.peer, from.server.Version); err != nil {
		return snapshot, err
	}
	past, err := t.readTail(ctx, task, from.peer, nil, nil)
	if err != nil {
		return snapshot, err
	}
	seen, err := t.ask(ctx, task, from.peer, past)
	if err != nil {
		return snapshot, err
	}
	if past.claims.Partial {
		status, err := task.status(ctx, from.peer)
		if err != nil {
			return snapshot, err
		}
		if status.Optimizing() {
			return snapshot, errors.New("it is optimizing after a bulk load or a transfer")
		}
	}
	cursor := *snapshot.Cursor
	cursor.Unproven = past.claims.Check(seen.shown, task.source.hidesPoints()) != nil || past.claims.Unproven
	cursor.Position = &past.End
	snapshot.Cursor = &cursor

	gone := past.claims.Gone(seen.shown, task.source.hidesPoints())
	if gone.Empty() || past.End.Index < uint64(len(gone)) { // a first entry has nothing to delete
		return snapshot, nil
	}
	deletes, err := t.Catalog.Write(ctx, t.summary.ID, task.name, ".wal", t.Format, func(to io.Writer) error {
		return gone.Archive(to, past.End)
	})
	return extended(snapshot, wal.Span{Entries: uint64(len(gone)), End: past.End}, deletes), err
}

// joinLog gives a snapshot the early log, and the entries since. After an error, the snapshot is unchanged.
func (t *taker) joinLog(ctx context.Context, task task, from candidate, early catalog.Snapshot, split segments.Result, snapshot *catalog.Snapshot) error {
	joined := *snapshot
	joined.Log = early.Log
	joined.Cursor = new(*early.Cursor)
	t.queues.forget(from.peer)
	// The log has the deletes, and points that no list has.
	joined.Live = nil
	joined, err := t.extend(ctx, task, from.peer, joined, split.Version)
	if err != nil {
		return err
	}
	// The snapshot of a WAL without entries skips one index.
	if end := joined.Cursor.Position.Index; end+1 < split.WALIndex || end < split.Version {
		return fmt.Errorf("the WAL on the volume ends at entry %d, and that of the server at %d", end, split.WALIndex)
	}
	*snapshot = joined
	return nil
}

// extend stores the entries after the cursor of a snapshot, if the replica confirms them. Its segments have those before
// the index applied already.
func (t *taker) extend(ctx context.Context, task task, peer *clusterapi.Client, last catalog.Snapshot, applied uint64) (catalog.Snapshot, error) {
	before, err := task.at(peer).count(ctx)
	if err != nil {
		return last, err
	}
	next, err := t.readTail(ctx, task, peer, last.Cursor.Position, &applied)
	if err != nil {
		return last, err
	}
	s := extended(last, next.Span, next.object)
	if next.Entries > 0 || last.Evidence == nil {
		err = t.confirm(ctx, task, peer, next, before, &s)
	} else {
		err = confirmIdle(before, s)
	}
	if err != nil {
		return last, err
	}
	return s, t.checkStillActive(ctx, task, s.Cursor.Peer)
}

// tail is the end of a replica's WAL. Its object is zero unless it has entries and is stored.
type tail struct {
	wal.Span
	claims *wal.Claims
	object catalog.Object
}

// readTail stores the tail unless applied is nil.
func (t *taker) readTail(ctx context.Context, task task, peer *clusterapi.Client, after *wal.Position, applied *uint64) (tail, error) {
	reading, meter, stop := t.Progress.meter(ctx)
	defer stop()
	span, body, err := t.WAL.Fetch(reading, peer.URL(), wal.Request{Collection: task.source.Name, Shard: task.shard, After: after})
	if clusterapi.HasStatus(err, http.StatusGone) {
		return tail{}, clusterclient.Refusal(err)
	}
	if err != nil {
		return tail{}, err
	}
	defer func() { _ = body.Close() }()
	read := tail{Span: span, claims: wal.NewClaims(task.source.schema())}
	archived := bufio.NewReader(io.TeeReader(body, meter))
	if applied != nil && span.Entries > 0 {
		read.object, err = t.Catalog.Write(ctx, t.summary.ID, task.name, ".wal", t.Format, func(to io.Writer) error {
			return read.claims.Copy(to, archived, *applied)
		})
	} else {
		err = read.claims.Read(archived)
	}
	// The store has had its own patience.
	if ofStore(err) || errors.Is(err, wal.ErrCut) {
		return read, clusterclient.Refusal(err)
	}
	return read, err
}

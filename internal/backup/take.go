package backup

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// TakeOptions configure a backup.
type TakeOptions struct {
	Format archive.Format
	// Window is when the copy of a shard may begin.
	Window Window
	// ResumeWithin is the age up to which an unfinished backup is continued, at most MaxResume.
	ResumeWithin time.Duration
	// Version is that of shepherd.
	Version string
}

// MaxResume is well below the age at which Prune deletes an unfinished backup.
const MaxResume = 3 * 24 * time.Hour

// ErrEmpty is the result for a cluster without collections. A backup of it would become the newest one, just when
// somebody wants to restore the one before into that cluster.
var ErrEmpty = errors.New("the cluster has no collections, so there is nothing to back up")

// rounds bounds how often the shards of collections that changed meanwhile are copied again.
const rounds = 3

// taker is one run of a backup.
type taker struct {
	Job
	TakeOptions
	summary catalog.Summary
	process string // tells this run from others

	mu        sync.Mutex
	snapshots map[string]catalog.Snapshot // by name
	streams   map[clusterapi.PeerID]int   // how many each peer has been asked for
}

// Take backs up the collections and shard keys that exist when it begins and still exist when it ends. After an error
// there is no backup, and the next call continues with the shards that are missing.
func (j Job) Take(ctx context.Context, options TakeOptions) (catalog.Summary, error) {
	t := &taker{Job: j, TakeOptions: options, process: rand.Text(), snapshots: map[string]catalog.Snapshot{}, streams: map[clusterapi.PeerID]int{}}
	if err := t.begin(ctx); err != nil {
		return t.summary, err
	}
	var first []source
	for round := 0; ; round++ {
		sources, server, err := j.Cluster.describe(ctx)
		if err != nil {
			return t.summary, err
		}
		if round == 0 {
			first = sources
		}
		sources = among(sources, first)
		missing := t.attach(sources)
		switch {
		case len(first) == 0:
			return t.summary, ErrEmpty
		case len(sources) == 0:
			return t.summary, errors.New("all collections were deleted meanwhile")
		case len(missing) == 0:
			return t.commit(ctx, sources, server)
		case round == rounds:
			return t.summary, fmt.Errorf("collection %s changes its shards or vectors all the time: try again later", missing[0].source.Name)
		}
		if err := inParallel(ctx, j.Parallel, missing, t.copyShard); err != nil {
			return t.summary, err
		}
	}
}

// inParallel calls do for so many items at a time, until the first error.
func inParallel[T any](ctx context.Context, limit int, items []T, do func(context.Context, T) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	for _, item := range items {
		if running.Err() == nil {
			group.Go(func() error { return do(running, item) })
		}
	}
	return cmp.Or(group.Wait(), context.Cause(ctx))
}

// begin chooses the ID: that of a recent unfinished backup, or a new one.
func (t *taker) begin(ctx context.Context) error {
	now := time.Now().UTC()
	t.summary = catalog.Summary{ID: catalog.NewID(now), Started: now, Shepherd: t.Version}
	if err := t.Window.check(now); err != nil {
		return err
	}
	unfinished, complete, err := t.Catalog.Unfinished(ctx)
	if err != nil {
		return err
	}
	// The limit of S3's signatures, which not every store enforces.
	if skew := t.Catalog.Store.Skew().Abs(); skew > 15*time.Minute {
		return fmt.Errorf("the clocks of this machine and of the store differ by %s, so the backup might get a wrong time: set the wrong clock", skew)
	}
	if aborted, err := t.Catalog.AbortUploads(ctx, now.Add(time.Hour)); err != nil {
		t.Log.Warn(err.Error()) // they cost money, and harm no backup
	} else if aborted > 0 {
		t.Log.Info("aborted the uploads of an earlier run", "uploads", aborted)
	}
	id := slices.Max(append(unfinished, ""))
	if age := now.Sub(id.Time()); age < 0 || age > min(t.ResumeWithin, MaxResume) || id.Time().Before(complete.Time()) {
		return nil
	}
	snapshots, err := t.Catalog.Progress(ctx, id)
	if err != nil {
		t.Log.Warn("starting over instead of continuing backup " + string(id) + ": " + err.Error())
		return nil //nolint:nilerr // a new backup needs nothing of the old one
	}
	t.summary.ID, t.summary.Started, t.snapshots = id, id.Time(), snapshots
	t.Log.Info("continuing backup "+string(id), "shards", len(snapshots))
	return nil
}

// among returns the collections and shard keys that were there at first. A cluster may get new ones all the time. A new
// collection counts if it has taken over an alias: it replaces one that may be gone by now.
func among(sources, first []source) (kept []source) {
	keys, aliases := map[string]map[string]bool{}, map[string]bool{}
	for _, s := range first {
		for _, alias := range s.Aliases {
			aliases[alias] = true
		}
		keys[s.Name] = map[string]bool{"": true}
		for _, shard := range s.Shards {
			keys[s.Name][string(shard.Key)] = true
		}
	}
	for _, s := range sources {
		if known := keys[s.Name]; known != nil {
			s.Shards = slices.DeleteFunc(s.Shards, func(shard catalog.Shard) bool { return !known[string(shard.Key)] })
			kept = append(kept, s)
		} else if slices.ContainsFunc(s.Aliases, func(alias string) bool { return aliases[alias] }) {
			kept = append(kept, s)
		}
	}
	return kept
}

// task is a shard that has no snapshot yet.
type task struct {
	source source
	shard  clusterapi.ShardID
	name   string
}

// attach gives the shards their snapshots, and returns those that have none.
func (t *taker) attach(sources []source) (missing []task) {
	all := 0
	for _, s := range sources {
		for i, shard := range s.Shards {
			name := s.objectName(shard, t.Format, t.process)
			var found bool
			if s.Shards[i].Snapshot, found = t.snapshots[name]; !found {
				missing = append(missing, task{s, shard.ID, name})
			}
			all++
		}
	}
	t.Progress.Shards.Store(int64(all))
	t.Progress.Done.Store(int64(all - len(missing)))
	return missing
}

func (t *taker) commit(ctx context.Context, sources []source, server string) (catalog.Summary, error) {
	contents := catalog.Contents{Summary: t.summary}
	sum := &contents.Summary
	sum.Ended, sum.Server, sum.Collections, sum.DeletesChecked = time.Now().UTC(), server, len(sources), true
	for _, s := range sources {
		contents.Collections = append(contents.Collections, s.Collection)
		for _, shard := range s.Shards {
			sum.Shards, sum.Points = sum.Shards+1, sum.Points+shard.Points.After
			for _, object := range shard.Objects() {
				sum.Stored += object.Stored
			}
			sum.DeletesChecked = sum.DeletesChecked && shard.DeletesChecked
			if shard.Suspect != "" {
				sum.Suspect++
				t.Log.Warn(fmt.Sprintf("shard %s/%d may hold deleted points: %s", s.Name, shard.ID, shard.Suspect))
			}
		}
	}
	// A signal between the write of the manifest and its answer would report a complete backup as failed.
	return *sum, t.Catalog.Commit(context.WithoutCancel(ctx), contents, t.Format)
}

// copyShard stores a snapshot of a shard. After a failure it prefers another replica.
func (t *taker) copyShard(ctx context.Context, task task) error {
	name, failures := fmt.Sprintf("%s/%d", task.source.Name, task.shard), map[clusterapi.PeerID]int{}
	err := t.Cluster.retry(ctx, func() error {
		if err := t.Window.check(time.Now()); err != nil {
			return err
		}
		switch err := t.attempt(ctx, task, failures); {
		case errors.Is(err, errGone):
			t.Log.Info("leaving out shard " + name + ": it was deleted")
			return nil // the next description decides
		case errors.Is(err, store.ErrDenied):
			return refusal{err}
		case err != nil && ctx.Err() == nil:
			t.Log.Warn("copying shard " + name + ": " + err.Error())
			return err
		default:
			return err
		}
	})
	if err != nil {
		return fmt.Errorf("copying shard %s: %w", name, err)
	}
	return nil
}

// attempt copies one replica. The cluster acknowledges a write only after it has deactivated the replicas that missed
// it, so a replica that is Active before and after has every write that was acknowledged before.
func (t *taker) attempt(ctx context.Context, task task, failures map[clusterapi.PeerID]int) error {
	snapshot := catalog.Snapshot{Started: time.Now().UTC(), DeletesChecked: true}
	before, err := t.Cluster.replicas(ctx, task.source.Name, task.shard)
	if err != nil {
		return err
	}
	if len(before.active) == 0 {
		return errors.New("no peer that answers has an Active replica: see shepherd status")
	}
	from, err := t.choose(ctx, task, before, failures, &snapshot)
	if err == nil {
		err = t.excludeDeleted(ctx, task, from, &snapshot)
	}
	if err != nil {
		return err
	}
	snapshot.Object, err = t.Catalog.Write(ctx, t.summary.ID, task.name, ".tar", t.Format, func(to io.Writer) (err error) {
		if snapshot.Points, err = t.stream(ctx, to, from, task); err != nil {
			return err
		}
		// An election must not cost a stream of an hour, so this look is repeated by itself.
		var after replicas
		err = t.Cluster.retry(ctx, func() (err error) {
			if after, err = t.Cluster.replicas(ctx, task.source.Name, task.shard); errors.Is(err, errGone) {
				return nil
			}
			return err
		})
		if err == nil && after.active[from.id] == nil {
			return fmt.Errorf("the replica on peer %s is no longer Active", from.id)
		}
		return err
	})
	if err != nil {
		return err
	}
	// Otherwise a point that has replaced another one since the first list would be removed, and neither would be left.
	if snapshot.Live != nil && !snapshot.Points.Idle {
		if err := t.listLive(ctx, task, from, &snapshot); err != nil {
			return err
		}
	}
	snapshot.Ended = time.Now().UTC()
	if err := t.Catalog.NoteProgress(ctx, t.summary.ID, task.name, snapshot); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.snapshots[task.name] = snapshot
	t.Progress.Done.Add(1)
	return nil
}

// stream writes the snapshot of a replica, and counts its points.
func (t *taker) stream(ctx context.Context, to io.Writer, from candidate, task task) (counts catalog.Counts, err error) {
	peer := from.peer
	ctx, meter, stop := t.Progress.meter(ctx)
	defer stop()
	counts.Estimated = task.source.hidesPoints()
	counting := func(into *int64) error {
		points, exact, err := count(ctx, peer, task.source.Name, task.shard)
		*into, counts.Estimated = points, counts.Estimated || !exact
		return err
	}
	if err := counting(&counts.Before); err != nil {
		return counts, err
	}
	body, err := peer.StreamShard(ctx, task.source.Name, task.shard)
	if err != nil {
		return counts, err
	}
	defer func() { _ = body.Close() }()
	// The server has frozen the segments when it sends the first byte.
	snapshot := bufio.NewReader(body)
	_, _ = snapshot.Peek(1) // the copy reports an error
	counted := make(chan error, 1)
	go func() { counted <- counting(&counts.After) }()
	if err = archive.CopySnapshot(io.MultiWriter(meter, to), snapshot); err != nil {
		stop()
	}
	if err = cmp.Or(err, <-counted); err != nil {
		return counts, err
	}
	status, err := task.status(ctx, peer)
	idle := err == nil && status.Queue.IdleSince(from.status.Queue)
	switch counts.Written = !idle; {
	case from.points < 0:
	case idle && from.status.Queue.Deferred == 0:
		counts = catalog.Counts{Before: from.points, After: from.points, Idle: true}
	// Points that were deleted after the replica was chosen may be in the snapshot.
	case from.points > max(counts.Before, counts.After):
		counts.Before, counts.After = from.points, min(counts.Before, counts.After)
	}
	return counts, nil
}

// exactUpTo bounds exact counts, for which the server collects all ids in memory.
const exactUpTo = 2_000_000

// count counts the points of a replica, exactly if that is cheap and strict mode allows it.
func count(ctx context.Context, peer *clusterapi.Client, collection string, shard clusterapi.ShardID) (points int64, exact bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if points, err = peer.CountReplica(ctx, collection, shard, false); err == nil && points <= exactUpTo {
		if counted, err := peer.CountReplica(ctx, collection, shard, true); err == nil {
			return counted, true, nil
		}
	}
	return points, false, err
}

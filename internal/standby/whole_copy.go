package standby

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// wholeCopier replaces the standby's replicas of a shard with a snapshot.
type wholeCopier struct {
	*job
	*wholeCopies
}

// wholeCopies is what only this process knows of the whole copies of a shard.
type wholeCopies struct {
	last wholeCost
	// failure is that of the last attempt, at the time failed.
	failure error
	failed  time.Time
	// incompleteSince is when a replica of the standby could first not take one.
	incompleteSince time.Time
}

type wholeCost struct {
	bytes int64
	took  time.Duration
	// outrun is true if the log no longer had the entries since its beginning, and until the shard follows again.
	outrun bool
}

// run replaces the replicas of the standby with a snapshot, unless the last one is too recent.
func (w wholeCopier) run(ctx context.Context) error {
	switch {
	case w.cycle.final:
	case w.failure != nil && time.Since(w.failed) < min(retryAfter, w.cycle.WholeEvery):
		return w.failure
	case time.Since(w.shard.record().Copied) < w.cycle.WholeEvery:
		return nil
	}
	w.cycle.noteBusy(w.name.String() + " has changed")
	var source wholeSource
	err := holding(ctx, w.cycle.wholeCopies, func() (err error) {
		source, err = w.replaceReplicas(ctx)
		return err
	})
	if err == nil && !source.idle {
		if err = w.source(source.peer).removeDeleted(ctx); err == nil {
			w.advance(source.at)
		}
	}
	w.failure, w.failed = err, time.Now()
	return err
}

// wholeSource is the replica from which a shard is copied whole.
type wholeSource struct {
	peer peerID
	// end is that of its log before the snapshot, which has all entries before it. at is the recovery point of that.
	end position
	at  time.Time
	// idle is true if no optimizer keeps deletes out of its snapshot.
	idle bool
}

func (w wholeCopier) replaceReplicas(ctx context.Context) (source wholeSource, _ error) {
	if err := w.cycle.awaitBudget(ctx, true); err != nil {
		return source, err
	}
	began := time.Now()
	before, err := w.observeAgain(ctx)
	if err != nil {
		return source, err
	}
	targets, err := w.targets(ctx, before)
	if err != nil {
		return source, err
	}
	if source, err = w.chooseSource(ctx); err != nil {
		return source, err
	}
	sample, err := w.sampleUnlessContinued(ctx, source.peer)
	if err != nil {
		return source, err
	}
	w.cycle.Log.InfoContext(ctx, "copying "+w.name.String()+" whole", w.name.field())
	s := snapshot{shard: w.name, from: w.primary.Peers[source.peer], to: w.standby.clients(targets), serving: !w.shard.record().Writes.IsZero()}
	s.beforeApply = func() error { return w.mayReplace(ctx, source, sample, targets) }
	err = s.copy(ctx)
	w.count(began, s.received, true)
	if err != nil {
		return source, err
	}
	w.last.bytes, w.last.took = s.received, time.Since(began)
	// The replicas are replaced, so a promotion that has interrupted the copy is to know that.
	return source, w.noteReplaced(context.WithoutCancel(ctx), source, targets)
}

// observeAgain renews the observations and the ends, and returns the replicas of the standby.
func (w wholeCopier) observeAgain(ctx context.Context) (_ replicas, err error) {
	before := w.primary
	if w.primary, err = w.renew(ctx); err != nil {
		w.primary = before
		return replicas{}, err
	}
	all, err := w.cycle.logs.ask(ctx, w.primary)
	if err != nil {
		return replicas{}, err
	}
	w.ends = all[w.name]
	// The standby lacks a new collection or shard key, and a backup takes its time from what it has.
	if !sameShards(before, w.primary) {
		w.primary.at, w.primary.read = before.at, before.read
	}
	standby, err := w.cycle.standbyNow(ctx)
	if err != nil {
		return replicas{}, err
	}
	w.standby = standby
	return w.standby.replicasByLeader(ctx, w.name)
}

// targets returns the replicas that the snapshot is to reach, in order. Those that cannot take it are dropped after a while,
// because they would return with old points. tend replaces them.
func (w wholeCopier) targets(ctx context.Context, r replicas) ([]peerID, error) {
	if len(r.transfers) > 0 {
		return nil, errors.New("waiting for a transfer within the standby")
	}
	if w.incompleteSince.IsZero() {
		w.incompleteSince = time.Now()
	}
	if len(r.unusable) > 0 && time.Since(w.incompleteSince) < w.cycle.Patience {
		return nil, errors.New("a whole copy waits for the replica on the standby's peer " + r.unusable[0].String())
	}
	w.incompleteSince = time.Time{}
	rec := w.shard.record()
	if rec.Replacing != nil || !rec.IsPartial() {
		return keptLast(r.active, rec.Replacing), nil
	}
	newest, _, _, err := w.standby.newestPartial(ctx, w.name, rec, r.active)
	return keptLast(r.active, newest), err
}

// keptLast puts some replicas at the end, because a promotion in the midst of a whole copy keeps the last one.
func keptLast(all, last []peerID) []peerID {
	first := slices.DeleteFunc(slices.Clone(all), func(peer peerID) bool { return slices.Contains(last, peer) })
	return append(first, slices.DeleteFunc(slices.Clone(last), func(peer peerID) bool { return !slices.Contains(all, peer) })...)
}

// chooseSource prefers a replica that is not optimizing, because before Qdrant 1.20.3 the snapshot of another one lacks
// deletes. A stream waits for the deletes that another snapshot holds back.
func (w wholeCopier) chooseSource(ctx context.Context) (wholeSource, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	ends := w.activeEnds()
	peers := inTurn(ends, w.name.id, w.shard.record().Peer)
	if len(peers) == 0 {
		return wholeSource{}, errInactive
	}
	if !w.primary.runsBefore(serverversion.SnapshotsKeepDeletes) {
		return wholeSource{peer: peers[0], end: ends[peers[0]], at: w.endsAt(), idle: true}, nil
	}
	for _, peer := range peers {
		status, err := w.primary.Peers[peer].ReplicaStatus(ctx, w.name.collection, w.name.id)
		if err != nil {
			return wholeSource{}, err
		}
		// A delete that is still queued may meet an optimizer that begins after this.
		if !status.Optimizing() && status.Queue.Length == 0 {
			return wholeSource{peer: peer, end: ends[peer], at: w.endsAt(), idle: true}, nil
		}
	}
	if !w.showsDeletes() {
		return wholeSource{}, errors.New("a whole copy waits until a replica of the primary is not optimizing, because it would lack deletes")
	}
	return wholeSource{peer: peers[0], end: ends[peers[0]], at: w.endsAt()}, nil
}

// sampleUnlessContinued halts if the source lacks most points of the copy. It returns their sample, or none if the source
// provably has the history of the copy.
func (w wholeCopier) sampleUnlessContinued(ctx context.Context, peer peerID) ([]clusterapi.PointID, error) {
	if at, known := w.shard.record().Logs[peer]; known && w.cycle.unreadableLogs == nil && w.source(peer).confirm(ctx, at) == nil {
		return nil, nil
	}
	sample, err := w.target().sample(ctx)
	if err != nil {
		return nil, err
	}
	return sample, w.source(peer).haltIfLacks(ctx, sample)
}

// mayReplace makes the checks between the arrival of a snapshot and its application, and records that it begins. They come
// so late because the source may be replaced at any time before.
func (w wholeCopier) mayReplace(ctx context.Context, source wholeSource, sample []clusterapi.PointID, targets []peerID) error {
	// The log may have been outrun meanwhile. The next cycle then finds that, and the snapshot is good nevertheless.
	err := w.source(source.peer).confirm(ctx, source.end)
	outrun := errors.Is(err, clusterapi.ErrLogCut)
	if err != nil && !outrun {
		return err
	}
	w.last.outrun = outrun
	if outrun && sample == nil {
		if sample, err = w.target().sample(ctx); err != nil {
			return err
		}
	}
	if err := w.source(source.peer).haltIfLacks(ctx, sample); err != nil {
		return err
	}
	now, err := w.standby.replicasByLeader(ctx, w.name)
	if err != nil {
		return err
	}
	if !now.are(targets) {
		return errReplicasChanged
	}
	if err := w.standby.checkFollowing(ctx); err != nil {
		return err
	}
	if err := w.standby.dropReplicas(ctx, w.name, now.unusable); err != nil {
		return err
	}
	return w.store(ctx, func(r *record) { r.Replacing, r.LacksDeletes = targets, r.LacksDeletes || !source.idle })
}

var errReplicasChanged = errors.New("the standby's replicas changed during the copy")

func (w wholeCopier) noteReplaced(ctx context.Context, source wholeSource, targets []peerID) error {
	now, err := w.standby.replicasByLeader(ctx, w.name)
	if err != nil {
		return err
	}
	if !now.are(targets) || len(now.unusable) > 0 {
		return errReplicasChanged
	}
	w.shard.following = following{}
	return w.store(ctx, func(r *record) {
		next := record{
			Version: marks.RecordVersion, Writes: r.Writes, Peer: source.peer, Logs: ends{source.peer: source.end},
			Started: w.source(source.peer).since(),
			Copied:  time.Now().UTC(), LacksDeletes: !source.idle, Cleaned: r.Cleaned, Hidden: r.Hidden, NextID: r.NextID, NextPoint: r.NextPoint,
		}
		if source.idle && !w.holdsAge {
			next.Writes = source.at
		}
		if source.idle && r.LacksDeletes {
			next.Cleaned = next.Copied
		}
		*r = next
	})
}

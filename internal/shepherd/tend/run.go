package tend

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Run tends the cluster until the context ends, and then returns nil. Only one process at a time may run it.
func Run(ctx context.Context, options Options) error {
	l, err := newLoop(options)
	if err != nil {
		return err
	}
	if l.options.Events != nil {
		var writing sync.WaitGroup
		defer writing.Wait()
		writing.Go(func() { l.reporter.outbox.write(ctx) })
	}
	defer l.options.Heartbeat.stop()
	defer l.comparer.Wait()
	for {
		wait := l.reconcile(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

// loop holds state between observations. It may be lost at any time: it serves confirmation, metrics and logs only.
type loop struct {
	options  Options
	observer *topology.Observer
	executor *executor
	reporter *reporter

	// The current observation.
	snapshot Snapshot
	pods     map[clusterapi.PeerID]string

	// What follows from several observations.
	history    History
	conditions conditions
	guard      guardState
	lag        lagDetector
	transfers  map[transferKey]watched
	ongoing    []*ongoingMove
	targets    *failedTargets
	comparer   *consistency.Comparer
	// comparisons is nil until the ConfigMap has been read.
	comparisons *consistency.State
}

func newLoop(options Options) (l *loop, err error) {
	o := options.withDefaults()
	l = &loop{
		options: o, observer: &topology.Observer{Timeout: o.Timeout},
		conditions: conditions{confirm: act.Confirm[condition]{Needed: o.Confirm, For: o.minInterval()}},
		guard:      guardState{allows: act.Confirm[string]{Needed: o.Confirm}},
		targets:    newFailedTargets(o.MaxBackoff, avoidFor*o.MaxBackoff),
	}
	if l.reporter, err = newReporter(o); err != nil {
		return nil, fmt.Errorf("registering metrics: %w", err)
	}
	if l.comparer, err = consistency.New(o.Compare, o.Log, o.Registerer); err != nil {
		return nil, fmt.Errorf("registering metrics: %w", err)
	}
	l.executor = &executor{
		options: &l.options, observed: &l.snapshot.StatefulSet, reporter: l.reporter,
		retries: newBackoff[subject](o.Backoff, o.MaxBackoff), resyncs: newBackoff[subject](recoverFirst, recoverMost),
	}
	l.executor.actor = &act.Actor{
		Method: o.Method, Allowed: l.executor.allowed,
		Cluster: func(m topology.Member) act.Cluster { return o.Peer(l.pods[m.ID]) },
		Look: func(ctx context.Context) topology.ClusterState {
			p, _ := l.observer.Observe(ctx, Targets(l.snapshot, o.Pod, o.Peer))
			return l.snapshot.WithoutLostVoters(p)
		},
	}
	return l, nil
}

// observe reads Kubernetes and the servers, and updates the history.
func (l *loop) observe(ctx context.Context) (topology.ClusterState, error) {
	f, err := Gather(ctx, l.options.Kubernetes, l.options.Store, l.options.Ordinals)
	if err != nil {
		return topology.ClusterState{}, err
	}
	l.executor.retries.worked(subject{aboutLoop, targetKubernetes})
	l.reporter.over(ctx, subject{aboutLoop, targetKubernetes}, "Kubernetes answers again")
	began := time.Now()
	p, views := l.observer.Observe(ctx, Targets(f, l.options.Pod, l.options.Peer))
	if ctx.Err() != nil {
		return p, ctx.Err()
	}
	p = f.WithoutLostVoters(p)
	l.snapshot = l.history.Observe(f, p, time.Now())
	l.history.Avoid, l.history.Copying = l.targets.avoid(time.Now()), l.options.Copying != nil && l.options.Copying()
	l.pods = map[clusterapi.PeerID]string{}
	for _, view := range views {
		if view.Err == nil {
			l.pods[view.Cluster.PeerID] = view.Pod
		}
	}
	if len(l.pods) > 0 {
		l.executor.retries.worked(subject{aboutLoop, targetQdrant})
	}
	l.reporter.recordSilent(ctx, p)
	l.compareReplicas(ctx, p, began)
	l.history.Lagging = l.findLagging(ctx, p)
	l.watchTransfers(p)
	return p, nil
}

// reconcile makes one observation and acts on it. It returns how long to wait for the next one.
func (l *loop) reconcile(ctx context.Context) time.Duration {
	l.options.beat()
	p, err := l.observe(ctx)
	if ctx.Err() != nil {
		return 0
	}
	if err != nil {
		return l.onAPIError(ctx, err)
	}
	d := Next(l.snapshot, p, l.history, l.options.Settings)
	d.Notes = append(d.Notes, l.quietNotes(p, d.Goal.Leaving)...)
	l.forgetGone(p)
	l.reporter.metrics.show(l.snapshot, p, d, l.transfers)
	l.reporter.recordNotes(ctx, d)
	l.reporter.reportHeld(ctx, d)
	l.settle(ctx, p)
	guarded := l.snapshot
	guarded.StatefulSet.Paused = guarded.StatefulSet.Paused || l.options.DryRun // in both cases nobody would drain a pod
	l.reconcileGuard(ctx, Guarding(guarded, p, l.history, l.options.Settings), p.At)
	if l.options.DryRun {
		l.reporter.recordPlan(ctx, d)
		return l.options.Interval
	}
	l.executor.grow(ctx, p, Growth(l.snapshot, l.options.Settings))
	if d.Held != "" {
		l.held(ctx, p, d)
		l.reporter.recordPlan(ctx, d)
		if len(l.pods) == 0 {
			return max(l.options.Interval, l.executor.retries.failed(subject{aboutLoop, targetQdrant}, time.Now()))
		}
		return l.options.Interval
	}
	l.resync(ctx, p, l.history.Lagging)
	return l.work(ctx, p, d)
}

// held handles an observation at which nothing is changed in the cluster. Claims are still marked while paused.
// Drains end if the release is being deleted.
func (l *loop) held(ctx context.Context, p topology.ClusterState, d Decision) {
	switch {
	case d.Leaderless:
		l.conditions.leaderless(l.snapshot, p, d.Goal)
	case d.Paused:
		tasks := slices.DeleteFunc(slices.Clone(d.Tasks), func(c Task) bool { return !MarksPeer(c) })
		l.conditions.observe(l.snapshot, p, Decision{Goal: d.Goal, Tasks: tasks}, nil, false)
		l.executor.do(ctx, p, aboutTask, tasks, l.conditions.tasks(l.snapshot, tasks))
	default:
		l.conditions.none()
	}
	if Stopping(l.snapshot.StatefulSet) != "" {
		clear(l.reporter.drains)
		l.reporter.rebalance = nil
	}
}

// work carries out the confirmed part of the decision.
func (l *loop) work(ctx context.Context, p topology.ClusterState, d Decision) time.Duration {
	moving := l.snapshot.Comparisons.Balancing() || slices.ContainsFunc(l.ongoing, func(f *ongoingMove) bool { return f.move.Why == plan.WhyBalance })
	l.conditions.observe(l.snapshot, p, d, l.reporter.drains, moving)
	moves, tasks := l.conditions.moves(l.snapshot, p, d), l.conditions.tasks(l.snapshot, d.Tasks)
	// Moves that depend on an earlier move are planned again after that one.
	pending := len(moves) < len(d.Plan.Now()) || len(tasks) < len(d.Tasks)
	l.reportDrains(ctx, p, d.Goal.Leaving)
	if l.conditions.confirmed[wholeOf(l.snapshot, p, d.Goal)] {
		l.reportRebalance(ctx, p, d)
	}
	l.executor.do(ctx, p, aboutTask, d.Tasks, tasks)
	l.abortStuck(ctx, p)
	l.settlePendingReplacements(ctx, p)
	l.begin(ctx, p, moves)
	return l.pace(p, pending)
}

// begin starts the moves that may start now. After an error it starts no more moves on this cluster state. A move that waits
// for its next attempt takes no place: no other move depends on it, because plan.Plan.Now returns only the first of
// each shard, and no removal of a peer that a move involves.
func (l *loop) begin(ctx context.Context, p topology.ClusterState, moves []plan.Move) {
	ready := slices.DeleteFunc(act.Possible(p, moves), func(m plan.Move) bool { return l.executor.retries.waits(subjectOf(m), p.At) })
	// The server tries again and again to recover the receiver of a failed move. That must not keep it from being dropped.
	busy := slices.DeleteFunc(running(p, l.ongoing, l.quiet(p.At)), l.snapshot.Comparisons.Failed)
	for _, m := range act.Schedule(ready, busy, act.LimitsFor(l.options.Settings.Limit, p.Size())) {
		if !l.start(ctx, p, m) {
			return
		}
	}
}

// start begins one move and reports whether others may start too.
func (l *loop) start(ctx context.Context, p topology.ClusterState, m plan.Move) bool {
	now := time.Now()
	m.Method = l.executor.actor.MethodOf(ctx, p, m)
	comparisons, err := l.storeTransfer(ctx, p, m)
	if err == nil {
		err = l.storePendingReplacement(ctx, m)
	}
	if err != nil {
		l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, fmt.Sprintf("not started: %s: %s", m, err))
		return false
	}
	request, err := l.executor.begin(ctx, p, m)
	answer, answered := errors.AsType[*clusterapi.Error](err)
	switch {
	case ctx.Err() != nil:
		return false
	case errors.Is(err, errHalt):
		l.reporter.say(ctx, subject{aboutLoop, "halt"}, slog.LevelWarn, err.Error())
		return false
	case errors.Is(err, act.ErrNotYet):
		if l.executor.retries.failed(subjectOf(m), now) >= l.options.MaxBackoff {
			l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, "still refused: "+err.Error())
		}
		return true
	case errors.Is(err, act.ErrLeftBehind):
		l.options.Log.WarnContext(ctx, "could not delete a temporary snapshot", "error", err.Error())
	case err != nil && answered && answer.Status < http.StatusInternalServerError:
		l.failed(ctx, m, fmt.Sprintf("%d %s", answer.Status, answer.Message))
		return false
	case err != nil:
		// It is unknown whether the cluster has accepted the move; the next cluster states will show it. This happens
		// during the election of another leader, when the server stops waiting for its consensus.
		l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, err.Error())
	}
	delete(l.reporter.said, subject{aboutLoop, "halt"})
	l.comparisons = comparisons
	f := &ongoingMove{move: m, began: now, seen: err == nil, unsure: err != nil && !errors.Is(err, act.ErrLeftBehind)}
	l.ongoing = append(l.ongoing, f)
	if f.unsure {
		return true
	}
	l.reporter.metrics.move(m, started)
	if m.Why == plan.WhyBalance && l.reporter.rebalance == nil {
		l.reporter.rebalance = &rebalance{began: now}
		l.reporter.metrics.rebalances.WithLabelValues(started).Inc()
		l.reporter.record(ctx, slog.LevelInfo, "RebalanceStarted", "spreading replicas over the peers")
	}
	l.options.Log.InfoContext(ctx, "started: "+m.String(), "why", m.Why, "bytes", m.Bytes, "method", m.Method, "request", request)
	return true
}

// avoidFor is the longest time for which a failed target is avoided, in units of the longest wait of its shard.
const avoidFor = 30

// forgetGone forgets the failures of shards and peers that no longer exist, because collections come and go while
// this process runs. A cluster state without a peer that has reported its shards does not show which are gone.
func (l *loop) forgetGone(p topology.ClusterState) {
	if !slices.ContainsFunc(p.Members, func(m topology.Member) bool { return p.Live(m.ID) && m.Reported }) {
		return
	}
	there := map[string]bool{}
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			there[plan.ShardName{Collection: c.Name, Shard: s.ID}.String()] = true
		}
	}
	for _, m := range p.Members {
		there[m.ID.String()] = true
	}
	l.executor.forgetExcept(there, aboutShard, aboutAbort, aboutPeer)
}

func (l *loop) failed(ctx context.Context, m plan.Move, why string) {
	l.targets.ended(m, false, time.Now())
	wait := l.executor.retries.failed(subjectOf(m), time.Now())
	l.reporter.metrics.move(m, failed)
	l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, "failed: "+m.String(), "why", m.Why, "error", why, "retry", wait.String())
}

// settle counts, logs and forgets the moves that have ended.
func (l *loop) settle(ctx context.Context, p topology.ClusterState) {
	l.ongoing = slices.DeleteFunc(l.ongoing, func(f *ongoingMove) bool {
		result, moved := f.observe(p)
		if l.snapshot.Comparisons.Failed(f.move) {
			result = moveFailed
		}
		if f.unsure && (f.seen || result == moveDone) {
			f.unsure = false
			l.reporter.metrics.move(f.move, started)
		}
		seconds := p.At.Sub(f.began).Seconds()
		switch result {
		case movePending:
			return false
		case moveDone:
			if f.move.Kind != plan.DropReplica { // one follows each failed move
				l.executor.retries.worked(subjectOf(f.move))
			}
			l.targets.ended(f.move, true, time.Now())
			delete(l.reporter.said, subjectOf(f.move))
			l.reporter.metrics.move(f.move, finished)
			l.reporter.metrics.points.Add(float64(max(moved.Points, 0)))
			l.reporter.metrics.bytes.Add(float64(max(moved.Bytes, 0)))
			l.history.Transferred(moved.Bytes, seconds)
			if l.reporter.rebalance != nil && f.move.Why == plan.WhyBalance && f.move.Kind == plan.MoveShard {
				l.reporter.rebalance.moves++
				l.reporter.rebalance.bytes += max(moved.Bytes, 0)
			}
			l.options.Log.InfoContext(ctx, "finished: "+f.move.String(), "why", f.move.Why, "seconds", seconds, "points", moved.Points, "bytes", moved.Bytes)
		case moveFailed:
			if f.unsure {
				wait := l.executor.retries.failed(subjectOf(f.move), time.Now())
				l.options.Log.InfoContext(ctx, "will retry, because the cluster did not accept it: "+f.move.String(), "why", f.move.Why, "retry", wait.String())
				return true
			}
			l.failed(ctx, f.move, "it has ended without its result")
		case moveObsolete:
			l.options.Log.InfoContext(ctx, "the shard is gone: "+f.move.String(), "why", f.move.Why)
		}
		return true
	})
}

// abortStuck aborts transfers that will not end by themselves: a peer of them has been away for a long time, or they
// have shown no progress for a very long time. The server aborts the first kind itself when that peer comes back, but
// until then the shard could not be changed.
func (l *loop) abortStuck(ctx context.Context, p topology.ClusterState) {
	for _, key := range slices.SortedFunc(maps.Keys(l.transfers), transferKey.compare) {
		w, shard := l.transfers[key], key.name()
		why := w.stuck(p.At, l.patience(p, key))
		if why == "" || !w.away.IsZero() && !l.conditions.confirmed[key.stuck()] || l.snapshot.GivenUp[shard] {
			continue
		}
		if l.executor.abort(ctx, p, key) {
			l.options.Log.WarnContext(ctx, "aborted a transfer", "shard", shard.String(), "from", key.from, "to", key.to, "why", why)
		}
	}
}

// pace returns how long to wait for the next observation: Fast while a move is in progress, at most half a second
// while the server recovers a replica, and a second while a change awaits confirmation and all peers answer.
func (l *loop) pace(p topology.ClusterState, pending bool) time.Duration {
	if len(l.ongoing) > 0 || l.comparer.Urgent() {
		return l.options.Fast
	}
	if l.snapshot.Comparisons.Recovering(p) {
		return l.options.minInterval() / 2
	}
	if !pending {
		return l.options.Interval
	}
	for _, m := range p.Members {
		if p.Joined(m.ID) && !m.Answers {
			return l.options.Interval
		}
	}
	return l.options.minInterval()
}

// minInterval is the shortest time between two observations that confirm a change.
func (o Options) minInterval() time.Duration { return min(o.Interval, time.Second) }

// onAPIError handles an observation without an answer from Kubernetes. It is unknown then which peers should leave, so
// nothing is changed. The guard is told so if its ConfigMap can be written: what it was told before may no longer be
// true, and the API server may be refusing only what tend has to read.
func (l *loop) onAPIError(ctx context.Context, err error) time.Duration {
	l.reporter.metrics.failures.WithLabelValues(targetKubernetes).Inc()
	l.conditions.onAPIError()
	l.lag = lagDetector{}
	l.reporter.say(ctx, subject{aboutLoop, targetKubernetes}, slog.LevelWarn, err.Error())
	l.reconcileGuard(ctx, ClosedGuard(l.guard.last, err), time.Now())
	return l.executor.retries.failed(subject{aboutLoop, targetKubernetes}, time.Now())
}

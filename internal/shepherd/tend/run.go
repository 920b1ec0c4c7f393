package tend

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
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

// loop holds state between observations. It may be lost at any time: a new leader observes and confirms again.
type loop struct {
	options  Options
	observer *topology.Observer
	executor *executor
	reporter *reporter

	// The current observation.
	snapshot decide.Snapshot
	pods     map[clusterapi.PeerID]string

	// What follows from several observations.
	history       decide.History
	conditions    conditions
	guard         guardState
	lag           lagDetector
	transfers     map[transferKey]watched
	ongoing       []*ongoingMove
	targets       *failedTargets
	snapshotWaits snapshotWaits
	comparer      *consistency.Comparer
	// comparisons is nil until the ConfigMap has been read.
	comparisons *consistency.State
}

func newLoop(options Options) (l *loop, err error) {
	o := options.withDefaults()
	l = &loop{
		options: o, observer: &topology.Observer{Timeout: o.Timeout},
		conditions:    conditions{confirm: act.Confirm[condition]{Needed: o.Confirm, For: o.minInterval()}},
		guard:         guardState{allows: act.Confirm[string]{Needed: o.Confirm}},
		targets:       newFailedTargets(o.MaxBackoff, avoidFor*o.MaxBackoff),
		snapshotWaits: snapshotWaits{},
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
		Method: o.Method, Permit: o.Permit, Allowed: l.executor.allowed,
		Cluster: func(m topology.Member) act.Cluster { return o.Peer(l.pods[m.ID]) },
		Look: func(ctx context.Context) topology.ClusterState {
			p, _ := l.observer.Observe(ctx, Targets(l.snapshot, o.Pod, o.Peer))
			return l.snapshot.WithoutLostVoters(p)
		},
	}
	return l, nil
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
	l.reporter.recordEmptiedState(ctx, l.snapshot.EmptiedState())
	d := decide.Next(l.snapshot, p, l.history, l.options.Settings)
	d.Notes = append(d.Notes, l.quietNotes(p, d.Goal.Leaving)...)
	defer l.publish(ctx, d, p.At) // last, so that it delays no change
	l.forgetGone(p)
	l.reporter.metrics.show(l.snapshot, p, d, l.transfers)
	l.reporter.recordNotes(ctx, d)
	l.reporter.reportHeld(ctx, d)
	l.settle(ctx, p)
	guarded := l.snapshot
	guarded.StatefulSet.Paused = guarded.StatefulSet.Paused || l.options.DryRun // in both cases nobody would drain a pod
	l.reconcileGuard(ctx, decide.Guarding(guarded, p, l.history, l.options.Settings), p.At)
	if l.options.DryRun {
		l.reporter.recordPlan(ctx, d)
		return l.options.Interval
	}
	l.executor.grow(ctx, p, decide.Growth(l.snapshot, l.options.Settings))
	crashLoops := decide.CrashLoops(l.snapshot, p)
	l.executor.do(ctx, p, aboutCrash, crashLoops, crashLoops)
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

// publish stores the decision for `shepherd status`, if it has changed or is due for renewal.
func (l *loop) publish(ctx context.Context, d decide.Decision, now time.Time) {
	if l.options.DryRun {
		d.Held = cmp.Or(d.Held, "tend runs with --dry-run")
	}
	stored, next := l.snapshot.State[protocol.KeyDecision], d.Publishable(l.snapshot)
	next.At = protocol.ParseDecision(stored).At
	age := now.Sub(next.At).Abs()
	if l.snapshot.NoState != "" || age < l.options.minInterval() || age < protocol.DecisionRenewal && next.String() == stored {
		return
	}
	next.At = now.UTC()
	l.executor.store(ctx, "the decision", func(data map[string]string) { data[protocol.KeyDecision] = next.String() })
}

// held handles an observation at which nothing is changed in the cluster. Claims are still marked while paused.
// Drains end if the release is being deleted.
func (l *loop) held(ctx context.Context, p topology.ClusterState, d decide.Decision) {
	switch {
	case d.Leaderless:
		l.conditions.leaderless(l.snapshot, p, d.Goal)
	case d.Paused:
		tasks := slices.DeleteFunc(slices.Clone(d.Tasks), func(c decide.Task) bool { return !decide.MarksPeer(c) })
		l.conditions.observe(l.snapshot, p, decide.Decision{Goal: d.Goal, Tasks: tasks}, nil, false)
		l.executor.do(ctx, p, aboutTask, tasks, l.conditions.tasks(l.snapshot, tasks))
	default:
		l.conditions.none()
	}
	if decide.Stopping(l.snapshot.StatefulSet) != "" {
		clear(l.reporter.drains)
		l.reporter.rebalance = nil
	}
}

// work carries out the confirmed part of the decision.
func (l *loop) work(ctx context.Context, p topology.ClusterState, d decide.Decision) time.Duration {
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
	l.reporter.say(ctx, subject{aboutLoop, targetKubernetes}, slog.LevelWarn, err.Error(), logfield.Error(err))
	l.reconcileGuard(ctx, decide.ClosedGuard(l.guard.last, err), time.Now())
	return l.executor.retries.failed(subject{aboutLoop, targetKubernetes}, time.Now())
}

package tend

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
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
		writing.Go(func() { l.outbox.write(ctx) })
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
	metrics  *metrics
	once     *onceLog
	actor    *act.Actor
	observer *topology.Observer
	outbox   *outbox
	comparer *consistency.Comparer
	// comparisons is nil until the ConfigMap has been read.
	comparisons *consistency.State

	conditions    conditions
	notes, allows act.Confirm[string]
	reported      map[string]reportedNote // notes, by their keys
	ongoing       []*ongoingMove
	seen          map[transferKey]time.Time
	transfers     map[transferKey]watched
	// retries delays moves, again delays tasks, recoveries delays taking over the leader's state.
	retries, again, recoveries *backoff[string]
	targets                    *failedTargets
	volumes                    spaceHistory
	fullness                   quotaHistory
	speed                      float64 // see Facts.Speed
	wish                       desiredReplicas
	lag                        lagDetector
	drains                     map[clusterapi.PeerID]*drain
	rebalance                  *rebalance
	guard                      protocol.Guard
	guarded                    time.Time

	// The current observation.
	snapshot Snapshot
	pods     map[clusterapi.PeerID]string
}

func newLoop(options Options) (*loop, error) {
	o := options.withDefaults()
	m, err := newMetrics(o.Registerer)
	if err != nil {
		return nil, fmt.Errorf("registering metrics: %w", err)
	}
	confirm := act.Confirm[string]{Needed: o.Confirm}
	l := &loop{
		options: o, metrics: m, observer: &topology.Observer{Timeout: o.Timeout}, once: &onceLog{log: o.Log, said: map[string]string{}},
		conditions: conditions{confirm: act.Confirm[condition]{Needed: o.Confirm, For: o.minInterval()}}, notes: confirm, allows: confirm, reported: map[string]reportedNote{},
		drains:  map[clusterapi.PeerID]*drain{},
		retries: newBackoff[string](o.Backoff, o.MaxBackoff), again: newBackoff[string](o.Backoff, o.MaxBackoff),
		recoveries: newBackoff[string](recoverFirst, recoverMost), targets: newFailedTargets(o.MaxBackoff, avoidFor*o.MaxBackoff), volumes: spaceHistory{}, fullness: quotaHistory{},
	}
	if l.comparer, err = consistency.New(o.Compare, o.Log, o.Registerer); err != nil {
		return nil, fmt.Errorf("registering metrics: %w", err)
	}
	l.outbox = &outbox{events: o.Events, waiting: make(chan event, eventsWaiting), lost: m.eventsLost, log: o.Log}
	l.actor = &act.Actor{
		Method: o.Method, Allowed: l.allowed,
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
	l.beat()
	facts, err := Gather(ctx, l.options.Kubernetes, l.options.Store, l.options.Ordinals)
	if ctx.Err() != nil {
		return 0
	}
	if err != nil {
		return l.onAPIError(ctx, err)
	}
	l.retries.worked(targetKubernetes)
	l.once.over(ctx, targetKubernetes, "Kubernetes answers again")
	began := time.Now()
	p, views := l.observer.Observe(ctx, Targets(facts, l.options.Pod, l.options.Peer))
	if ctx.Err() != nil {
		return 0
	}
	p = facts.WithoutLostVoters(p)
	facts.DesiredReplicas = l.wish.last(facts.DesiredReplicas, time.Now())
	facts.Stranded = facts.Stranded.after(l.snapshot.Stranded, time.Now())
	facts.Avoid, facts.Arrived, facts.Speed = l.targets.avoid(time.Now()), l.volumes.arrived(facts, p), l.speed
	facts.Copying = l.options.Copying != nil && l.options.Copying()
	l.fullness.observe(p)
	facts.Relieve, facts.Filled = l.fullness.forLong(p.At)
	l.snapshot = facts
	l.pods = map[clusterapi.PeerID]string{}
	for _, view := range views {
		if view.Err == nil {
			l.pods[view.Cluster.PeerID] = view.Pod
		}
	}
	if len(l.pods) > 0 {
		l.retries.worked(targetQdrant)
	}
	l.recordSilent(ctx, p)
	l.compareReplicas(ctx, p, began)
	facts = l.snapshot
	d := Next(facts, p, l.options.Settings)
	lasting := l.findLagging(ctx, p)
	d.Notes = append(d.Notes, laggingNotes(lasting)...)
	l.watchTransfers(p)
	d.Notes = append(d.Notes, l.quietNotes(p, d.Goal.Leaving)...)
	l.forgetGone(p)
	l.metrics.show(facts, p, d, l.seen)
	l.recordNotes(ctx, d)
	l.reportHeld(ctx, d)
	l.settle(ctx, p)
	guarded := facts
	guarded.StatefulSet.Paused = guarded.StatefulSet.Paused || l.options.DryRun // in both cases nobody would drain a pod
	l.reconcileGuard(ctx, Guarding(guarded, p, l.options.Settings), p.At)
	l.grow(ctx)
	if l.options.DryRun {
		l.recordPlan(ctx, d)
		return l.options.Interval
	}
	if d.Held != "" {
		l.held(ctx, p, d)
		l.recordPlan(ctx, d)
		if len(l.pods) == 0 {
			return max(l.options.Interval, l.retries.failed(targetQdrant, time.Now()))
		}
		return l.options.Interval
	}
	l.resync(ctx, p, lasting)
	return l.work(ctx, p, d)
}

func (l *loop) beat() {
	l.options.Heartbeat.beat(silentFor + max(l.options.Interval, l.options.MaxBackoff))
}

// held handles an observation at which nothing is changed in the cluster. Claims are still marked while paused.
// Drains end if the release is being deleted.
func (l *loop) held(ctx context.Context, p topology.ClusterState, d Decision) {
	switch {
	case d.Leaderless:
		l.conditions.leaderless(l.snapshot, p, d.Goal)
	case d.Paused:
		tasks := slices.DeleteFunc(slices.Clone(d.Tasks), func(c Task) bool { return !c.marks() })
		l.conditions.observe(l.snapshot, p, Decision{Goal: d.Goal, Tasks: tasks}, nil, false)
		l.doTasks(ctx, p, tasks)
	default:
		l.conditions.none()
	}
	if Stopping(l.snapshot.StatefulSet) != "" {
		clear(l.drains)
		l.rebalance = nil
	}
}

// work carries out the confirmed part of the decision.
func (l *loop) work(ctx context.Context, p topology.ClusterState, d Decision) time.Duration {
	moving := l.snapshot.Comparisons.Balancing() || slices.ContainsFunc(l.ongoing, func(f *ongoingMove) bool { return f.move.Why == plan.WhyBalance })
	l.conditions.observe(l.snapshot, p, d, l.drains, moving)
	moves := l.conditions.moves(l.snapshot, p, d)
	// Moves that depend on an earlier move are planned again after that one.
	pending := len(moves) < len(d.Plan.Now()) || len(l.conditions.tasks(l.snapshot, d.Tasks)) < len(d.Tasks)
	l.reportDrains(ctx, p, d.Goal.Leaving)
	if l.conditions.confirmed[wholeOf(l.snapshot, p, d.Goal)] {
		l.reportRebalance(ctx, p, d)
	}
	l.doTasks(ctx, p, d.Tasks)
	l.abortStuck(ctx, p)
	l.settlePendingReplacements(ctx, p)
	l.begin(ctx, p, moves)
	return l.pace(p, pending)
}

// begin starts the moves that may start now. After an error it starts no more moves on this cluster state. A move that waits
// for its next attempt takes no place: no other move depends on it, because plan.Plan.Now returns only the first of
// each shard, and no removal of a peer that a move involves.
func (l *loop) begin(ctx context.Context, p topology.ClusterState, moves []plan.Move) {
	ready := slices.DeleteFunc(act.Possible(p, moves), func(m plan.Move) bool { return l.retries.waits(subject(m), p.At) })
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
	m.Method = l.actor.MethodOf(ctx, p, m)
	comparisons, err := l.storeTransfer(ctx, p, m)
	if err == nil {
		err = l.storePendingReplacement(ctx, m)
	}
	if err != nil {
		l.once.say(ctx, "begin/"+subject(m), slog.LevelWarn, fmt.Sprintf("not started: %s: %s", m, err))
		return false
	}
	// The audit logs of the peers have the id too.
	request := fmt.Sprintf("shepherd-tend-%s-%s", m.Kind, strings.ToLower(rand.Text()[:10]))
	err = l.actor.Begin(clusterapi.WithRequestID(ctx, request), p, m)
	answer, answered := errors.AsType[*clusterapi.Error](err)
	switch {
	case ctx.Err() != nil:
		return false
	case errors.Is(err, errHalt):
		l.once.say(ctx, "halt", slog.LevelWarn, err.Error())
		return false
	case errors.Is(err, act.ErrNotYet):
		if l.retries.failed(subject(m), now) >= l.options.MaxBackoff {
			l.once.say(ctx, "begin/"+subject(m), slog.LevelWarn, "still refused: "+err.Error())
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
		l.once.say(ctx, "begin/"+subject(m), slog.LevelWarn, err.Error())
	}
	delete(l.once.said, "halt")
	l.comparisons = comparisons
	f := &ongoingMove{move: m, began: now, seen: err == nil, unsure: err != nil && !errors.Is(err, act.ErrLeftBehind)}
	l.ongoing = append(l.ongoing, f)
	if f.unsure {
		return true
	}
	l.metrics.move(m, started)
	if m.Why == plan.WhyBalance && l.rebalance == nil {
		l.rebalance = &rebalance{began: now}
		l.metrics.rebalances.WithLabelValues(started).Inc()
		l.record(ctx, slog.LevelInfo, "RebalanceStarted", "spreading replicas over the peers")
	}
	l.options.Log.InfoContext(ctx, "started: "+m.String(), "why", m.Why, "bytes", m.Bytes, "method", m.Method, "request", request)
	return true
}

// avoidFor is the longest time for which a failed target is avoided, in units of the longest wait of its shard.
const avoidFor = 30

// subject returns what a failed move delays: its shard, or the removal of its peer.
func subject(m plan.Move) string {
	if m.Kind == plan.RemovePeer {
		return peerSubject(m.From)
	}
	return shardSubject(m.Shard)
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
			name := plan.ShardName{Collection: c.Name, Shard: s.ID}
			there[shardSubject(name)], there[abortSubject(name)] = true, true
		}
	}
	for _, m := range p.Members {
		there[peerSubject(m.ID)] = true
	}
	gone := func(subject string) bool {
		kind, _, _ := strings.Cut(subject, " ")
		return slices.Contains([]string{"shard", "abort", "peer"}, kind) && !there[subject]
	}
	l.retries.forget(gone)
	l.recoveries.forget(gone)
	l.once.forget(func(subject string) bool { return gone(strings.TrimPrefix(subject, "begin/")) })
}

func shardSubject(shard plan.ShardName) string { return "shard " + shard.String() }
func abortSubject(shard plan.ShardName) string { return "abort " + shard.String() }
func peerSubject(id clusterapi.PeerID) string  { return "peer " + id.String() }

func (l *loop) failed(ctx context.Context, m plan.Move, why string) {
	l.targets.ended(m, false, time.Now())
	wait := l.retries.failed(subject(m), time.Now())
	l.metrics.move(m, failed)
	l.once.say(ctx, "begin/"+subject(m), slog.LevelWarn, "failed: "+m.String(), "why", m.Why, "error", why, "retry", wait.String())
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
			l.metrics.move(f.move, started)
		}
		seconds := p.At.Sub(f.began).Seconds()
		switch result {
		case movePending:
			return false
		case moveDone:
			if f.move.Kind != plan.DropReplica { // one follows each failed move
				l.retries.worked(subject(f.move))
			}
			l.targets.ended(f.move, true, time.Now())
			delete(l.once.said, "begin/"+subject(f.move))
			l.metrics.move(f.move, finished)
			l.metrics.points.Add(float64(max(moved.Points, 0)))
			l.metrics.bytes.Add(float64(max(moved.Bytes, 0)))
			if moved.Bytes >= largeShard && seconds > 0 {
				l.speed = (3*cmp.Or(l.speed, AssumedSpeed) + float64(moved.Bytes)/seconds) / 4
			}
			if l.rebalance != nil && f.move.Why == plan.WhyBalance && f.move.Kind == plan.MoveShard {
				l.rebalance.moves++
				l.rebalance.bytes += max(moved.Bytes, 0)
			}
			l.options.Log.InfoContext(ctx, "finished: "+f.move.String(), "why", f.move.Why, "seconds", seconds, "points", moved.Points, "bytes", moved.Bytes)
		case moveFailed:
			if f.unsure {
				wait := l.retries.failed(subject(f.move), time.Now())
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
		if why == "" || !w.away.IsZero() && !l.conditions.confirmed[key.stuck()] || l.snapshot.GivenUp[shard] || l.retries.waits(abortSubject(shard), p.At) {
			continue
		}
		l.retries.failed(abortSubject(shard), p.At)
		err := l.actor.Abort(ctx, p, shard, key.from, key.to)
		if err != nil && !errors.Is(err, errHalt) && ctx.Err() == nil {
			l.once.say(ctx, "begin/"+abortSubject(shard), slog.LevelWarn, err.Error())
		}
		if err == nil {
			l.options.Log.WarnContext(ctx, "aborted a transfer", "shard", shard.String(), "from", key.from, "to", key.to, "why", why)
		}
	}
}

// errHalt means that a change is no longer allowed since it was decided.
var errHalt = errors.New("no change now")

// allowed returns an error if a change is no longer allowed; it is called right before each change. It reads the
// StatefulSet again, so that a process without a connection to Kubernetes, which may have lost its Lease, changes
// nothing, and so that a scale or a pause takes effect at the last moment.
func (l *loop) allowed(ctx context.Context) error {
	l.beat()
	if l.options.Leading != nil && !l.options.Leading() {
		return fmt.Errorf("%w: another process leads", errHalt)
	}
	now, err := l.options.Kubernetes.StatefulSet(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errHalt, err)
	}
	was := l.snapshot.StatefulSet
	now.Updating = was.Updating
	if now != was {
		return fmt.Errorf("%w: the StatefulSet has changed", errHalt)
	}
	return nil
}

// doTasks carries out the confirmed tasks. It forgets the retries of tasks that are no longer in the list.
func (l *loop) doTasks(ctx context.Context, p topology.ClusterState, tasks []Task) {
	texts := map[string]bool{}
	for _, task := range tasks {
		texts[task.Text] = true
	}
	l.again.forget(func(text string) bool { return !texts[text] })
	l.once.forget(func(subject string) bool {
		text, is := strings.CutPrefix(subject, "task/")
		return is && !texts[text]
	})
	for _, task := range l.conditions.tasks(l.snapshot, tasks) {
		if l.again.waits(task.Text, time.Now()) {
			continue
		}
		// The snapshot shows the result a moment later; do not repeat the task until then.
		l.again.failed(task.Text, time.Now())
		err := l.allowed(ctx)
		if err == nil {
			err = l.do(ctx, p, task)
		}
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			l.once.say(ctx, "task/"+task.Text, slog.LevelWarn, task.Text+": "+err.Error())
			continue
		}
		l.record(ctx, slog.LevelInfo, taskReason(task), task.Text)
	}
}

func (l *loop) do(ctx context.Context, p topology.ClusterState, task Task) error {
	switch {
	case task.Annotate != nil:
		return l.options.Kubernetes.AnnotateClaim(ctx, task.Ordinal, task.Annotate)
	case task.Force:
		return l.options.Kubernetes.ForceDeletePod(ctx, task.Delete.Name, task.Delete.UID)
	case task.Delete.Name != "":
		return l.options.Kubernetes.DeletePod(ctx, task.Delete.Name, task.Delete.UID)
	case task.DeleteClaims != nil:
		return l.deleteClaims(ctx, task.DeleteClaims)
	case task.Replace != nil:
		return l.options.Store.UpdateState(ctx, func(data map[string]string) { task.Replace.Store(data, time.Now()) })
	case task.Replaced != nil:
		return l.options.Store.UpdateState(ctx, task.Replaced.Forget)
	case task.Scale != protocol.ScaleRequest{}:
		return l.scale(ctx, task.Scale)
	case task.Scaled != protocol.ScaleRequest{}:
		return l.forgetScale(ctx, task.Scaled)
	case task.Quotas != nil:
		return l.actor.SetQuotas(ctx, p, *task.Quotas)
	default:
		return l.options.Store.UpdateState(ctx, func(data map[string]string) {
			for _, key := range []string{protocol.KeyAcceptLoss, protocol.KeyAcceptOverwrite} {
				if list, there := data[key]; there {
					data[key] = protocol.WithoutLosses(list, task.Forget)
				}
			}
		})
	}
}

func taskReason(task Task) string {
	switch {
	case task.Annotate != nil:
		return "ClaimMarked"
	case task.Delete.Name != "":
		return "PodRestarted"
	case task.DeleteClaims != nil:
		return "ClaimsDeleted"
	case task.Replace != nil:
		return "ReplacementStarted"
	case task.Replaced != nil:
		return "ReplacementEnded"
	case task.Scale != protocol.ScaleRequest{}:
		return "ScaledDown"
	case task.Scaled != protocol.ScaleRequest{}:
		return "ScaleSettled"
	case task.Quotas != nil:
		return "QuotasSet"
	default:
		return "LossSettled"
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
	l.metrics.failures.WithLabelValues(targetKubernetes).Inc()
	l.conditions.onAPIError()
	l.lag = lagDetector{}
	l.once.say(ctx, targetKubernetes, slog.LevelWarn, err.Error())
	l.reconcileGuard(ctx, closedGuard(l.guard, err), time.Now())
	return l.retries.failed(targetKubernetes, time.Now())
}

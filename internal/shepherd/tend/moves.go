package tend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// begin starts the moves that may start now. After an error it starts no more moves on this cluster state. A move that waits
// for its next attempt takes no place: no other move depends on it, because plan.Plan.Now returns only the first of
// each shard, and no removal of a peer that a move involves.
func (l *loop) begin(ctx context.Context, p topology.ClusterState, moves []plan.Move) {
	ready := slices.DeleteFunc(act.Possible(p, moves), func(m plan.Move) bool {
		return l.executor.retries.waits(subjectOf(m), p.At) || l.snapshotWaits.pauses(m, p.At)
	})
	// The server tries again and again to recover the receiver of a failed move. That must not keep it from being dropped.
	busy := slices.DeleteFunc(running(p, l.ongoing, l.quiet(p.At)), l.snapshot.Comparisons.Failed)
	busy = slices.DeleteFunc(busy, func(transfer plan.Move) bool { return abortedBy(ready, transfer) })
	for _, m := range act.Schedule(l.snapshotWaits.inTurn(ready), busy, act.LimitsFor(l.options.Settings.Limit, p.Size())) {
		m.Method = l.executor.actor.MethodOf(ctx, p, m)
		if l.awaitsSnapshot(ctx, p, m) {
			continue
		}
		if !l.start(ctx, p, m) {
			return
		}
	}
}

// awaitsSnapshot reports whether a move that would be streamed now waits for a moment at which a snapshot is safe.
func (l *loop) awaitsSnapshot(ctx context.Context, p topology.ClusterState, m plan.Move) bool {
	if !l.executor.actor.PrefersSnapshot(p, m) {
		return false
	}
	if m.Method == clusterapi.Snapshot {
		delete(l.snapshotWaits, m.Shard)
		return false
	}
	waits := l.snapshotWaits.goesOn(m.Shard, p.At)
	if waits {
		l.reporter.say(ctx, subjectOf(m), slog.LevelInfo, "waiting for a source that is not optimizing: "+m.String(), "why", m.Why, fieldsOf(m))
	}
	return waits
}

// abortedBy reports whether one of the moves drops the search or spare replica that a transfer fills.
func abortedBy(moves []plan.Move, transfer plan.Move) bool {
	drop := func(why string) plan.Move {
		return plan.Move{Kind: plan.DropReplica, Shard: transfer.Shard, From: transfer.To, Why: why}
	}
	return slices.Contains(moves, drop(plan.WhySearch)) || slices.Contains(moves, drop(plan.WhySpare))
}

// start begins one move and reports whether others may start too.
func (l *loop) start(ctx context.Context, p topology.ClusterState, m plan.Move) bool {
	now := time.Now()
	comparisons, err := l.storeTransfer(ctx, p, m)
	if err == nil {
		err = l.storePendingReplacement(ctx, m)
	}
	if err != nil {
		l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, fmt.Sprintf("not started: %s: %s", m, err), fieldsOf(m), logfield.Error(err))
		return false
	}
	request, err := l.executor.begin(ctx, p, m)
	answer, answered := errors.AsType[*clusterapi.Error](err)
	switch {
	case ctx.Err() != nil:
		return false
	case errors.Is(err, errHalt):
		l.reporter.say(ctx, subject{aboutLoop, "halt"}, slog.LevelWarn, err.Error(), logfield.Error(err))
		return false
	case errors.Is(err, act.ErrNotYet):
		l.postpone(ctx, m, now, err)
		return true
	case errors.Is(err, act.ErrLeftBehind):
		l.options.Log.WarnContext(ctx, "could not delete a temporary snapshot", "error", err.Error(), fieldsOf(m))
	case err != nil && answered && answer.Status < http.StatusInternalServerError:
		l.failed(ctx, m, fmt.Sprintf("%d %s", answer.Status, answer.Message))
		return false
	case err != nil:
		// It is unknown whether the cluster has accepted the move; the next observations will show it. This happens
		// during the election of another leader, when the server stops waiting for its consensus.
		l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, err.Error(), fieldsOf(m), logfield.Error(err))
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
	l.options.Log.InfoContext(ctx, "started: "+m.String(), "why", m.Why, "bytes", m.Bytes, "method", m.Method, "request", request, fieldsOf(m))
	return true
}

// fieldsOf names the peer that receives a replica, or else the one that loses it or leaves.
func fieldsOf(m plan.Move) slog.Attr {
	peer := logfield.Peer(cmp.Or(m.To, m.From))
	if m.Kind == plan.RemovePeer {
		return peer
	}
	return slog.Group("", logfield.Shard(m.Shard.String()), peer)
}

func (l *loop) failed(ctx context.Context, m plan.Move, why string) {
	l.targets.ended(m, false, time.Now())
	wait := l.executor.retries.failed(subjectOf(m), time.Now())
	l.reporter.metrics.move(m, failed)
	l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, "failed: "+m.String(), "why", m.Why, "error", why, "retry", wait.String(), fieldsOf(m))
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
			l.options.Log.InfoContext(ctx, "finished: "+f.move.String(), "why", f.move.Why, "seconds", seconds, "points", moved.Points, "bytes", moved.Bytes,
				fieldsOf(f.move))
		case moveFailed:
			if f.unsure {
				wait := l.executor.retries.failed(subjectOf(f.move), time.Now())
				l.options.Log.InfoContext(ctx, "will retry, because the cluster did not accept it: "+f.move.String(), "why", f.move.Why, "retry", wait.String(),
					fieldsOf(f.move))
				return true
			}
			l.failed(ctx, f.move, "it has ended without its result")
		case moveObsolete:
			l.options.Log.InfoContext(ctx, "the shard is gone: "+f.move.String(), "why", f.move.Why, fieldsOf(f.move))
		}
		return true
	})
}

// postpone handles a move that was refused for now.
func (l *loop) postpone(ctx context.Context, m plan.Move, now time.Time, err error) {
	if m.Kind == plan.ReplicateShard && m.Overwrites {
		// The next tend would take the stored request for the one attempt. The next observation stores this too.
		_ = l.storeComparisons(ctx, *l.comparisons)
	}
	if l.executor.retries.failed(subjectOf(m), now) >= l.options.MaxBackoff {
		l.reporter.say(ctx, subjectOf(m), slog.LevelWarn, "still refused: "+err.Error(), fieldsOf(m), logfield.Error(err))
	}
}

package tend

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// drain is the progress of a leaving peer since this process first saw it leave.
type drain struct {
	name      string
	began     time.Time
	all, left int
	// failed is true if the pod was gone before the peer was empty.
	failed bool
}

// reportDrains logs the start, the progress and the end of each drain.
func (l *loop) reportDrains(ctx context.Context, p topology.ClusterState, leaving map[clusterapi.PeerID]bool) {
	for _, id := range slices.Sorted(maps.Keys(leaving)) {
		left := len(p.Replicas(id))
		d, known := l.reporter.drains[id]
		if !known && !l.conditions.confirmed[condition{kind: conditionLeaves, peer: id}] {
			continue
		}
		if !known {
			d = &drain{name: p.Name(id), began: p.At, all: left, left: left}
			l.reporter.drains[id] = d
			l.reporter.metrics.drains.WithLabelValues(started).Inc()
			l.reporter.record(ctx, slog.LevelInfo, "DrainStarted", fmt.Sprintf("draining %s, which leaves the cluster: %d replicas", d.name, left))
			continue
		}
		if left != d.left {
			d.left, d.all = left, max(d.all, left)
			l.options.Log.InfoContext(ctx, "draining", "peer", d.name, "left", left, "of", d.all)
		}
		l.recordFailedDrain(ctx, p, id, d)
	}
	for id, d := range l.reporter.drains {
		if leaving[id] || !l.conditions.confirmed[condition{kind: conditionStays, peer: id}] {
			continue
		}
		seconds := p.At.Sub(d.began).Seconds()
		switch {
		case d.failed:
			l.options.Log.InfoContext(ctx, "a peer whose drain failed is no longer leaving", "peer", d.name, "removed", !decide.KnownByOthers(p, id))
		case decide.KnownByOthers(p, id):
			l.reporter.metrics.drains.WithLabelValues(turnedRound).Inc()
			l.reporter.record(ctx, slog.LevelInfo, "DrainTurnedRound", fmt.Sprintf("%s no longer leaves: its drain ended with %d of %d replicas left, after %.1f seconds",
				d.name, len(p.Replicas(id)), d.all, seconds))
		default:
			l.reporter.metrics.drains.WithLabelValues(finished).Inc()
			l.reporter.record(ctx, slog.LevelInfo, "DrainFinished", fmt.Sprintf("drained %s of %d replicas in %.1f seconds, and removed it from the cluster", d.name, d.all, seconds))
		}
		delete(l.reporter.drains, id)
	}
}

// recordFailedDrain records that a pod is gone whose peer still has replicas. Once the pod is back, its drain starts
// again.
func (l *loop) recordFailedDrain(ctx context.Context, p topology.ClusterState, id clusterapi.PeerID, d *drain) {
	m, _ := p.Member(id)
	_, running := l.snapshot.Pod(m.Ordinal)
	switch {
	case d.failed && (running || m.Answers):
		delete(l.reporter.drains, id)
	case m.Ordinal < l.snapshot.StatefulSet.Replicas: // the pod only restarts: it runs until the StatefulSet is scaled down
	case !d.failed && !running && !m.Answers && d.left > 0:
		d.failed = true
		var names []string
		for _, r := range p.Replicas(id) {
			names = append(names, plan.ShardName{Collection: r.Collection, Shard: r.Shard}.String())
		}
		l.reporter.metrics.drains.WithLabelValues(failed).Inc()
		l.reporter.record(ctx, slog.LevelWarn, "DrainFailed", fmt.Sprintf("the pod of %s is gone, and %d of %d replicas are left on its volume: %s; scaling up to %d brings them back",
			d.name, d.left, d.all, decide.FirstNames(names, decide.MostNames), m.Ordinal+1))
	}
}

// rebalance is a rebalance that this process started.
type rebalance struct {
	began time.Time
	moves int
	bytes int64
}

// reportRebalance logs the end of a rebalance: it is finished, or something more urgent interrupted it.
func (l *loop) reportRebalance(ctx context.Context, p topology.ClusterState, o decide.Decision) {
	r := l.reporter.rebalance
	if r == nil || l.snapshot.Comparisons.Balancing() {
		return
	}
	for _, f := range l.ongoing {
		if f.move.Why == plan.WhyBalance {
			return
		}
	}
	for _, m := range o.Plan.Moves {
		if m.Why == plan.WhyBalance {
			return
		}
	}
	result, word := finished, "rebalanced"
	if o.Goal.Strategy != l.options.Settings.Strategy || len(o.Plan.Moves) > 0 || len(o.Plan.Blocked) > 0 {
		result, word = interrupted, "rebalancing was interrupted"
	}
	l.reporter.rebalance = nil
	l.reporter.metrics.rebalances.WithLabelValues(result).Inc()
	l.reporter.record(ctx, slog.LevelInfo, "Rebalance"+map[string]string{finished: "Finished", interrupted: "Interrupted"}[result],
		fmt.Sprintf("%s: %d moves, %d bytes, %.1f seconds", word, r.moves, r.bytes, p.At.Sub(r.began).Seconds()))
}

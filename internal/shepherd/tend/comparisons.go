package tend

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// compareReplicas brings the comparisons of the snapshot up to date. The ConfigMap is read only once: an observation cannot
// be repeated, so it must count even if it could not be stored.
func (l *loop) compareReplicas(ctx context.Context, p topology.ClusterState, began time.Time) {
	if l.comparisons == nil {
		if l.snapshot.NoState != "" {
			return
		}
		l.comparisons = new(l.snapshot.Comparisons.Resumed())
	}
	*l.comparisons = l.comparer.Reconcile(ctx, *l.comparisons, consistency.Observation{
		Cluster: p, Began: began, Copying: l.history.Copying,
		Stopping: l.snapshot.StoppingPeers(p), Overdue: l.snapshot.OverduePeers(p), UncleanStarts: l.snapshot.UncleanStarts(),
		Reader: func(id clusterapi.PeerID) compare.Reader { return l.options.Peer(l.pods[id]) },
	})
	l.snapshot.Comparisons = *l.comparisons
	if l.comparisons.String() == l.snapshot.State[consistency.Key] || l.snapshot.NoState != "" {
		return
	}
	if err := l.storeComparisons(ctx, *l.comparisons); err != nil {
		l.reporter.say(ctx, subject{aboutState, consistency.Key}, slog.LevelWarn, "storing the comparisons of replicas: "+err.Error(),
			logfield.Error(err))
		return
	}
	l.reporter.over(ctx, subject{aboutState, consistency.Key}, "the comparisons of replicas are stored again")
}

func (l *loop) storeComparisons(ctx context.Context, s consistency.State) error {
	return l.executor.updateState(ctx, func(data map[string]string) {
		if data[consistency.Key] = s.String(); data[consistency.Key] == "" {
			delete(data, consistency.Key)
		}
	})
}

// storeTransfer stores the transfer of a move before it begins, and returns the comparisons that hold if it does begin.
// Without the ConfigMap, nothing begins that ends with the loss of an Active replica.
func (l *loop) storeTransfer(ctx context.Context, p topology.ClusterState, m plan.Move) (*consistency.State, error) {
	destructive := endsWithDrop(p, m)
	switch {
	case l.comparisons == nil && destructive:
		return nil, errors.New("it is unknown which replicas have yet to be compared: " + l.snapshot.NoState)
	case l.comparisons == nil || m.Method == "":
		return l.comparisons, nil
	}
	next := l.comparisons.Begin(p, m)
	if err := l.storeComparisons(ctx, next); err != nil && destructive {
		return nil, err
	}
	return &next, nil
}

// endsWithDrop reports whether an Active replica is dropped or overwritten by the move, or in its course.
func endsWithDrop(p topology.ClusterState, m plan.Move) bool {
	switch {
	case m.Kind == plan.MoveShard, m.Why == plan.WhyRestart, m.Why == plan.WhySearch:
		return true
	case m.Kind == plan.ReplicateShard:
		return m.Overwrites
	default:
		return m.Kind == plan.DropReplica && p.Live(m.From)
	}
}

package standby

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

const (
	// observationLife is how long the counts and the queues of an observation are used.
	observationLife = 30 * time.Second
	// quickTimeout bounds the questions of each cycle, so that a lost node holds up only one.
	quickTimeout = 3 * time.Second
	// applyTime is longer than a peer takes from saving a commit to reporting that it has operations to apply.
	applyTime = 500 * time.Millisecond
)

// watcher observes a cluster, and reads its telemetry only when that may have changed. The states of replicas, the definitions,
// the aliases and the metadata all change through the consensus.
type watcher struct {
	mu   sync.Mutex
	last observation
}

// since returns an observation that has held at some time after another.
func (w *watcher) since(ctx context.Context, c clusterclient.Cluster, after time.Time) (observation, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last.at.After(after) {
		return w.last, nil
	}
	if now := time.Now().UTC(); w.last.settled && now.Sub(w.last.read) < observationLife && w.last.stillHolds(ctx) {
		w.last.at = now
		return w.last, nil
	}
	o, err := observe(ctx, c)
	if err != nil {
		w.last.settled = false
		return observation{}, err
	}
	o.serial, o.committed = w.last.serial+1, time.Now()
	if o.Commit == w.last.Commit && !o.Lags && !w.last.Lags && w.last.serial > 0 {
		o.committed = w.last.committed
		o.settled = o.read.Sub(o.committed) >= applyTime
	}
	w.last = o
	return o, nil
}

// stillHolds asks only the peers that have answered before.
func (o observation) stillHolds(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, quickTimeout)
	defer cancel()
	now, err := clusterclient.Cluster{Seeds: o.Clients()}.Majority(ctx)
	return err == nil && now.Commit == o.Commit && now.Leader == o.Leader && maps.Equal(now.Peers, o.Peers)
}

func (f *Follower) primarySince(ctx context.Context, after time.Time) (observation, error) {
	return f.primaryWatcher.since(ctx, f.Primary, after)
}

func (f *Follower) standbyNow(ctx context.Context) (observation, error) {
	return f.standbyWatcher.since(ctx, f.Standby, time.Now())
}

package topology

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Reader reads the state of a peer; *clusterapi.Client implements it.
type Reader interface {
	Cluster(ctx context.Context) (clusterapi.Cluster, error)
	State(ctx context.Context) (clusterapi.State, error)
}

// Target is a pod that should run a peer, with a client for it.
type Target struct {
	Pod     string
	Ordinal int
	Reader  Reader
}

// View is the answer of one target.
type View struct {
	Pod     string
	Ordinal int
	// Cluster is the answer to /cluster; Err is set if there is none. Only this answer decides whether a peer is alive.
	Cluster clusterapi.Cluster
	Err     error
	// State is the peer's telemetry; StateErr is set if there is none. The server waits for the lock of each shard, so
	// a peer that is alive may leave this request unanswered for minutes, for example while it recovers a snapshot.
	State    clusterapi.State
	StateErr error
}

// remembers is how long a peer's last report is used while the peer answers and does not report its shards.
const remembers = 2 * time.Minute

// reportFor is how long a peer may take to report its shards. One that takes longer than the Timeout of a look is
// waited for outside the looks, which would otherwise all last that long.
const reportFor = 30 * time.Second

// askEvery is how often a peer is asked whether it has applied its pending operations.
const askEvery = 100 * time.Millisecond

// Observer observes a cluster again and again. It remembers the last report of each peer. The zero value with a Timeout
// is ready for use.
type Observer struct {
	// Timeout bounds how long a look waits for each of the two answers of a target.
	Timeout time.Duration

	mu      sync.Mutex
	reports map[clusterapi.PeerID]report
	last    ClusterState
	// late are the requests for reports that did not come in time, by pod. Each channel is closed at the end of its
	// request.
	late map[string]<-chan struct{}
}

// Observe asks all targets once, without a memory. See Observer.Observe.
func Observe(ctx context.Context, targets []Target, timeout time.Duration) (ClusterState, []View) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return (&Observer{Timeout: timeout}).Observe(ctx, targets)
}

// Observe asks all targets in parallel and returns the picture and the single answers, whose states have no
// collections. Each report is merged when it arrives and then dropped, so the memory does not grow with the number of
// peers times that of shards.
//
// A request for a report that takes longer than the look goes on until the context ends, or for half a minute.
func (o *Observer) Observe(ctx context.Context, targets []Target) (ClusterState, []View) {
	views, took, began := make([]View, len(targets)), make([]time.Duration, len(targets)), time.Now()
	each := func(ask func(i int, target Target, view *View)) {
		var asking sync.WaitGroup
		for i, target := range targets {
			asking.Go(func() { ask(i, target, &views[i]) })
		}
		asking.Wait()
	}
	each(func(i int, target Target, view *View) {
		ctx, cancel := context.WithTimeout(ctx, o.Timeout)
		defer cancel()
		view.Pod, view.Ordinal = target.Pod, target.Ordinal
		view.Cluster, view.Err = target.Reader.Cluster(ctx)
		took[i] = time.Since(began)
	})
	reports := newMerger(views)
	each(func(i int, target Target, view *View) {
		if view.Err != nil || view.silence() != "" {
			return
		}
		// After the wait for a slow target, the answer of a quick one no longer says what is pending.
		outdated := time.Since(began)-took[i] > max(askEvery, took[i])
		view.State, view.StateErr = o.report(ctx, target, view.Cluster.PeerID, outdated || view.Cluster.Raft.PendingOperations > 0)
		reports.add(*view)
		view.State.Collections = nil
	})
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.recall(draw(time.Now(), views, reports), reports.reports), views
}

// errLate means that a peer has not reported its shards in time, and is still expected to.
var errLate = fmt.Errorf("its report has not come yet: %w", context.DeadlineExceeded)

// report returns what a target reports of its shards, if that comes in time.
func (o *Observer) report(ctx context.Context, target Target, peer clusterapi.PeerID, mayBeApplying bool) (clusterapi.State, error) {
	if o.isLate(target.Pod) {
		return clusterapi.State{}, errLate
	}
	type answer struct {
		state clusterapi.State
		err   error
	}
	answers, done := make(chan answer, 1), make(chan struct{})
	go func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(ctx, reportFor)
		defer cancel()
		if mayBeApplying {
			awaitApplied(ctx, target.Reader, o.patience(peer))
		}
		state, err := target.Reader.State(ctx)
		state.Collections = marks.WithoutScratch(state.Collections)
		answers <- answer{state, err}
	}()
	timeout := time.NewTimer(o.Timeout)
	defer timeout.Stop()
	select {
	case a := <-answers:
		return a.state, a.err
	case <-timeout.C:
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.late == nil {
			o.late = map[string]<-chan struct{}{}
		}
		o.late[target.Pod] = done
		return clusterapi.State{}, errLate
	}
}

// awaitApplied keeps the telemetry away from a server whose consensus waits for a shard's lock, which a forwarded write with an
// ordering holds. The telemetry would wait behind it with a second lock, which a transfer and then that write need, so that all
// stand still for a minute (lib/collection/src/shards/replica_set/telemetry.rs).
func awaitApplied(ctx context.Context, reader Reader, most time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	for {
		if view, err := reader.Cluster(ctx); err != nil || view.Raft.PendingOperations == 0 || wait.Sleep(ctx, askEvery) != nil {
			return
		}
	}
}

// patience returns how long a report waits for pending operations. That outlasts a look only while the last report is recent,
// because a consensus that stays behind must not blind shepherd.
func (o *Observer) patience(peer clusterapi.PeerID) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	return max(o.Timeout/3, reportFor/2-time.Since(o.reports[peer].at))
}

// isLate reports whether a request for the pod's report is still under way.
func (o *Observer) isLate(pod string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	done, late := o.late[pod]
	if !late {
		return false
	}
	select {
	case <-done:
		delete(o.late, pod)
		return false
	default:
		return true
	}
}

// recall completes the picture with what peers reported earlier, and remembers what they report now. It forgets a peer
// that did not answer: its next process may have lost what the last one had.
func (o *Observer) recall(p ClusterState, now map[clusterapi.PeerID]report) ClusterState {
	reports := make(map[clusterapi.PeerID]report, len(now))
	for i := range p.Members {
		m := &p.Members[i]
		switch before, known := o.reports[m.ID]; {
		case !m.Answers:
		case m.Reported:
			r := now[m.ID]
			r.at, r.version, r.started, r.quota = p.At, m.Version, m.Started, m.Quota
			reports[m.ID], m.ReportedAt = r, p.At
		case known && p.At.Sub(before.at) <= remembers:
			reports[m.ID] = before
			m.ReportedAt, m.Version, m.Started, m.Quota = before.at, before.version, before.started, before.quota
		}
	}
	o.reports = reports
	if p.Unreported && !o.last.At.IsZero() && p.At.Sub(o.last.At) <= remembers {
		p.Unreported, p.Recalled, p.Collections = false, true, copyCollections(o.last.Collections)
		for _, c := range p.Collections {
			for i := range c.Shards {
				c.Shards[i].Agreed = false
			}
		}
	} else if !p.Unreported {
		o.last = ClusterState{At: p.At, Collections: copyCollections(p.Collections)}
	}
	p.settle(reports)
	return p
}

func copyCollections(list []Collection) []Collection {
	list = slices.Clone(list)
	for i := range list {
		list[i].Shards = slices.Clone(list[i].Shards)
		for j := range list[i].Shards {
			s := &list[i].Shards[j]
			s.Replicas, s.Transfers = slices.Clone(s.Replicas), slices.Clone(s.Transfers)
		}
	}
	return list
}

package watch

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"syscall"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// apiTimeout bounds one round of requests to the API server.
const apiTimeout = 10 * time.Second

// look asks the pod's own server and, when due, all peers; then it decides whether the pod is ready.
func (w *watcher) look(ctx context.Context) {
	before, progress := w.seen()
	self, readyz := w.lookAtSelf(ctx, before.self)
	if ctx.Err() != nil {
		return
	}
	picture := w.lookAtPeers(ctx, self, progress, readyz)
	// A picture from before /readyz said yes may show replicas as Active that have not caught up.
	readyz = readyz && !picture.At.Before(w.readySince)
	next, readiness := progress.Observe(self, picture, readyz)
	fenced, why := w.fence.Fenced()
	if w.metrics.setFenced(fenced); fenced {
		next.Closed, readiness = false, fencedFor(why)
	}
	if ctx.Err() != nil {
		return // the look was canceled, so a missing answer says nothing about the server
	}
	w.mu.Lock()
	w.snap.self, w.snap.readiness, w.progress = self, readiness, next
	w.mu.Unlock()
	if !reflect.DeepEqual(next, progress) {
		if err := writeProgress(w.options.Shared, next); err != nil {
			w.options.Log.Warn(err.Error(), logfield.Error(err))
		}
	}
	w.tellReadiness(before.readiness, readiness)
}

// lookAtPeers asks the other peers if that is due, and returns the latest picture. Until the pod is ready, it needs
// what all peers report of their shards. Then it only needs to know whether they list its peer, which /cluster says. A
// hold looks on its own.
func (w *watcher) lookAtPeers(ctx context.Context, self Self, progress Progress, readyz bool) topology.ClusterState {
	before, _ := w.seen()
	if !self.Answers || self.Single {
		return before.picture
	}
	// The server never takes back that it is ready, so one that does is another process. So may be one that is back.
	if !readyz || !before.self.Answers {
		w.readySince = time.Time{}
	}
	if readyz && w.readySince.IsZero() {
		w.readySince = time.Now()
		if w.ordinals() <= small {
			w.reported = time.Time{} // the pod may be ready now
		}
	}
	same := progress.Closed && readyz && !w.reported.Before(w.readySince)
	switch {
	case !same && w.reportsDue(w.reported, w.unready):
		w.reported = time.Now()
		return w.lookAtAll(ctx)
	case same && time.Since(before.picture.At) >= w.listsEvery():
		return w.lookAtLists(ctx)
	default:
		return before.picture
	}
}

// pace returns how often to do what remains to be done: often until the pod is ready, and rarely then.
func (w *watcher) pace(ready bool) time.Duration {
	if ready {
		return w.options.IdleInterval
	}
	return w.options.PeersInterval
}

// reportsEvery returns how often this pod asks all peers for their telemetry, which takes a lock that the server's
// metrics need too. If all pods of a cluster do so at the same time, each server answers 3 requests in 2 seconds.
func (w *watcher) reportsEvery() time.Duration {
	return max(w.options.PeersInterval, time.Duration(w.ordinals())*time.Second*2/3)
}

// listsEvery returns how often this pod asks all peers for their lists of peers while it is ready.
func (w *watcher) listsEvery() time.Duration {
	return max(w.options.IdleInterval, time.Duration(w.ordinals())*time.Second*2/5)
}

// small is the number of pods up to which all can ask all others at once.
const small = 10

// reportsDue reports whether to ask for the telemetry of all peers again. The pods of a large cluster, which all began
// at the same time, take turns from the first time on.
func (w *watcher) reportsDue(last, began time.Time) bool {
	turn := time.Duration(0)
	if n := w.ordinals(); n > small {
		turn = w.reportsEvery() * time.Duration(w.ordinal) / time.Duration(n)
	}
	return time.Since(last) >= w.reportsEvery() && time.Since(began) >= turn
}

func (w *watcher) lookAtSelf(ctx context.Context, before Self) (self Self, readyz bool) {
	ctx, cancel := context.WithTimeout(ctx, w.options.AskTimeout)
	defer cancel()
	client := w.options.Client(w.options.Pod)
	cluster, err := client.Cluster(ctx)
	w.complain("qdrant", err)
	if err != nil {
		return before.missed(err), false
	}
	w.fence.SetPeers(cluster.Peers)
	w.lostPeers.Observe(cluster)
	w.lone.Observe(cluster)
	w.metrics.observed.SetToCurrentTime()
	self = Self{Peer: cluster.PeerID, Answers: true, Single: !cluster.Enabled, Peers: len(cluster.Peers)}
	// The server updates its readiness only when it is asked for it.
	return self, client.Ready(ctx) == nil
}

// missed returns what is known after a look without an answer. A server that refuses the key lives, so it is not
// silent.
func (s Self) missed(err error) Self {
	s.Answers, s.Cause = false, topology.CauseOf(err)
	s.Misses++
	s.Refusals++
	if !refused(err) {
		s.Refusals = 0
	}
	if s.Cause == topology.RefusedKey {
		s.Misses = 0
	}
	return s
}

// refused reports whether nothing accepts connections. After a wrong key, an error of the server or a timeout it
// returns false, because the server may still serve clients.
func refused(err error) bool {
	for _, no := range []error{syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EHOSTUNREACH, syscall.ENETUNREACH} {
		if errors.Is(err, no) {
			return true
		}
	}
	return false
}

// lookAtAll asks all peers for their lists of peers and the states of their shards.
func (w *watcher) lookAtAll(ctx context.Context) topology.ClusterState {
	return w.observe(ctx, w.observer, func(reader topology.Reader) topology.Reader { return reader })
}

// lookAtLists asks all peers for their lists of peers alone.
func (w *watcher) lookAtLists(ctx context.Context) topology.ClusterState {
	lists := &topology.Observer{Timeout: w.options.AskTimeout}
	return w.observe(ctx, lists, func(reader topology.Reader) topology.Reader { return listsOnly{reader} })
}

// listsOnly is a peer that is not asked for its shards.
type listsOnly struct{ topology.Reader }

func (listsOnly) State(context.Context) (clusterapi.State, error) {
	return clusterapi.State{}, errors.New("not asked for its shards")
}

// observe asks all peers. It asks again if the answers list peers of more ordinals than it asked.
func (w *watcher) observe(ctx context.Context, observer *topology.Observer, reader func(topology.Reader) topology.Reader) topology.ClusterState {
	for {
		asked := w.ordinals()
		picture, _ := observer.Observe(ctx, w.targets(asked, reader))
		if ctx.Err() != nil {
			return picture
		}
		w.mu.Lock()
		w.snap.picture = picture
		w.mu.Unlock()
		if w.ordinals() <= asked {
			return picture
		}
	}
}

// ordinals returns how many pods to ask: those that should exist, and those that have a peer.
func (w *watcher) ordinals() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	ordinals := max(w.replicas, w.ordinal+1, w.snap.self.Peers)
	for _, member := range w.snap.picture.Members {
		ordinals = max(ordinals, member.Ordinal+1)
	}
	return ordinals
}

func (w *watcher) targets(ordinals int, reader func(topology.Reader) topology.Reader) []topology.Target {
	targets := make([]topology.Target, 0, ordinals)
	for ordinal := range ordinals {
		pod := w.options.Names.Pod(ordinal)
		targets = append(targets, topology.Target{Pod: pod, Ordinal: ordinal, Reader: reader(w.options.Client(pod))})
	}
	return targets
}

// asked holds the answers of the API server.
type asked struct {
	set   kube.StatefulSet
	pod   kube.Pod
	claim kube.Claim
	// replaced is true if the pod does not exist any more, or another one has its name.
	replaced bool
}

// ends reports whether the pod does not go on after its server has stopped.
func (a asked) ends() bool { return a.replaced || a.pod.Deleting }

func (w *watcher) lookAtKubernetes(ctx context.Context) (a asked, err error) {
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	var garbled error
	defer func() { w.complain("kubernetes", cmp.Or(err, garbled)) }()
	if a.set, err = w.options.Kubernetes.StatefulSet(ctx); err != nil {
		return a, err
	}
	w.mu.Lock()
	w.replicas = a.set.Replicas
	w.mu.Unlock()
	a.pod, err = w.options.Kubernetes.Pod(ctx, w.options.Pod)
	if err != nil && !kube.IsNotFound(err) {
		return a, err
	}
	a.replaced = err != nil || w.options.PodUID != "" && a.pod.UID != w.options.PodUID
	claim, found, err := w.options.Kubernetes.Claim(ctx, w.ordinal)
	switch {
	case kube.IsUnreadable(err):
		// The API server answers, but the claim is unreadable, so it does not count as drained.
		garbled = err
	case err != nil:
		return a, err
	case found:
		a.claim = claim
	}
	return a, nil
}

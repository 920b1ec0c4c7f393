package lostpeers

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/hosts"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/silence"
)

// Options configure a Watch.
type Options struct {
	// Ordinal is that of the sidecar's own pod. POD.Domain is the host name of a pod.
	Names   kube.Names
	Ordinal int
	Domain  string
	// IPs are the addresses of the own pod.
	IPs    []string
	Dial   silence.Dialer
	Lookup func(ctx context.Context, host string) ([]string, error)
	// Shared is the directory of the server's hosts file.
	Shared string
	Log    *slog.Logger
}

// Watch probes the pods of the peers, and diverts the names of those that are lost or mute.
type Watch struct {
	options Options
	// requests are goroutines, so that none waits for another one.
	requests sync.WaitGroup
	// changed gets a value when a peer is lost, mute or back.
	changed chan struct{}
	// clean is true once the hosts file has no diversion, and problem is the last error of writing it. Only divert uses them.
	clean   bool
	problem string

	mu sync.Mutex
	// peers are the other members, by their ordinals.
	peers map[int]*peer
	// mute is the one of them whose name is diverted because its server does not react, or nil.
	mute *peer
	// bootReported is that of the own protocol.Opinion.
	bootReported bool
}

// New returns a Watch that knows no peer yet.
func New(options Options) *Watch {
	return &Watch{options: options, changed: make(chan struct{}, 1), peers: map[int]*peer{}}
}

func (w *Watch) host(ordinal int) string {
	return w.options.Names.Pod(ordinal) + "." + w.options.Domain
}

// Observe takes the members of the cluster, and the failed messages to them, from an answer of the server. With a member that is no pod
// of the StatefulSet, no majority can be counted.
func (w *Watch) Observe(view clusterapi.Cluster) {
	ordinals := map[int]bool{}
	for _, member := range view.Peers {
		ordinals[w.options.Names.OrdinalAt(member.URI)] = true
	}
	delete(ordinals, w.options.Ordinal)
	if ordinals[-1] {
		clear(ordinals)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.peers, func(ordinal int, _ *peer) bool { return !ordinals[ordinal] })
	for ordinal := range ordinals {
		if w.peers[ordinal] == nil {
			w.peers[ordinal] = &peer{host: w.host(ordinal)}
		}
		w.peers[ordinal].failed = time.Time{}
	}
	for uri, failure := range view.MessageSendFailures {
		if p := w.peers[w.options.Names.OrdinalAt(uri)]; p != nil {
			p.failed = failure.LatestErrorTimestamp
		}
	}
}

// Lost returns the ordinals of the lost peers, in order.
func (w *Watch) Lost() []int { return w.ordinals(func(p *peer) bool { return !p.lost.IsZero() }) }

// StillLost returns those of them that a majority has lately found silent. Another peer may reach the others again.
func (w *Watch) StillLost() []int {
	return w.ordinals(func(p *peer) bool { return !p.lost.IsZero() && agreed(p, w.peers, time.Now().Add(-lostOpinionLife)) })
}

// Mute returns the ordinal of the mute server, if there is one whose pod is not lost.
func (w *Watch) Mute() []int {
	return w.ordinals(func(p *peer) bool { return p == w.mute && p.lost.IsZero() })
}

func (w *Watch) ordinals(of func(*peer) bool) (found []int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, ordinal := range slices.Sorted(maps.Keys(w.peers)) {
		if of(w.peers[ordinal]) {
			found = append(found, ordinal)
		}
	}
	return found
}

// Run probes until the context ends. The start script ends the diversions that it leaves.
func (w *Watch) Run(ctx context.Context) {
	w.requests.Go(func() { rounds.Repeat(ctx, hosts.RenewEvery, w.changed, w.divert) })
	rounds.Repeat(ctx, silence.Every, nil, w.round)
	w.requests.Wait()
}

// update changes what is known, and judges all peers anew.
func (w *Watch) update(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	now := time.Now()
	for ordinal, p := range w.peers {
		before := p.lost
		p.lost = lostSince(p, w.peers, now)
		switch pod := w.options.Names.Pod(ordinal); {
		case p.lost.Equal(before):
			continue
		case before.IsZero():
			w.options.Log.Warn("a peer is lost, so new connections to it fail at once", "pod", pod)
		default:
			w.options.Log.Info("a lost peer answers again", "pod", pod, "after", now.Sub(before).Round(time.Second).String())
		}
		rounds.Wake(w.changed)
	}
	w.judgeServers(now)
}

func (w *Watch) judgeServers(now time.Time) {
	before := w.mute
	w.mute = nextMute(before, w.peers, now)
	switch {
	case w.mute == before:
		return
	case w.mute != nil:
		w.options.Log.Warn("a server accepts connections and does not react, so new connections to it fail at once", "host", w.mute.host)
	default:
		w.options.Log.Info("a server no longer counts as mute", "host", before.host)
	}
	rounds.Wake(w.changed)
}

func (w *Watch) divert(context.Context) {
	var names []string
	for _, ordinal := range w.ordinals(func(p *peer) bool { return p == w.mute || !p.lost.IsZero() }) {
		names = append(names, w.host(ordinal))
	}
	if len(names) == 0 && w.clean {
		return
	}
	err := hosts.Divert(w.options.Shared, names)
	w.clean = len(names) == 0 && err == nil
	if err != nil && err.Error() != w.problem {
		w.problem = err.Error()
		w.options.Log.Error("diverting the names of lost peers", "error", w.problem)
	}
}

package deadproxy

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/silence"
)

const (
	// port is the one of clients, which no mesh intercepts on its way out of tend's pod.
	port = ports.REST
	// listEvery is also the time after which an eviction is tried again.
	listEvery = 5 * time.Second
	reason    = "ProxyEvicted"
)

// Kubernetes is the part of the API server that an Evictor uses.
type Kubernetes interface {
	SelectPods(ctx context.Context, selector string) ([]kube.Pod, error)
	StatefulSet(ctx context.Context) (kube.StatefulSet, error)
	Evict(ctx context.Context, pod kube.Pod) error
	State(ctx context.Context) (map[string]string, error)
	UpdateState(ctx context.Context, change func(data map[string]string)) error
}

// Evictor probes the proxies of a release.
type Evictor struct {
	// Selector has the labels of their pods.
	Selector   string
	Kubernetes Kubernetes
	Dial       silence.Dialer
	Event      func(ctx context.Context, warning bool, reason, message string) error
	Log        *slog.Logger

	running sync.WaitGroup
	// unstored is the time of an eviction that the ConfigMap has not taken.
	unstored time.Time

	mu      sync.Mutex
	proxies []*proxy
}

// Run probes until the context ends. A slow API server delays no probe.
func (e *Evictor) Run(ctx context.Context) error {
	e.running.Go(func() { rounds.Repeat(ctx, listEvery, nil, e.list) })
	e.running.Go(func() { rounds.Repeat(ctx, silence.Every, nil, e.probe) })
	rounds.Repeat(ctx, silence.Every/2, nil, e.judge)
	e.running.Wait()
	return ctx.Err()
}

func (e *Evictor) list(ctx context.Context) {
	pods, err := e.Kubernetes.SelectPods(ctx, e.Selector)
	if err != nil {
		e.Log.Debug("listing the proxies", "error", err.Error())
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	known := e.proxies
	e.proxies = nil
	for _, pod := range pods {
		i := slices.IndexFunc(known, func(p *proxy) bool { return p.pod.UID == pod.UID && p.pod.IP == pod.IP })
		switch {
		case !inService(pod):
		case i >= 0:
			e.proxies = append(e.proxies, known[i])
		default:
			e.proxies = append(e.proxies, &proxy{pod: pod})
		}
	}
}

func (e *Evictor) probe(ctx context.Context) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, p := range e.proxies {
		e.running.Go(func() {
			began := time.Now()
			outcome := silence.Probe(ctx, e.Dial, []string{net.JoinHostPort(p.pod.IP, port)})
			e.mu.Lock()
			defer e.mu.Unlock()
			p.count.Add(began, outcome)
			p.hasAccepted = p.hasAccepted || outcome == silence.Accepted
		})
	}
}

func (e *Evictor) dead() (kube.Pod, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return chooseDead(e.proxies)
}

func (e *Evictor) judge(ctx context.Context) {
	pod, found := e.dead()
	if !found || time.Since(e.unstored) < evictEvery {
		return
	}
	if err := e.evict(ctx, pod); err != nil && ctx.Err() == nil {
		e.Log.Warn("a proxy does not answer, and stays in its Service", "pod", pod.Name, "error", err.Error())
	}
	_ = wait.Sleep(ctx, listEvery)
}

func (e *Evictor) evict(ctx context.Context, pod kube.Pod) error {
	set, err := e.Kubernetes.StatefulSet(ctx)
	if err != nil {
		return err
	}
	state, err := e.Kubernetes.State(ctx)
	if err != nil || !mayEvict(set, state[protocol.KeyProxyEvicted], time.Now()) {
		return err
	}
	// The list can be seconds old, and the address of a proxy that was deleted or has ended since is silent too.
	pods, err := e.Kubernetes.SelectPods(ctx, e.Selector)
	if err != nil || !slices.ContainsFunc(pods, func(now kube.Pod) bool { return now.UID == pod.UID && inService(now) }) {
		return err
	}
	if still, _ := e.dead(); still.UID != pod.UID {
		return nil
	}
	if err := e.Kubernetes.Evict(ctx, pod); err != nil {
		return err
	}
	e.record(ctx, pod)
	return nil
}

func (e *Evictor) record(ctx context.Context, pod kube.Pod) {
	text := fmt.Sprintf("evicted the proxy %s, so that it leaves its Service: it has dropped all probes for %s on node %s, while another proxy accepted them",
		pod.Name, deadAfter, pod.Node)
	e.Log.Warn(text, "reason", reason, "pod", pod.Name)
	_ = e.Event(ctx, true, reason, text) // the log has it
	now := time.Now()
	err := e.Kubernetes.UpdateState(ctx, func(data map[string]string) {
		data[protocol.KeyProxyEvicted] = now.UTC().Format(time.RFC3339)
	})
	if err != nil {
		e.unstored = now
		e.Log.Warn("storing the time of the eviction", "error", err.Error())
	}
}

package fence

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// File is in the shared directory while the server is fenced. Process 1 of the server kills it then, and starts it again
// when the file is gone. A sidecar that restarts continues with its content.
const File = "fenced"

const (
	// round is the interval and the timeout of the probes.
	round = time.Second
	// liftAfter is the number of rounds that end a fence.
	liftAfter = 2
)

// Dialer connects to a port of a pod.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Options configure a Fence.
type Options struct {
	// After is how long the verdict must hold until the server is fenced; 0 turns the fence off.
	After time.Duration
	// Ordinal is that of the sidecar's own pod. POD.Domain is the host name of a pod.
	Names      kube.Names
	Ordinal    int
	Domain     string
	Dial       Dialer
	Kubernetes Kubernetes
	// Shared is the directory of File.
	Shared string
	Log    *slog.Logger
}

// Fence probes the pods of the peers, and fences its own server.
type Fence struct {
	options Options
	probers map[int]*prober
	// against counts the last rounds whose verdicts were against the present state.
	against int
	// reported is what the claim has; only exchange uses it.
	reported protocol.Isolation

	mu        sync.Mutex
	state     state
	unreached []int
	evidence  map[int]evidence
}

// state is the content of File.
type state struct {
	protocol.Isolation
	// Members are the ordinals of the peers that the server has last listed; none before it has answered.
	Members []int `json:"members"`
}

// New returns a Fence that continues the one of an earlier sidecar.
func New(options Options) *Fence {
	f := &Fence{options: options, probers: map[int]*prober{}, evidence: map[int]evidence{}}
	if text, err := os.ReadFile(f.path()); err == nil && json.Unmarshal(text, &f.state) != nil {
		f.state = state{Isolation: protocol.Isolation{Fenced: time.Now(), Why: "an earlier sidecar has fenced it"}}
	}
	return f
}

func (f *Fence) path() string { return filepath.Join(f.options.Shared, File) }

// SetPeers takes the members of the cluster from an answer of the server. With a member that is no pod of the StatefulSet,
// no majority can be counted, and nothing is fenced.
func (f *Fence) SetPeers(peers []clusterapi.Peer) {
	members := []int{f.options.Ordinal}
	for _, peer := range peers {
		pod := ""
		if uri, err := url.Parse(peer.URI); err == nil {
			pod, _, _ = strings.Cut(uri.Hostname(), ".")
		}
		members = append(members, f.options.Names.Ordinal(pod))
	}
	if slices.Sort(members); members[0] < 0 {
		members = nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state.Members = slices.Compact(members)
}

// Fenced reports whether the server is fenced, and why.
func (f *Fence) Fenced() (fenced bool, why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state.IsFenced(), f.state.Why
}

// Run probes until the context ends.
func (f *Fence) Run(ctx context.Context) {
	if f.options.After == 0 {
		return
	}
	var running sync.WaitGroup
	for _, do := range []func(context.Context){f.probe, f.exchange} {
		running.Go(func() {
			for ctx.Err() == nil {
				next := time.After(round)
				do(ctx)
				select {
				case <-ctx.Done():
				case <-next:
				}
			}
		})
	}
	running.Wait()
}

// probe makes one round.
func (f *Fence) probe(ctx context.Context) {
	began := time.Now()
	bounded, cancel := context.WithTimeout(ctx, round)
	defer cancel()
	var probing sync.WaitGroup
	f.mu.Lock()
	members := f.state.Members
	reached := make([]bool, len(members))
	for i, ordinal := range members {
		if f.probers[ordinal] == nil {
			f.probers[ordinal] = &prober{}
		}
		p, host, ip := f.probers[ordinal], f.options.Names.Pod(ordinal)+"."+f.options.Domain, f.evidence[ordinal].ip
		probing.Go(func() { reached[i] = ordinal == f.options.Ordinal || p.reach(bounded, f.options.Dial, host, ip) })
	}
	f.mu.Unlock()
	probing.Wait()
	// A round that ends late had no CPU time, and its timeouts say nothing about the network.
	if ctx.Err() == nil && time.Since(began) < round*3/2 {
		f.judge(members, reached)
	}
}

func (f *Fence) judge(members []int, reached []bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now().UTC()
	c := Case{HasFenced: f.state.HasFenced(), Exempt: f.evidence[f.options.Ordinal].exempt(now)}
	f.unreached = nil
	for i, ordinal := range members {
		standing := Reached
		if !reached[i] {
			standing, f.unreached = f.evidence[ordinal].standing(now), append(f.unreached, ordinal)
		}
		c.Peers = append(c.Peers, standing)
	}
	if f.state.Renewed = now; f.state.Since.IsZero() {
		f.state.Since = now
	}
	f.enforce(Decide(c), now)
	if !c.isolated() && !f.state.IsFenced() {
		f.state.Since, f.state.Renewed = time.Time{}, time.Time{}
		clear(f.evidence)
	}
}

// enforce carries out a verdict that has held for enough rounds.
func (f *Fence) enforce(v Verdict, now time.Time) {
	f.against++
	next := f.state
	switch {
	case v.Fence == f.state.IsFenced():
	case v.Fence && time.Duration(f.against)*round >= f.options.After:
		next.Fenced, next.Lifted, next.Why = now, time.Time{}, v.Why
		text, _ := json.Marshal(next) // it has only texts, numbers and times
		// On a full disk the file may be empty, and still fences the server.
		if err := os.WriteFile(f.path(), text, 0o644); err != nil {
			f.options.Log.Error("fencing the server: " + err.Error())
		}
		f.options.Log.Warn("fencing the server: " + v.Why)
	case !v.Fence && f.against >= liftAfter:
		if err := os.Remove(f.path()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			f.options.Log.Error("lifting the fence: " + err.Error())
			return
		}
		next.Lifted = now
		f.options.Log.Info("lifting the fence: "+v.Why, "after", now.Sub(next.Fenced).Round(time.Second).String())
	default:
		return
	}
	f.state, f.against = next, 0
}

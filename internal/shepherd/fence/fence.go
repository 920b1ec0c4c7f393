package fence

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lostpeers"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// File is in the shared directory while the server is fenced. Process 1 of the server kills it then, and starts it again
// when the file is gone. A sidecar that restarts continues with its content.
const File = "fenced"

// WakeFile is a pipe among the files of the server. A line in it makes process 1 look for File at once.
const WakeFile = "wake"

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
	// After is how long the verdict must hold until the server is fenced.
	After time.Duration
	// AloneFor is how long a fence lasts at least that FenceAlone has begun.
	AloneFor time.Duration
	// Ordinal is that of the sidecar's own pod. POD.Domain is the host name of a pod.
	Names      kube.Names
	Ordinal    int
	Domain     string
	Dial       Dialer
	Kubernetes Kubernetes
	// Reception returns what the other sidecars say of the pod.
	Reception func() lostpeers.Reception
	// Lost returns the ordinals that a majority finds silent.
	Lost func() []int
	// ServerState asks the own server.
	ServerState func(context.Context) (clusterapi.State, error)
	// Shared is the directory of File, and ServerFiles that of WakeFile.
	Shared, ServerFiles string
	Log                 *slog.Logger
}

// Fence probes the pods of the peers, and fences its own server.
type Fence struct {
	options Options
	probers map[int]*prober
	// reported is what the claim has; only exchange uses it.
	reported protocol.Isolation
	// inquiring makes the next exchange begin at once.
	inquiring chan struct{}

	mu    sync.Mutex
	state state
	// against counts the last rounds whose verdicts were against the present state.
	against   int
	unreached []int
	evidence  map[int]evidence
	// inquired has until when Examine needs the evidence on an ordinal.
	inquired map[int]time.Time
	// needsMajority is that of a Case. It is read once in each isolation, which began at checkedFor.
	needsMajority bool
	checkedFor    time.Time
	// ips are the last known addresses of the pods.
	ips map[int]string
}

// state is the content of File.
type state struct {
	protocol.Isolation
	// Members are the ordinals of the peers that the server has last listed; none before it has answered.
	Members []int `json:"members"`
	// Until is the earliest end of the fence, unless an operator lifts it.
	Until time.Time `json:"until,omitzero"`
}

// New returns a Fence that continues the one of an earlier sidecar.
func New(options Options) *Fence {
	f := &Fence{
		options: options, probers: map[int]*prober{}, inquiring: make(chan struct{}, 1),
		evidence: map[int]evidence{}, inquired: map[int]time.Time{}, ips: map[int]string{},
	}
	if text, err := os.ReadFile(f.path()); err == nil && json.Unmarshal(text, &f.state) != nil {
		f.state = state{Fenced: time.Now(), Why: "an earlier sidecar has fenced it"}
	}
	return f
}

func (f *Fence) path() string { return filepath.Join(f.options.Shared, File) }

// SetPeers takes the members of the cluster from an answer of the server. With a member that is no pod of the StatefulSet,
// no majority can be counted, and nothing is fenced.
func (f *Fence) SetPeers(peers []clusterapi.Peer) {
	members := []int{f.options.Ordinal}
	for _, peer := range peers {
		members = append(members, f.options.Names.OrdinalAt(peer.URI))
	}
	if slices.Sort(members); members[0] < 0 {
		members = nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state.Members, f.state.Loading = slices.Compact(members), time.Time{}
}

// Fenced reports whether the server is fenced, and why.
func (f *Fence) Fenced() (fenced bool, why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state.IsFenced(), f.state.Why
}

// Run probes until the context ends.
func (f *Fence) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { rounds.Repeat(ctx, round, nil, f.probe) })
	running.Go(func() { rounds.Repeat(ctx, round, f.inquiring, f.exchange) })
	running.Go(func() { rounds.Repeat(ctx, round/2, nil, f.checkCollections) })
	running.Wait()
}

// checkCollections asks the server once, because its collections cannot change without a majority.
func (f *Fence) checkCollections(ctx context.Context) {
	f.mu.Lock()
	since := f.state.Since
	due := !since.IsZero() && !since.Equal(f.checkedFor) && !f.state.HasFenced()
	f.mu.Unlock()
	if !due {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, f.options.After)
	defer cancel()
	state, err := f.options.ServerState(ctx)
	if err != nil {
		return // it is fenced as any other
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.needsMajority, f.checkedFor = needMajority(state.Collections), since
}

func (f *Fence) host(ordinal int) string {
	return f.options.Names.Pod(ordinal) + "." + f.options.Domain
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
		p, host, ip := f.probers[ordinal], f.host(ordinal), f.evidence[ordinal].ip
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
	reception := f.options.Reception()
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now().UTC()
	c := Case{HasFenced: f.state.HasFenced(), Exempt: f.evidence[f.options.Ordinal].exempt(now), Renewed: true}
	c.NeedsMajority = f.needsMajority && f.checkedFor.Equal(f.state.Since)
	// Only the leader still sends messages to a fenced server.
	c.Unreachable = reception.Failing || reception.Silent && f.state.IsFenced()
	f.unreached = nil
	for i, ordinal := range members {
		f.ips[ordinal] = f.probers[ordinal].ip
		standing := Reached
		if !reached[i] {
			standing, f.unreached = f.evidence[ordinal].standing(now), append(f.unreached, ordinal)
			c.Renewed = c.Renewed && (standing == Gone || now.Sub(f.evidence[ordinal].renewed) < renewedFor)
		}
		c.Peers = append(c.Peers, standing)
	}
	if f.state.Renewed = now; f.state.Since.IsZero() {
		f.state.Since = now
	}
	if !f.state.Loading.IsZero() {
		f.state.Loading = now
	}
	held := now.Before(f.state.Until) && !c.Exempt
	f.enforce(Decide(c), held, now)
	maps.DeleteFunc(f.inquired, func(_ int, until time.Time) bool { return now.After(until) })
	if c.isolated() || c.Unreachable || f.state.IsFenced() {
		rounds.Wake(f.inquiring) // the others must have the report before they decide
		return
	}
	f.state.Since, f.state.Renewed = time.Time{}, time.Time{}
	if len(f.inquired) == 0 {
		clear(f.evidence)
	}
}

// enforce carries out a verdict that has held for enough rounds. A fence that is held does not end yet.
func (f *Fence) enforce(v Verdict, held bool, now time.Time) {
	f.against++
	switch {
	case v.Fence == f.state.IsFenced():
		f.against = 0
	case v.Fence && time.Duration(f.against)*round >= f.options.After:
		f.state.Alone = false
		f.begin(v.Why, now)
	case !v.Fence && !held && f.against >= liftAfter:
		f.lift(v.Why, now)
	}
}

func (f *Fence) begin(why string, now time.Time) {
	f.state.Fenced, f.state.Lifted, f.state.Why = now, time.Time{}, why
	f.against = 0
	text, _ := json.Marshal(f.state) // it has only texts, numbers and times
	// On a full disk the file may be empty, and still fences the server.
	if err := os.WriteFile(f.path(), text, 0o644); err != nil {
		f.options.Log.Error("fencing the server: "+err.Error(), "error", err.Error())
	}
	f.Wake()
	f.options.Log.Warn("fencing the server: "+why, "reason", f.state.Reason())
}

// Wake makes process 1 of the server look at the shared files at once. Without a reader, it does so within half a second.
func (f *Fence) Wake() {
	if pipe, err := os.OpenFile(filepath.Join(f.options.ServerFiles, WakeFile), os.O_WRONLY|syscall.O_NONBLOCK, 0); err == nil {
		_, _ = pipe.WriteString("\n")
		_ = pipe.Close()
	}
}

func (f *Fence) lift(why string, now time.Time) {
	if err := os.Remove(f.path()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.options.Log.Error("lifting the fence: "+err.Error(), "error", err.Error())
		return
	}
	f.state.Lifted, f.state.Loading, f.state.Until = now, now, time.Time{}
	f.against = 0
	f.options.Log.Info("lifting the fence: "+why, "after", now.Sub(f.state.Fenced).Round(time.Second).String())
}

// Package standby keeps a second cluster as a copy of a primary, by partial snapshots, and promotes it. It only reads
// the primary, and all its durable state is in the metadata of the standby. docs/reference/standby.md has the guarantees
// and the formats.
//
// The decisions are pure functions, in the files whose names end in _rules, and in baseline.go, definition.go,
// replicas.go and shardkeys.go. The other files observe the clusters and send the requests.
package standby

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// Options configure a Follower.
type Options struct {
	Primary, Standby clusterclient.Cluster
	// Peers is the least number of peers that the standby has. It bounds replication factors.
	Peers int
	// Interval is the time from the start of one cycle to the next. Patience is how long a source replica may be away.
	Interval, Patience time.Duration
	// RPO and DeletesRPO are only reported.
	RPO, DeletesRPO time.Duration
	// MaxRate bounds the average bytes a second from the primary, unless it is 0.
	MaxRate int64
	// Versions are the allowed versions of Qdrant. If there are none, any may run that has not failed its check.
	Versions []string
	// Declarations are those of the standby, which are compared with the primary's.
	Declarations Declarations
	// Warnings adds to the status, unless it is nil.
	Warnings func(ctx context.Context, standby *clusterapi.Client) []string
	Log      *slog.Logger
}

// Follower copies a primary. Its methods may be called at the same time: a command interrupts a cycle.
type Follower struct {
	Options
	board *board
	// commands has an element while a command waits or runs.
	commands  chan struct{}
	interrupt atomic.Pointer[context.CancelCauseFunc]

	// acting guards the fields below, and all changes to the standby.
	acting     sync.Mutex
	shards     map[shardName]shardMemory
	spotChecks map[string]spotCheck
	pauseUntil time.Time
}

// New returns a follower that has sent no request yet.
func New(o Options) *Follower {
	return &Follower{
		Options:    o,
		board:      newBoard(o),
		commands:   make(chan struct{}, 1),
		shards:     map[shardName]shardMemory{},
		spotChecks: map[string]spotCheck{},
	}
}

// retryAfter is the longest wait after a cycle that could not begin.
const retryAfter = 10 * time.Second

// Run runs cycles until the context ends.
func (f *Follower) Run(ctx context.Context) error {
	last := "starting"
	for {
		began := time.Now()
		err := f.Cycle(ctx)
		interrupted := ctx.Err() != nil || errors.Is(err, errInterrupted)
		if !interrupted && message(err) != last {
			f.logCycle(ctx, time.Since(began), err)
		}
		last = message(err)
		interval := f.Interval
		if f.Status().Problem != "" {
			interval = min(interval, retryAfter)
		}
		if wait.Sleep(ctx, interval-time.Since(began)) != nil {
			return ctx.Err()
		}
	}
}

func (f *Follower) logCycle(ctx context.Context, took time.Duration, err error) {
	if err != nil {
		f.Log.WarnContext(ctx, err.Error(), logfield.In(err.Error()), logfield.Error(err))
		return
	}
	f.Log.InfoContext(ctx, "all collections are copied", "seconds", took.Seconds())
}

var errInterrupted = errors.New("a command has interrupted the cycle")

// Cycle copies everything once.
func (f *Follower) Cycle(ctx context.Context) error {
	f.acting.Lock()
	defer f.acting.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f.interrupt.Store(&cancel)
	if len(f.commands) > 0 {
		return errInterrupted
	}
	return (&cycle{Follower: f}).run(ctx)
}

// command gives a function the standby for itself. It ends a cycle or an earlier command, whose operator may have left.
func (f *Follower) command(ctx context.Context, do func(context.Context) error) error {
	interrupt := func() {
		if cancel := f.interrupt.Load(); cancel != nil {
			(*cancel)(errInterrupted)
		}
	}
	interrupt()
	select {
	case f.commands <- struct{}{}:
		defer func() { <-f.commands }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	// A cycle may have begun since the first interruption, before it could see this command.
	interrupt()
	f.acting.Lock()
	defer f.acting.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f.interrupt.Store(&cancel)
	return do(ctx)
}

func (f *Follower) setPhase(ctx context.Context, standby observation, phase Phase) error {
	if err := standby.Leader.SetMetadata(ctx, phaseKey, string(phase)); err != nil {
		return err
	}
	f.Log.InfoContext(ctx, "the phase is "+string(phase))
	f.board.update(func(s *Status) { s.Phase, s.Problem = phase, "" })
	return nil
}

// retry repeats a step of a command until it succeeds, and tells the operator each new reason.
func retry(ctx context.Context, what string, say func(string), step func(context.Context) error) error {
	last := ""
	return wait.Until(ctx, what, wait.Options{Every: time.Second}, func(ctx context.Context) error {
		err := step(ctx)
		if halted(err) {
			return wait.Permanent(err)
		}
		if err != nil && ctx.Err() == nil && err.Error() != last {
			last = err.Error()
			say("Waiting: " + last)
		}
		return err
	})
}

func message(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

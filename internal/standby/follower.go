// Package standby keeps a second cluster as a copy of a primary, and promotes it. It copies each shard once, and then the
// points that the write-ahead log of one replica names. It never replays that log, because a write that fails applies
// another part on each replica. When it changes to another replica, it compares all points with that one. It only reads
// the primary, and all its durable state is in the metadata of the standby.
// docs/reference/standby.md has the guarantees and the formats.
//
// The decisions are pure functions, in the files whose names end in _rules, and in definition.go and shardkeys.go. The other
// files observe the clusters and send the requests.
package standby

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// Options configure a Follower.
type Options struct {
	// The clients of Primary also reach the sidecars, as those of ThroughProxy do.
	Primary, Standby clusterclient.Cluster
	// Peers is the least number of peers that the standby has. It bounds replication factors.
	Peers int
	// Interval is the time from the start of one cycle to the next. Patience is how long a whole copy waits for a replica.
	Interval, Patience time.Duration
	// WriteTimeout is how long a write can be on its way to a replica of the primary.
	WriteTimeout time.Duration
	// WholeEvery is the least time between two whole copies of a shard, and AuditEvery that between two audits.
	WholeEvery, AuditEvery time.Duration
	// RPO is only reported.
	RPO time.Duration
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

// Follower copies a primary. Its methods may be called at the same time: a command interrupts the cycles.
type Follower struct {
	Options
	board *board
	// commands has an element while a command waits or runs.
	commands  chan struct{}
	interrupt atomic.Pointer[context.CancelCauseFunc]

	primaryWatcher, standbyWatcher watcher
	logs                           logEnds
	budget                         budget
	// These bound the work at one time: for the memory of the follower, and for the load on both clusters.
	reading, describing, wholeCopies, comparing, placing *semaphore.Weighted

	// acting guards the fields below, and all changes to the standby. Its holder waits for work before it lets go.
	acting sync.Mutex
	work   sync.WaitGroup
	copies map[string]*collection
	pair   pair
}

// atOnce is how many shards follow their logs at one time.
const atOnce = 8

// New returns a follower that has sent no request yet.
func New(o Options) *Follower {
	return &Follower{
		Options:     o,
		board:       newBoard(o),
		commands:    make(chan struct{}, 1),
		reading:     semaphore.NewWeighted(atOnce),
		describing:  semaphore.NewWeighted(atOnce),
		wholeCopies: semaphore.NewWeighted(1),
		comparing:   semaphore.NewWeighted(1),
		placing:     semaphore.NewWeighted(1),
		copies:      map[string]*collection{},
	}
}

// retryAfter is the longest wait after a cycle that could not begin, and after a whole copy that has failed.
const retryAfter = 10 * time.Second

// Run runs cycles until the context ends. A cycle leaves out the shards on which an earlier one still works.
func (f *Follower) Run(ctx context.Context) error {
	for {
		_ = f.unlessCommanded(ctx, f.repeatCycles) // only an interruption ends them
		if wait.Sleep(ctx, min(f.Interval, time.Second)) != nil {
			return ctx.Err()
		}
	}
}

func (f *Follower) repeatCycles(ctx context.Context) error {
	for last := "starting"; ; {
		began := time.Now()
		err := (&cycle{Follower: f}).run(ctx, time.After(f.Interval))
		if ctx.Err() == nil && message(err) != last {
			f.logCycle(ctx, err)
		}
		last = message(err)
		interval := f.Interval
		if f.Status().Problem != "" {
			interval = min(interval, retryAfter)
		}
		if err := wait.Sleep(ctx, interval-time.Since(began)); err != nil || ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

func (f *Follower) logCycle(ctx context.Context, err error) {
	if err != nil {
		f.Log.WarnContext(ctx, err.Error(), logfield.In(err.Error()), logfield.Error(err))
		return
	}
	f.Log.InfoContext(ctx, "all collections are being copied")
}

var errInterrupted = errors.New("a command has interrupted the cycle")

// Cycle copies everything once.
func (f *Follower) Cycle(ctx context.Context) error {
	return f.unlessCommanded(ctx, func(ctx context.Context) error { return (&cycle{Follower: f}).run(ctx, nil) })
}

func (f *Follower) unlessCommanded(ctx context.Context, do func(context.Context) error) error {
	return f.act(ctx, func(ctx context.Context) error {
		if len(f.commands) > 0 {
			return errInterrupted
		}
		return do(ctx)
	})
}

// act gives a function the standby for itself, until a command interrupts it.
func (f *Follower) act(ctx context.Context, do func(context.Context) error) error {
	f.acting.Lock()
	defer f.acting.Unlock()
	defer f.work.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f.interrupt.Store(&cancel)
	return do(ctx)
}

// command is act, and ends the cycles or an earlier command, whose operator may have left.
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
	return f.act(ctx, do)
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

// holding calls a function while it has a unit of a semaphore.
func holding(ctx context.Context, limit *semaphore.Weighted, do func() error) error {
	if err := limit.Acquire(ctx, 1); err != nil {
		return err
	}
	defer limit.Release(1)
	return do()
}

func message(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

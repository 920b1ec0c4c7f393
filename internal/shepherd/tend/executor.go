package tend

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// subject identifies what is retried, and what is logged once.
type subject struct {
	kind subjectKind
	name string
}

type subjectKind int

const (
	aboutLoop   subjectKind = iota
	aboutShard              // the moves of a shard
	aboutAbort              // the stuck transfers of a shard
	aboutPeer               // the removal or the resync of a peer
	aboutTask               // a task, by its text
	aboutGrowth             // likewise
	aboutCrash              // likewise
	aboutState              // a part of the state ConfigMap
	aboutServer             // the server of a pod
	aboutNotes              // the notes with one reason
)

// subjectOf returns what a failed move delays: its shard, or the removal of its peer.
func subjectOf(m plan.Move) subject {
	if m.Kind == plan.RemovePeer {
		return subject{aboutPeer, m.From.String()}
	}
	return subject{aboutShard, m.Shard.String()}
}

// executor makes all of tend's changes, in Qdrant and in Kubernetes. It checks right before each that it is still allowed,
// delays its repetition, and logs its failure once.
type executor struct {
	options *Options
	// observed is the StatefulSet on which the current decision is based.
	observed *kube.StatefulSet
	actor    *act.Actor
	reporter *reporter
	// resyncs has longer waits than retries.
	retries, resyncs *backoff[subject]
}

// errHalt means that a change is no longer allowed since it was decided.
var errHalt = errors.New("no change now")

// allowed returns an error if a change is no longer allowed; it is called right before each change. It reads the
// StatefulSet again, so that a process without a connection to Kubernetes, which may have lost its Lease, changes
// nothing, and so that a scale or a pause takes effect at the last moment.
func (e *executor) allowed(ctx context.Context) error {
	e.options.beat()
	if err := e.leading(); err != nil {
		return err
	}
	now, err := e.options.Kubernetes.StatefulSet(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errHalt, err)
	}
	was := *e.observed
	now.Updating = was.Updating
	if now != was {
		return fmt.Errorf("%w: the StatefulSet has changed", errHalt)
	}
	return nil
}

func (e *executor) leading() error {
	if e.options.Leading != nil && !e.options.Leading() {
		return fmt.Errorf("%w: another process leads", errHalt)
	}
	return nil
}

// attempt makes a change unless its subject is in backoff, and reports whether it succeeded. A success starts the backoff
// too, because observations show the result only a moment later.
func (e *executor) attempt(ctx context.Context, b *backoff[subject], s subject, what string, change func() error) bool {
	if ctx.Err() != nil || b.waits(s, time.Now()) {
		return false
	}
	b.failed(s, time.Now())
	err := change()
	if err != nil && ctx.Err() == nil {
		e.reporter.say(ctx, s, slog.LevelWarn, what+": "+err.Error(), logfield.In(what), logfield.Error(err))
	}
	return err == nil
}

// do executes those of the tasks that are due, and forgets the retries of earlier tasks of the same kind.
func (e *executor) do(ctx context.Context, p topology.ClusterState, kind subjectKind, tasks, due []decide.Task) {
	current := map[string]bool{}
	for _, task := range tasks {
		current[task.String()] = true
	}
	e.forgetExcept(current, kind)
	for _, task := range due {
		change := func() error {
			if err := e.allowed(ctx); err != nil {
				return err
			}
			return task.Do(writer{ctx, e, e.options.Kubernetes, p})
		}
		if e.attempt(ctx, e.retries, subject{kind, task.String()}, task.String(), change) {
			e.reporter.record(ctx, slog.LevelInfo, task.Reason(), task.String())
		}
	}
}

// growAtOnce bounds the calls of one reconciliation.
const growAtOnce = 10

func (e *executor) grow(ctx context.Context, p topology.ClusterState, tasks []decide.Task) {
	due := slices.DeleteFunc(slices.Clone(tasks), func(t decide.Task) bool { return e.retries.waits(subject{aboutGrowth, t.String()}, time.Now()) })
	e.do(ctx, p, aboutGrowth, tasks, due[:min(len(due), growAtOnce)])
}

// begin starts a move. The audit logs of the peers have the id of the request that it returns.
func (e *executor) begin(ctx context.Context, p topology.ClusterState, m plan.Move) (request string, err error) {
	request = fmt.Sprintf("shepherd-tend-%s-%s", m.Kind, strings.ToLower(rand.Text()[:10]))
	return request, e.actor.Begin(clusterapi.WithRequestID(ctx, request), p, m)
}

func (e *executor) abort(ctx context.Context, p topology.ClusterState, t transferKey) bool {
	return e.attempt(ctx, e.retries, subject{aboutAbort, t.name().String()}, "a transfer is stuck", func() error {
		return e.actor.Abort(ctx, p, t.name(), t.from, t.to)
	})
}

func (e *executor) resync(ctx context.Context, m topology.Member) bool {
	return e.attempt(ctx, e.resyncs, subject{aboutPeer, m.ID.String()}, "a peer lags", func() error { return e.actor.RecoverState(ctx, m) })
}

// updateState needs only the Lease: the guard must be closed also while the StatefulSet cannot be read.
func (e *executor) updateState(ctx context.Context, change func(data map[string]string)) error {
	if err := e.leading(); err != nil {
		return err
	}
	return e.options.Store.UpdateState(ctx, change)
}

// store is updateState for a change that a later reconciliation repeats if it fails. It reports whether it succeeded.
func (e *executor) store(ctx context.Context, what string, change func(data map[string]string)) bool {
	s := subject{aboutState, what}
	if !e.attempt(ctx, e.retries, s, "writing "+what, func() error { return e.updateState(ctx, change) }) {
		return false
	}
	e.retries.worked(s)
	e.reporter.over(ctx, s, what+" is written again")
	return true
}

// forgetExcept forgets the failures of the subjects of some kinds whose names are not current.
func (e *executor) forgetExcept(current map[string]bool, kinds ...subjectKind) {
	gone := func(s subject) bool { return slices.Contains(kinds, s.kind) && !current[s.name] }
	e.retries.forget(gone)
	e.resyncs.forget(gone)
	maps.DeleteFunc(e.reporter.said, func(s subject, _ string) bool { return gone(s) })
}

// writer is the executor for the duration of one task.
type writer struct {
	ctx        context.Context
	executor   *executor
	kubernetes Kubernetes
	cluster    topology.ClusterState
}

func (w writer) GrowClaim(v kube.Volume, size int64) error { return w.kubernetes.Grow(w.ctx, v, size) }
func (w writer) DeleteClaim(v kube.Volume) error           { return w.kubernetes.DeleteClaim(w.ctx, v) }
func (w writer) Scale(from, to int) error                  { return w.kubernetes.Scale(w.ctx, from, to) }

func (w writer) AnnotateClaim(ordinal int, annotations map[string]*string) error {
	return w.kubernetes.AnnotateClaim(w.ctx, ordinal, annotations)
}

func (w writer) DeletePod(pod kube.Pod, force bool) error {
	if force {
		return w.kubernetes.ForceDeletePod(w.ctx, pod.Name, pod.UID)
	}
	return w.kubernetes.DeletePod(w.ctx, pod.Name, pod.UID)
}

func (w writer) SetQuotas(quotas clusterapi.Quotas) error {
	return w.executor.actor.SetQuotas(w.ctx, w.cluster, quotas)
}

func (w writer) UpdateState(change func(data map[string]string)) error {
	return w.executor.updateState(w.ctx, change)
}

func (w writer) RequireState(request string, has func(data map[string]string) bool) error {
	data, err := w.executor.options.Store.State(w.ctx)
	if err == nil && !has(data) {
		return fmt.Errorf("%w: the request to %s has changed", errHalt, request)
	}
	return err
}

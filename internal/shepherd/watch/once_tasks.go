package watch

import (
	"context"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// onceTasks tracks tasks that are done once for each process of the server.
type onceTasks struct {
	process time.Time
	// marked is true if the claim has the peer's id or cannot have it, returned if this pod no longer holds the stop
	// permit.
	marked   bool
	returned bool
	tried    time.Time
	problem  string
}

// doOnceTasks marks the pod's claim with the running peer, and gives the stop permit back when the pod is ready
// again.
func (w *watcher) doOnceTasks(ctx context.Context) {
	seen, progress := w.seen()
	d, ready := &w.tasks, seen.readiness.Ready
	if !d.process.Equal(progress.Process) {
		*d = onceTasks{process: progress.Process, problem: d.problem}
	}
	pace := w.pace(ready && d.returned)
	if !seen.self.Answers || seen.self.Single || d.marked && (d.returned || !ready) || time.Since(d.tried) < pace {
		return
	}
	d.tried = time.Now()
	a, err := w.lookAtKubernetes(ctx)
	if err != nil {
		return
	}
	if !w.mark(ctx, a.claim, seen, ready) || !ready {
		return
	}
	d.returned = d.returned || w.returnPermit(ctx, a)
}

// mark annotates the claim and reports whether that succeeded.
func (w *watcher) mark(ctx context.Context, claim kube.Claim, seen snapshot, ready bool) bool {
	annotations, problem := Marks(claim, seen.self.Peer, seen.picture, ready)
	if problem != "" && problem != w.tasks.problem {
		w.options.Log.Error(problem, logfield.Peer(seen.self.Peer))
	}
	w.tasks.problem = problem
	if len(annotations) > 0 {
		ctx, cancel := context.WithTimeout(ctx, apiTimeout)
		defer cancel()
		err := w.options.Kubernetes.AnnotateClaim(ctx, w.ordinal, annotations)
		w.complain("kubernetes", err)
		if err != nil {
			return false
		}
	}
	_, written := annotations[protocol.AnnotationPeer]
	// Stale annotations can be removed only once the pod is ready.
	w.tasks.marked = ready && (written || claim.Peer != protocol.Founding)
	return true
}

// returnPermit gives the stop permit back once Kubernetes also reports the pod ready: earlier, the next pod would
// stop while this one receives no traffic. It keeps the permit if the pod stops or is about to.
func (w *watcher) returnPermit(ctx context.Context, a asked) bool {
	select {
	case w.holding <- struct{}{}:
		defer func() { <-w.holding }()
	default:
		return false
	}
	switch {
	case a.ends():
		return true
	case w.stop != nil || !a.pod.Ready:
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	err := w.options.Permit.Release(ctx, w.options.Pod)
	w.complain("kubernetes", err)
	return err == nil
}

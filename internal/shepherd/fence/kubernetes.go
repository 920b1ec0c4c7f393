package fence

import (
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// Kubernetes is the part of the API server that the fence uses.
type Kubernetes interface {
	Pod(ctx context.Context, name string) (kube.Pod, error)
	Claim(ctx context.Context, ordinal int) (claim kube.Claim, found bool, err error)
	AnnotateClaim(ctx context.Context, ordinal int, annotations map[string]*string) error
}

// evidence is what the API server has said about a pod.
type evidence struct {
	at    time.Time
	gone  bool
	ip    string
	claim kube.Claim
	// renewed is when its report of an isolation was last seen to change, by the own clock.
	renewed time.Time
}

// goneFor lets the last survivor outlast a restart of the API server. After that, a pod that was gone may be back.
const goneFor = time.Minute

// renewedFor outlasts the time between two reports of a sidecar that reaches the API server.
const renewedFor = 3 * round

// standing returns that of a peer that is not reached.
func (e evidence) standing(now time.Time) Standing {
	switch report := e.claim.Isolation; {
	case e.gone && now.Sub(e.at) < goneFor, report.IsLoading(now):
		return Gone
	case !report.Current(now):
		return Unknown
	case report.HasFenced() && report.Alone:
		return Alone
	case report.HasFenced():
		return Fenced
	default:
		return Isolated
	}
}

// exempt reports whether an operator wants the server on the claim to run. A survivor may still list the lost peers.
func (e evidence) exempt(now time.Time) bool {
	return now.Before(e.claim.UnfencedUntil) || e.claim.Survivor.Peer != 0 && e.claim.Survivor.Peer == e.claim.Peer
}

// exchange reports the pod's isolation, and reads the evidence that a verdict needs. It runs beside the probes, so that a
// silent API server delays no fence. In a healthy cluster, it makes no request.
func (f *Fence) exchange(ctx context.Context) {
	f.mu.Lock()
	report, needed := f.state.Isolation, f.needsEvidenceOn()
	f.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, protocol.IsolationLife/2)
	defer cancel()
	var asking errgroup.Group
	for _, ordinal := range needed {
		asking.Go(func() error { return f.read(ctx, ordinal) })
	}
	// A single round without an answer is not worth a write.
	if report.Renewed.Equal(report.Since) {
		report.Since, report.Renewed = time.Time{}, time.Time{}
	}
	if report != f.reported {
		asking.Go(func() error {
			err := f.options.Kubernetes.AnnotateClaim(ctx, f.options.Ordinal, map[string]*string{protocol.AnnotationIsolation: new(report.String())})
			if err == nil {
				f.reported = report
			}
			return err
		})
	}
	if err := asking.Wait(); err != nil {
		f.options.Log.Debug("the fence has no answer of the API server", "error", err.Error())
	}
}

func (f *Fence) needsEvidenceOn() []int {
	ordinals := slices.Collect(maps.Keys(f.inquired))
	if !f.state.Since.IsZero() {
		ordinals = slices.Concat(ordinals, f.unreached, []int{f.options.Ordinal})
	}
	slices.Sort(ordinals)
	return slices.Compact(ordinals)
}

func (f *Fence) read(ctx context.Context, ordinal int) error {
	e := evidence{at: time.Now()}
	pod, err := f.options.Kubernetes.Pod(ctx, f.options.Names.Pod(ordinal))
	if err != nil && !kube.IsNotFound(err) {
		return err
	}
	e.gone, e.ip = err != nil || pod.ServerAway(), pod.IP
	e.claim, _, err = f.options.Kubernetes.Claim(ctx, ordinal)
	f.mu.Lock()
	defer f.mu.Unlock()
	before := f.evidence[ordinal]
	e.renewed = before.renewed
	if !e.claim.Isolation.Renewed.Equal(before.claim.Isolation.Renewed) {
		e.renewed = e.at
	}
	f.evidence[ordinal] = e
	return err
}

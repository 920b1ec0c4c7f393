// Package tend is the only loop that changes a cluster: it drains peers that leave, creates missing replicas, spreads
// shards over new peers and removes peers that are gone. It keeps no state between runs: it reads the state from
// Qdrant and Kubernetes at each observation, so it can be killed at any time. Package decide makes the
// decisions; Run carries them out.
package tend

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Kubernetes is the part of the API server that tend uses.
type Kubernetes interface {
	StatefulSet(ctx context.Context) (kube.StatefulSet, error)
	Pods(ctx context.Context) ([]kube.Pod, error)
	Claims(ctx context.Context, upTo int) ([]kube.Claim, error)
	// DesiredReplicas returns the smaller number of pods that the autoscaler wants and that the guard has refused; 0 if there is
	// none.
	DesiredReplicas(ctx context.Context) (int, error)
	// AnnotateClaim sets annotations; a nil value removes one.
	AnnotateClaim(ctx context.Context, ordinal int, annotations map[string]*string) error
	// DeletePod deletes the pod only if it still has the uid.
	DeletePod(ctx context.Context, name, uid string) error
	ForceDeletePod(ctx context.Context, name, uid string) error
	// Volumes returns the volumes of all claims. LocalNode returns the node of one that is local; zero for others, and if
	// that is not asked for.
	Volumes(ctx context.Context) ([]kube.Volume, error)
	LocalNode(ctx context.Context, v kube.Volume) (kube.Node, error)
	// Grow raises the request of a claim to a size in bytes.
	Grow(ctx context.Context, v kube.Volume, size int64) error
	// DeleteClaim deletes the claim only if it still has the UID.
	DeleteClaim(ctx context.Context, v kube.Volume) error
	// Scale changes the number of pods of the StatefulSet, if it still is from.
	Scale(ctx context.Context, from, to int) error
}

// Store is the ConfigMap that tend shares with the guard and with operators.
type Store interface {
	State(ctx context.Context) (map[string]string, error)
	// UpdateState changes the current data, so that concurrent changes by others are kept.
	UpdateState(ctx context.Context, change func(data map[string]string)) error
}

// Recorder writes Events about the StatefulSet.
type Recorder interface {
	Event(ctx context.Context, warning bool, reason, message string) error
}

// Peer is a client of the server in a pod; *clusterapi.Client implements it.
type Peer interface {
	topology.Reader
	act.Cluster
	compare.Reader
}

// Options configure Run. Zero durations and counts mean the defaults in parentheses.
type Options struct {
	Kubernetes Kubernetes
	Store      Store
	Events     Recorder
	Permit     act.Permit
	Peer       func(pod string) Peer
	// Pod returns the name of the pod of an ordinal.
	Pod func(ordinal int) string
	// Ordinals is the number of ordinals whose claims are read, from 0 (16).
	Ordinals int
	Settings decide.Settings
	// Method is the method of shard transfers; if it is empty, act.Actor.MethodOf chooses.
	Method  string
	Compare consistency.Settings
	// DryRun logs plans and changes nothing in Qdrant or Kubernetes, except the ConfigMap of the guard: the guard
	// depends on it, so it must stay current.
	DryRun bool
	// Leading reports whether this process still holds the leader's Lease; it is called before each change. It is nil
	// without a Lease.
	Leading func() bool
	// Copying reports whether a backup, a restore or a volume snapshot runs, during which shards are not balanced. It may be nil.
	Copying func() bool
	// Restoring reports whether a restore runs, during which no temporary replica is created. It may be nil.
	Restoring func() bool
	// Interval is the time between two observations (3 s); Fast is the time while a move of this process is in
	// progress (0.2 s).
	Interval, Fast time.Duration
	// Timeout bounds one observation (5 s).
	Timeout time.Duration
	// Confirm is the number of consecutive observations that must confirm a change before it is made (3).
	Confirm int
	// Stuck is how long one peer of a transfer may be away, without progress, before the transfer is aborted (2 min).
	Stuck time.Duration
	// Backoff is the first wait after an error or a failed move (1 s); it doubles up to MaxBackoff (1 min).
	Backoff, MaxBackoff time.Duration
	Registerer          prometheus.Registerer
	// Heartbeat is kept up to date while Run runs; it may be nil.
	Heartbeat *Heartbeat
	Log       *slog.Logger
}

// Defaults of Options.
const (
	DefaultOrdinals   = 16
	DefaultInterval   = 3 * time.Second
	DefaultFast       = 200 * time.Millisecond
	DefaultTimeout    = 5 * time.Second
	DefaultConfirm    = 3
	DefaultStuck      = 2 * time.Minute
	DefaultBackoff    = time.Second
	DefaultMaxBackoff = time.Minute
)

func (o Options) withDefaults() Options {
	o.Ordinals = cmp.Or(o.Ordinals, DefaultOrdinals)
	o.Interval = cmp.Or(o.Interval, DefaultInterval)
	o.Fast = cmp.Or(o.Fast, DefaultFast)
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	o.Confirm = cmp.Or(o.Confirm, DefaultConfirm)
	o.Stuck = cmp.Or(o.Stuck, DefaultStuck)
	o.Backoff = cmp.Or(o.Backoff, DefaultBackoff)
	o.MaxBackoff = cmp.Or(o.MaxBackoff, DefaultMaxBackoff)
	o.Settings.Limit = cmp.Or(o.Settings.Limit, 1)
	if o.Registerer == nil {
		o.Registerer = prometheus.NewRegistry()
	}
	if o.Heartbeat == nil {
		o.Heartbeat = &Heartbeat{}
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return o
}

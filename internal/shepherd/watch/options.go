// Package watch is the sidecar of a server: it decides when its pod is ready, when it may stop, and how it starts with
// a damaged replica. It never moves a shard. The decisions are pure functions of a picture of the cluster; the rest of
// the package observes the cluster, keeps state and answers requests.
package watch

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// Kubernetes is the part of the API server that the sidecar uses.
type Kubernetes interface {
	StatefulSet(ctx context.Context) (kube.StatefulSet, error)
	Pod(ctx context.Context, name string) (kube.Pod, error)
	// Claim returns the data claim of an ordinal; found is false if there is none. If an annotation is invalid,
	// kube.IsUnreadable reports true for the error.
	Claim(ctx context.Context, ordinal int) (claim kube.Claim, found bool, err error)
	// AnnotateClaim sets annotations of the claim of an ordinal; a nil value removes one.
	AnnotateClaim(ctx context.Context, ordinal int, annotations map[string]*string) error
	// State returns the data of tend's ConfigMap.
	State(ctx context.Context) (map[string]string, error)
}

// Permit is the stop permit: a Lease that one pod at a time holds while it restarts.
type Permit interface {
	// Holder returns who holds the permit, or "" if nobody does or it has expired.
	Holder(ctx context.Context) (string, error)
	// Take takes a permit that is free, has expired, or is already held by who. It returns whether who holds it now,
	// and the holder.
	Take(ctx context.Context, who string, forHowLong time.Duration) (taken bool, holder string, err error)
	// Release gives the permit back if it is held by who.
	Release(ctx context.Context, who string) error
}

// Options configure Run. Zero durations mean the defaults below; MinHold has no default.
type Options struct {
	Names kube.Names
	// Pod is the name of the sidecar's own pod, PodUID its UID.
	Pod    string
	PodUID string
	// ServerVersion is that of the pod's image; it is empty if unknown.
	ServerVersion string
	// Client returns a client for the REST API of a pod, including the sidecar's own.
	Client func(pod string) *clusterapi.Client
	// ReadTwoReplicas is that of lone.Options.
	ReadTwoReplicas func(ctx context.Context, collection string, shardKeys []json.RawMessage) error
	Kubernetes      Kubernetes
	Permit          Permit
	// TransferLeadership asks the own server to hand over before a stop; with nil, the other peers elect a leader after it.
	TransferLeadership func(ctx context.Context, leader, successor clusterapi.PeerID) error
	// Shared is the directory that start, the server and watch share.
	Shared string
	// ServerFiles is the directory into which the server and its start script write.
	ServerFiles string
	// Storage is the directory of the data volume, on which stops are recorded.
	Storage string
	// Space returns how many bytes are free on a volume, and how many it has. nil means start.Space.
	Space        func(directory string) (free, size uint64, err error)
	Certificates Certificates
	// FenceAfter, FenceAloneFor, Domain and Dial are those of fence.Options. A FenceAfter of 0 turns both fences off.
	FenceAfter    time.Duration
	FenceAloneFor time.Duration
	Domain        string
	Dial          fence.Dialer
	// NodeFailure diverts the names of lost peers, and gets the own replicas marked Dead after a power loss, which it tells by the
	// boot id in the file BootID.
	NodeFailure bool
	BootID      string
	// Listen is the address for probes and hooks, MetricsListen the address for metrics.
	Listen        string
	MetricsListen string
	// MaxWait bounds the wait of a pod that restarts for the other peers; then it only waits for the permit. Grace, the
	// pod's grace period, bounds all: a hold ends at the latest StopTime before the grace period ends.
	MaxWait time.Duration
	Grace   time.Duration
	// MinHold is how long a pod keeps answering after it was deleted, because proxies and clients notice that later
	// (preStopSeconds).
	MinHold time.Duration
	// CopyWait bounds the wait for temporary replicas; with 0, none are asked for.
	CopyWait time.Duration
	// PermitFor is how long a permit lasts if it is not given back.
	PermitFor time.Duration
	// APIWait is how long a hold waits for an API server that does not answer, before it decides from the state of
	// the cluster alone. Then the pods stop one after another without a permit, each APIWait after the ordinal below
	// it.
	APIWait time.Duration
	// Interval is the time between two looks at the own server. All servers are asked every PeersInterval while
	// something waits for the result, and every IdleInterval otherwise.
	Interval      time.Duration
	PeersInterval time.Duration
	IdleInterval  time.Duration
	AskTimeout    time.Duration
	Log           *slog.Logger
	// Audit searches the audit log; it may be nil. Collectors are exported beside the sidecar's own metrics.
	Audit      http.Handler
	Collectors []prometheus.Collector
	// WAL is served on WALListen unless that is empty, with TLS if there are Certificates.
	WAL       http.Handler
	WALListen string
	// Changes is served on ChangesListen in the same way.
	Changes       http.Handler
	ChangesListen string
}

// Defaults of Options.
const (
	DefaultListen        = ":" + ports.Hooks
	DefaultMetricsListen = ":" + ports.Metrics
	DefaultMaxWait       = 30 * time.Minute
	DefaultGrace         = time.Hour
	DefaultPermitFor     = 10 * time.Minute
	DefaultAPIWait       = time.Minute
	DefaultInterval      = time.Second
	DefaultPeersInterval = 2 * time.Second
	DefaultIdleInterval  = 10 * time.Second
	DefaultAskTimeout    = 3 * time.Second
)

// roundTime bounds one round of the loop: all its requests have timeouts that add up to less.
const roundTime = 2 * time.Minute

// StopTime is the part of the grace period that a hold leaves for the server's shutdown.
const StopTime = time.Minute

func (o Options) limits() Limits {
	return Limits{MinHold: o.MinHold, MaxWait: o.MaxWait, Grace: o.Grace, APIWait: o.APIWait, PermitFor: o.PermitFor, CopyWait: o.CopyWait}
}

// renewEvery returns how often the permit is renewed while this pod holds it.
func (o Options) renewEvery() time.Duration { return o.PermitFor / 4 }

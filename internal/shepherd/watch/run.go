package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lone"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lostpeers"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// watcher is a running sidecar.
type watcher struct {
	options   Options
	ordinal   int
	metrics   *metrics
	observer  *topology.Observer
	fence     *fence.Fence
	lone      *lone.Watch
	record    *lone.Record
	lostPeers *lostpeers.Watch

	// holding is a lock for the next field: the stop of the server, or nil.
	holding chan struct{}
	stop    *stop
	hooks   atomic.Int32 // requests of the kubelet's hook that wait
	// Only the loop uses space, tasks and unready, the time at which the pod stopped being ready.
	// reported is when the loop last asked all peers for their shards, readySince when the process of the server first
	// said that it is ready.
	tasks onceTasks
	space space
	// certificates is the loop's too.
	certificates reported
	kept         time.Time // when keepPermit last looked
	unready      time.Time
	reported     time.Time
	readySince   time.Time

	held       atomic.Bool // a stop is held now
	mu         sync.Mutex
	rounded    time.Time // when the loop last completed a round
	snap       snapshot
	progress   Progress
	replicas   int // of the StatefulSet, when last seen
	complaints map[string]string
}

// snapshot is the result of the last look.
type snapshot struct {
	self      Self
	picture   topology.ClusterState
	readiness Readiness
}

// Run watches the server and answers probes, hooks and Prometheus until the context ends.
func Run(ctx context.Context, options Options) error {
	w, err := newWatcher(options)
	if err != nil {
		return err
	}
	if w.options.NodeFailure {
		w.checkBoot(ctx)
	}
	servers, err := w.serve(ctx)
	if err != nil {
		return err
	}
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	background.Go(func() { w.record.Run(ctx) })
	if w.options.FenceAfter > 0 {
		background.Go(func() { w.fence.Run(ctx) })
		background.Go(func() { w.lone.Run(ctx) })
	}
	if w.options.NodeFailure {
		background.Go(func() { w.followNodeFailures(ctx) })
	}
	background.Go(func() { w.followPreserved(ctx) })
	background.Go(func() { w.followPendingEntries(ctx) })
	ticker := time.NewTicker(w.options.Interval)
	defer ticker.Stop()
	for {
		w.round(ctx)
		select {
		case <-ctx.Done():
			w.outlive()
			return servers.shutdown(ctx)
		case err := <-servers.failed:
			return errors.Join(err, servers.shutdown(ctx))
		case <-ticker.C:
		}
	}
}

// outliving is how long the sidecar of a pod that stops outlives its server. Kubernetes keeps the pod's address until
// then, and it refuses connections: the other peers notice at once that the server is gone. To an address that nobody
// has any more, a peer tries to connect for cluster.connectionTimeoutMs, and the writes that it forwards wait meanwhile.
const outliving = 2 * time.Second

// outlive waits if the sidecar ends because its pod stops. Kubernetes then ends it after the server.
func (w *watcher) outlive() {
	w.holding <- struct{}{}
	stops := w.stop != nil && w.stop.told.ends()
	<-w.holding
	if stops {
		time.Sleep(outliving)
	}
}

// round is what the loop does in each interval.
func (w *watcher) round(ctx context.Context) {
	w.look(ctx)
	w.doOnceTasks(ctx)
	w.tellSpace(ctx)
	w.tellCertificates(ctx)
	w.followStop(ctx)
	w.mu.Lock()
	w.rounded = time.Now()
	w.mu.Unlock()
}

// hangs returns why the sidecar must be restarted, or "". While it holds a stop it must not be: the hold would end, and
// the hold observes by itself.
func (w *watcher) hangs() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if since := time.Since(w.rounded); since > roundTime && !w.held.Load() {
		return fmt.Sprintf("the loop has not completed a round for %s", since.Round(time.Second))
	}
	return ""
}

func newWatcher(options Options) (*watcher, error) {
	o := options.withDefaults()
	w := &watcher{
		options: o, ordinal: o.Names.Ordinal(o.Pod), metrics: newMetrics(), observer: &topology.Observer{Timeout: o.AskTimeout},
		holding: make(chan struct{}, 1), unready: time.Now(), rounded: time.Now(), complaints: map[string]string{},
		snap: snapshot{readiness: Readiness{Why: "the server has not been observed yet"}},
	}
	if w.ordinal < 0 {
		return nil, fmt.Errorf("reading the ordinal of pod %s: the pod does not belong to StatefulSet %s", o.Pod, o.Names.StatefulSet)
	}
	ips, err := ownIPs()
	if err != nil {
		return nil, err
	}
	w.lostPeers = lostpeers.New(lostpeers.Options{
		Names: o.Names, Ordinal: w.ordinal, Domain: o.Domain, IPs: ips, Dial: o.Dial, Lookup: net.DefaultResolver.LookupHost, Shared: o.Shared, Log: o.Log,
	})
	w.fence = fence.New(fence.Options{
		After: o.FenceAfter, AloneFor: o.FenceAloneFor, Names: o.Names, Ordinal: w.ordinal, Domain: o.Domain, Dial: o.Dial,
		Kubernetes: o.Kubernetes, Reception: w.lostPeers.Reception, Lost: w.lostPeers.StillLost, Shared: o.Shared, ServerFiles: o.ServerFiles, Log: o.Log,
		ServerState: func(ctx context.Context) (clusterapi.State, error) { return o.Client(o.Pod).State(ctx) },
	})
	w.record = lone.OpenRecord(o.Storage, o.Kubernetes, w.ordinal, o.Log)
	server := func() lone.Server { return o.Client(o.Pod) }
	w.lone = lone.New(lone.Options{
		Names: o.Names, Server: server, ReadTwoReplicas: o.ReadTwoReplicas, Fence: w.fence, Record: w.record, Survives: w.forgetUncleanStarts,
		Shared: o.Shared, ServerLog: filepath.Join(o.ServerFiles, lone.LogFile), Log: o.Log,
	})
	if o.Certificates.Chain != "" {
		if _, err := o.Certificates.trusted(o.Shared); err != nil {
			return nil, err
		}
	}
	progress, err := readProgress(o.Shared)
	if err != nil {
		// Start without progress; at worst the pod is not ready for a while.
		o.Log.Warn(err.Error(), logfield.Error(err))
	}
	w.progress = progress
	w.forgetStop() // that of an earlier sidecar: the server asks again
	return w, nil
}

func (o Options) withDefaults() Options {
	if o.Space == nil {
		o.Space = start.Space
	}
	o.BootID = cmp.Or(o.BootID, DefaultBootID)
	o.Listen = cmp.Or(o.Listen, DefaultListen)
	o.MetricsListen = cmp.Or(o.MetricsListen, DefaultMetricsListen)
	o.MaxWait = cmp.Or(o.MaxWait, DefaultMaxWait)
	o.Grace = cmp.Or(o.Grace, DefaultGrace)
	o.PermitFor = cmp.Or(o.PermitFor, DefaultPermitFor)
	o.APIWait = cmp.Or(o.APIWait, DefaultAPIWait)
	o.Interval = cmp.Or(o.Interval, DefaultInterval)
	o.PeersInterval = cmp.Or(o.PeersInterval, DefaultPeersInterval)
	o.IdleInterval = cmp.Or(o.IdleInterval, DefaultIdleInterval)
	o.AskTimeout = cmp.Or(o.AskTimeout, DefaultAskTimeout)
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return o
}

// seen returns the last snapshot and the progress.
func (w *watcher) seen() (snapshot, Progress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.snap, w.progress
}

// tellReadiness logs a change of readiness and updates the metrics.
func (w *watcher) tellReadiness(before, now Readiness) {
	if before.Ready && !now.Ready {
		w.unready = time.Now()
	}
	w.metrics.setReady(now.Ready, time.Since(w.unready))
	switch {
	case before == now || before.Ready && now.Ready:
	case now.Ready:
		w.options.Log.Info("ready: "+now.Why, "after", time.Since(w.unready).Round(time.Millisecond).String())
	default:
		w.options.Log.Info("not ready: " + now.Why)
	}
}

// complain counts a failed look, and logs the error when it changes. A nil error means that the target answers.
func (w *watcher) complain(target string, err error) {
	if err != nil && errors.Is(err, context.Canceled) {
		return // the sidecar or a hold has ended, not the target
	}
	text := ""
	if err != nil {
		text = err.Error()
		w.metrics.errors.WithLabelValues(target).Inc()
	}
	w.mu.Lock()
	before := w.complaints[target]
	w.complaints[target] = text
	w.mu.Unlock()
	switch text {
	case before:
	case "":
		w.options.Log.Info("observations succeed again", "target", target)
	default:
		w.options.Log.Warn("an observation failed", "target", target, "error", text)
	}
}

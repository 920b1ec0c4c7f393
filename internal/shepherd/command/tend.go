package command

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/deadproxy"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/featurecheck"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/indexing"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/periodic"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tend"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/trust"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
)

type tendOptions struct {
	observeFlags
	caFlags
	backupFlags
	applicationFlags
	roleFlags
	pod, metricsListen, snapshotObject string
	evictableProxies                   string
	checkIndexingEvery                 time.Duration

	loop      tend.Options
	publisher trust.Publisher
	backups   job.BackupMonitor
	snapshots volumesnapshot.Monitor
}

func (o *tendOptions) addFlags(f *flags) {
	f.include(&o.observeFlags, &o.caFlags, &o.backupFlags, &o.applicationFlags, &o.roleFlags)
	f.ownPod(&o.pod)
	f.StringVar(&o.leaderLease, "leader-lease", "", "Lease of the leader (default: the StatefulSet's name with -tend)")
	f.StringVar(&o.lease, "lease", "", "Lease of the stop permit, which is created if it is missing (default: the StatefulSet's name with -stop)")
	f.StringVar(&o.metricsListen, "metrics-listen", ":"+ports.Metrics, "address on which to serve metrics")
	f.duration(&o.loop.Interval, "interval", 3*time.Second, "interval between two observations of the cluster")
	f.IntVar(&o.loop.Confirm, "confirm", 3, "number of consecutive observations required before a change")
	f.IntVar(&o.settings.Limit, "max-concurrent-transfers", 1, "number of shard transfers in progress at the same time")
	f.StringVar(&o.loop.Method, "transfer-method", "", "stream_records, snapshot or wal_delta (default: snapshot for a large replica, else stream_records)")
	f.restrict("transfer-method", "", "stream_records", "snapshot", "wal_delta")
	f.IntVar(&o.loop.Compare.RequestsPerMinute, "compare-requests-per-minute", 0, "rate limit of the background comparison of all replicas; 0: no comparison")
	f.BoolVar(&o.loop.Compare.Repair, "repair-transfers", true, "repair a replica that differs from its source after a transfer")
	f.Var((*size)(&o.settings.TemporaryBytes), "temporary-replicas-bytes", "size of the shards with one replica that get a second one for the restarts of a rollout; 0: none")
	f.duration(&o.checkIndexingEvery, "check-indexing-every", time.Minute, "interval at which large collections are checked for a graph")
	f.publisher(&o.publisher)
	o.addTakeOver(f)
	f.duration(&o.backups.Interval, "list-backups-every", 5*time.Minute, "interval between two listings of the backups and of the volume snapshots")
	f.duration(&o.backups.RPO, "rpo", defaultRPO, "for alerts: maximum age of the newest backup")
	f.duration(&o.backups.RTO, "rto", 0, "for alerts: maximum duration of a restore")
	f.duration(&o.backups.VerifyWithin, "verify-within", 0, "for alerts: maximum age of the newest verified backup")
	f.volumeSnapshotObject(&o.snapshotObject)
	f.duration(&o.snapshots.RPO, "volume-snapshot-rpo", defaultRPO, "for alerts: maximum age of the newest set of volume snapshots")
	f.StringVar(&o.evictableProxies, "evict-dead-proxies", "", "label selector of the proxies, of which one is evicted when its node is dead; empty: none is")
	f.BoolVar(&o.loop.DryRun, "dry-run", false, "log the changes without making them; only the ConfigMap of the guard is updated")
}

func (o *tendOptions) run(ctx context.Context, s *session, _ []string) error {
	// In a new release, tend itself fills the Secret from which its CA file comes.
	o.access.CAPending = o.publisher.Source != ""
	peers, client, err := o.clients(s)
	if err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	leads := promauto.With(registry).NewGauge(prometheus.GaugeOpts{Name: "shepherd_leader", Help: "1 while this tend holds the leader's Lease."})
	apps, err := o.applications(s, peers, client, registry)
	if err != nil {
		return err
	}
	group, running := errgroup.WithContext(ctx)
	o.loop.Heartbeat = &tend.Heartbeat{}
	group.Go(func() error { return serveMetrics(running, o.metricsListen, registry, o.loop.Heartbeat.Err) })
	group.Go(func() error {
		o.leases(s, client).create(running)
		return client.Lead(running, o.pod, kube.DefaultLeaderTiming, func(ctx context.Context) error {
			s.log.Info("leading", "pod", o.pod)
			leads.Set(1)
			defer leads.Set(0)
			events := client.Recorder("shepherd")
			defer events.Close()
			leading, ctx := errgroup.WithContext(ctx)
			for _, f := range o.features(s, peers, client, events, registry, apps) {
				if f.enabled {
					leading.Go(func() error { return f.service.Run(ctx) })
				}
			}
			return leading.Wait()
		})
	})
	return untilStopped(ctx, group.Wait())
}

// feature is what runs only while this process leads. Its context ends when the Lease is lost. If it returns an error, all
// features end, and so does the process.
type feature struct {
	service interface{ Run(context.Context) error }
	enabled bool
}

// features lists all that the leader runs.
func (o *tendOptions) features(s *session, peers *connect.Cluster, client *kube.Client, events *kube.Recorder, registry prometheus.Registerer, apps applications) []feature {
	apps.service.Event = events.Event
	checks := apps.featureKeeper()
	return []feature{
		{o.leases(s, client), true},
		{o.keeper(s, client), o.ca.Authority != "" && !o.loop.DryRun},
		{o.trustPublisher(s, client, events, registry), o.publisher.ConfigMap != ""}, // also in a dry run: no server starts without it
		{o.backupMonitor(s, client, registry), o.store.Bucket != ""},
		{o.snapshotMonitor(s, client, registry), o.snapshotObject != ""},
		{apps.collections(), !o.loop.DryRun && !o.isStandby()},
		{apps.retention(), !o.loop.DryRun && !o.isStandby()},
		{apps.tokens(), !o.loop.DryRun},
		{o.indexMonitor(apps, checks), !o.loop.DryRun},
		{apps.searchTuner(checks), !o.loop.DryRun},
		{featureService{apps, checks}, !o.loop.DryRun},
		{apps.writeGate(), o.role != ""},
		{o.evictor(s, client, events), o.evictableProxies != "" && !o.loop.DryRun},
		{o.reconciler(s, peers, client, events, registry, checks), true},
	}
}

func (o *tendOptions) trustPublisher(s *session, client *kube.Client, events *kube.Recorder, registry prometheus.Registerer) trust.Publisher {
	p := o.publisher
	p.Live, p.Settings.Names, p.Settings.Domain = o.ca.Servers, o.ca.Settings.Names, o.access.Domain
	p.Kubernetes, p.Event, p.Registerer, p.Log = client, events.Event, registry, s.log
	return p
}

func (o *tendOptions) evictor(s *session, client *kube.Client, events *kube.Recorder) *deadproxy.Evictor {
	return &deadproxy.Evictor{Selector: o.evictableProxies, Kubernetes: client, Dial: s.Dial, Event: events.Event, Log: s.log}
}

func (o *tendOptions) indexMonitor(apps applications, checks *featurecheck.Keeper) periodic.Service {
	monitor := indexing.NewMonitor(apps.peersFor(features.Indexing, checks), apps.service.Registerer, apps.service.Log)
	service := apps.every(o.checkIndexingEvery, "indexing", "Indexing", false, monitor)
	service.Registerer = nil
	return service
}

func (o *tendOptions) backupMonitor(s *session, client *kube.Client, registry prometheus.Registerer) *job.BackupMonitor {
	m := &o.backups
	m.Registerer, m.Log = registry, s.log
	m.Reports = func(ctx context.Context) (map[string]string, error) { return client.ConfigMap(ctx, o.backupObject) }
	m.List = func(ctx context.Context) (catalog.Backups, error) { return o.listOwnBackups(ctx, s, o.releaseFlags) }
	return m
}

func (o *tendOptions) snapshotMonitor(s *session, client *kube.Client, registry prometheus.Registerer) *volumesnapshot.Monitor {
	m := &o.snapshots
	m.Interval, m.Registerer, m.Log = o.backups.Interval, registry, s.log
	m.Reports = func(ctx context.Context) (map[string]string, error) { return client.ConfigMap(ctx, o.snapshotObject) }
	m.Connect = func() (volumesnapshot.Client, error) { return s.snapshotClient(o.names()) }
	return m
}

func (o *tendOptions) reconciler(s *session, peers *connect.Cluster, client *kube.Client, events *kube.Recorder, registry prometheus.Registerer, checks *featurecheck.Keeper) reconciler {
	l := o.loop
	l.Store, l.Events, l.Registerer, l.Log = client, events, registry, s.log
	l.Permit = client.Permit()
	l.Pod, l.Ordinals, l.Settings = client.Names().Pod, o.replicasLimit, o.settings
	l.Peer = func(pod string) tend.Peer {
		return featurecheck.Peer{Client: peers.Client(pod), Keeper: checks}
	}
	l.Copying = func() bool { return o.backups.Busy() || o.snapshots.Busy() }
	l.Restoring = func() bool { return o.backups.Running(job.Restore) }
	return reconciler{client, l}
}

// reconciler runs the loop of package tend on a cache that lives as long as the leadership.
type reconciler struct {
	client *kube.Client
	loop   tend.Options
}

func (r reconciler) Run(ctx context.Context) (err error) {
	if r.loop.Kubernetes, err = r.client.Watch(ctx); err != nil {
		return err
	}
	r.loop.Leading = func() bool { return ctx.Err() == nil }
	return tend.Run(ctx, r.loop)
}

func (o *tendOptions) leases(s *session, client *kube.Client) leases {
	names := []string{o.names().Leader, o.names().Lease, o.backupObject, o.snapshotObject}
	return leases{client, slices.DeleteFunc(names, func(name string) bool { return name == "" }), s.log}
}

// leases creates the missing Leases of the release. Only tend has that permission, which RBAC cannot limit by name.
type leases struct {
	client *kube.Client
	names  []string
	log    *slog.Logger
}

func (l leases) create(ctx context.Context) {
	if err := l.client.CreateLeases(ctx, l.names...); err != nil && ctx.Err() == nil {
		l.log.Warn(err.Error(), logfield.Error(err))
	}
}

func (l leases) Run(ctx context.Context) error {
	for wait.Sleep(ctx, 30*time.Second) == nil {
		l.create(ctx)
	}
	return ctx.Err()
}

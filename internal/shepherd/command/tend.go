package command

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tend"
)

func tendCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		s := f.settings
		f.cluster()
		f.kubernetes()
		f.ownPod()
		f.planning()
		f.StringVar(&s.leaderLease, "leader-lease", "", "Lease of the leader (default: the StatefulSet's name with -tend)")
		f.StringVar(&s.lease, "lease", "", "Lease of the stop permit, which is created if it is missing (default: the StatefulSet's name with -stop)")
		f.StringVar(&s.metricsListen, "metrics-listen", ":6338", "address on which to serve metrics")
		f.duration(&s.interval, "interval", 3*time.Second, "interval between two observations of the cluster")
		f.IntVar(&s.confirm, "confirm", 3, "number of consecutive observations that a change needs")
		f.IntVar(&s.maxConcurrentTransfers, "max-concurrent-transfers", 1, "number of shard transfers in progress at the same time")
		f.StringVar(&s.transferMethod, "transfer-method", "", "stream_records, snapshot or wal_delta (default: snapshot for a large replica that is not optimizing, else stream_records)")
		f.IntVar(&s.compare.RequestsPerMinute, "compare-requests-per-minute", 0, "budget of the walk that compares the replicas of all shards; 0: no walk")
		f.BoolVar(&s.compare.Repair, "repair-transfers", true, "repair a replica into which a transfer has brought deleted points back")
		s.tls.define(f)
		f.publishing()
		f.monitoring()
		f.volumeSnapshotMonitoring()
		f.BoolVar(&s.dryRun, "dry-run", false, "log the changes without making them; only the ConfigMap of the guard is updated")
	}
	return b.command("tend", "Drain, repair and balance the whole cluster (one leader at a time)", commandline.Arguments(0, 0), define, runTend)
}

func runTend(ctx context.Context, s *settings, _ []string) error {
	if err := oneOf("transfer-method", s.transferMethod, "", "stream_records", "snapshot", "wal_delta"); err != nil {
		return err
	}
	planning, err := s.planningSettings()
	if err != nil {
		return err
	}
	peers, err := s.peers("")
	if err != nil {
		return err
	}
	client, err := s.kube()
	if err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	leads := promauto.With(registry).NewGauge(prometheus.GaugeOpts{Name: "shepherd_leader", Help: "1 while this tend holds the leader's Lease."})
	group, running := errgroup.WithContext(ctx)
	pulse := &tend.Pulse{}
	group.Go(func() error { return serveMetrics(running, s.metricsListen, registry, pulse.Err) })
	group.Go(func() error {
		s.createLeases(running, client)
		return client.Lead(running, s.pod, kube.DefaultLeaderTiming, func(ctx context.Context) error {
			s.log.Info("leading", "pod", s.pod)
			leads.Set(1)
			defer leads.Set(0)
			events := client.Recorder("shepherd")
			defer events.Close()
			leading, ctx := errgroup.WithContext(ctx)
			leading.Go(func() error { return s.reconcileLeases(ctx, client) })
			if s.tls.authoritySecret != "" && !s.dryRun {
				leading.Go(func() error { return s.keeper(client).Run(ctx) })
			}
			// Also in a dry run: no server starts without it.
			if s.tls.trustConfigMap != "" {
				leading.Go(func() error { return s.publisher(client, events).Run(ctx, registry) })
			}
			if s.backup.store.Bucket != "" {
				leading.Go(func() error { return s.monitorBackups(ctx, client, registry) })
			}
			if s.volumeSnapshots.object != "" {
				leading.Go(func() error { return s.monitorVolumeSnapshots(ctx, client, registry) })
			}
			leading.Go(func() error { return s.tend(ctx, client, events, peers, planning, registry, pulse) })
			return leading.Wait()
		})
	})
	return untilStopped(ctx, group.Wait())
}

// createLeases creates the missing Leases of the release. Only tend has that permission, which RBAC cannot limit by name.
func (s *settings) createLeases(ctx context.Context, client *kube.Client) {
	names := []string{s.names().Leader, s.names().Lease, s.backup.object, s.volumeSnapshots.object}
	if err := client.CreateLeases(ctx, slices.DeleteFunc(names, func(name string) bool { return name == "" })...); err != nil && ctx.Err() == nil {
		s.log.Warn(err.Error())
	}
}

func (s *settings) reconcileLeases(ctx context.Context, client *kube.Client) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(30 * time.Second):
			s.createLeases(ctx, client)
		}
	}
}

// tend runs as the leader until its context ends, which happens when the Lease is lost.
func (s *settings) tend(ctx context.Context, client *kube.Client, events *kube.Recorder, peers *connect.Cluster, planning tend.Settings, registry prometheus.Registerer, pulse *tend.Pulse) error {
	cache, err := client.Watch(ctx)
	if err != nil {
		return err
	}
	return tend.Run(ctx, tend.Options{
		Kubernetes: cache,
		Store:      client,
		Events:     events,
		Peer:       func(pod string) tend.Peer { return peers.Client(pod) },
		Pod:        client.Names().Pod,
		Ordinals:   s.replicasLimit,
		Settings:   planning,
		Method:     s.transferMethod,
		Compare:    s.compare,
		DryRun:     s.dryRun,
		Leading:    func() bool { return ctx.Err() == nil },
		Copying:    func() bool { return s.backup.monitor.Busy() || s.volumeSnapshots.jobs.Busy() },
		Interval:   s.interval,
		Confirm:    s.confirm,
		Registerer: registry,
		Pulse:      pulse,
		Log:        s.log,
	})
}

func (s *settings) planningSettings() (tend.Settings, error) {
	words := []string{string(plan.None), string(plan.Count), string(plan.Size)}
	if err := oneOf("strategy", s.strategy, words...); err != nil {
		return tend.Settings{}, err
	}
	quotas, err := s.parseQuotas()
	if err != nil {
		return tend.Settings{}, err
	}
	return tend.Settings{
		Quotas:             quotas,
		Strategy:           plan.Strategy(s.strategy),
		Limit:              s.maxConcurrentTransfers,
		ReplaceLostVolumes: s.replaceLostVolumes,
		DeleteClaims:       s.deleteClaims,
		LostNodeAfter:      s.lostNodeAfter,
		Grow:               s.grow,
		ResizeRestartAfter: s.resizeRestartAfter,
		Untouched:          s.untouched,
		DropSurplus:        s.dropSurplus,
	}, nil
}

// parseQuotas returns nil if tend is to leave the quotas to people.
func (s *settings) parseQuotas() (*clusterapi.Quotas, error) {
	if s.quotas == "" {
		return nil, nil
	}
	quotas := &clusterapi.Quotas{}
	decoder := json.NewDecoder(strings.NewReader(s.quotas))
	decoder.DisallowUnknownFields() // the server would ignore them
	if err := decoder.Decode(quotas); err != nil {
		return nil, commandline.Usage("--quotas (%s): %q: %s", variable("quotas"), s.quotas, err)
	}
	return quotas, nil
}

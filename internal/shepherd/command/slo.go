package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/slo"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/watch"
)

type sloOptions struct {
	fileFlags
	accessFlags
	probe              slo.Options
	url, metricsListen string
}

func (o *sloOptions) addFlags(f *flags) {
	f.include(&o.fileFlags, &o.accessFlags)
	f.memoryLimit()
	f.must(&o.url, "url", "address of the REST API that clients use, such as http://q-qdrant:6333")
	f.StringVar(&o.metricsListen, "metrics-listen", watch.DefaultMetricsListen, "address on which to serve metrics")
	f.duration(&o.probe.Interval, "interval", time.Second, "time between two searches in a collection")
	f.duration(&o.probe.Timeout, "timeout", 5*time.Second, "time after which a search counts as failed")
	o.probe.RecallBudget = 100 << 30
	f.Var((*size)(&o.probe.RecallBudget), "recall-budget", "size of the vectors that exact searches may compare in an hour")
}

func (o *sloOptions) run(ctx context.Context, s *session, _ []string) error {
	if o.probe.Interval <= 0 || o.probe.Timeout <= 0 {
		return commandline.Usage("--interval and --timeout must be positive")
	}
	file, err := o.declarations(s)
	if err := errors.Join(append(file.Objectives.Errors(), err)...); err != nil {
		return err
	}
	if file.Objectives.Empty() {
		return fmt.Errorf("%s declares no objectives; add the key slo.collections", o.files())
	}
	o.access.CAPending = true
	cluster, err := o.connectBeforeKeys(s)
	if err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	o.probe.Client, o.probe.Objectives = clusterapi.NewWithHTTP(o.url, "", cluster.HTTP), file.Objectives.Valid
	o.probe.Registerer, o.probe.Log = registry, s.log
	group, running := errgroup.WithContext(ctx)
	group.Go(func() error { return serveMetrics(running, o.metricsListen, registry, func() error { return nil }) })
	group.Go(func() error {
		// tend writes the token once the cluster is up, so an installation spends no error budget.
		if err := cluster.Keys.Missing(); err != nil {
			s.log.Info("waiting for the token", "reason", err, logfield.Error(err))
		}
		err := wait.Until(running, "the token", wait.Options{Every: time.Second}, func(context.Context) error { return cluster.Keys.Missing() })
		if err == nil {
			s.log.Info("probing", "url", o.url, "collections", file.Objectives.Names())
			slo.Run(running, o.probe)
		}
		return running.Err()
	})
	return untilStopped(ctx, group.Wait())
}

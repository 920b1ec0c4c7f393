package command

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxymetrics"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/watch"
)

type proxyMetricsOptions struct {
	config        proxymetrics.Options
	metricsListen string
	memory        *int64
}

func (o *proxyMetricsOptions) addFlags(f *flags) {
	f.memoryLimit()
	o.memory = &f.memory
	f.StringVar(&o.metricsListen, "metrics-listen", watch.DefaultMetricsListen, "address on which to serve metrics")
	f.StringVar(&o.config.Listen, "listen", "127.0.0.1:"+ports.ProxyLog, "UDP address to which nginx sends its access log")
	f.StringVar(&o.config.QueueListen, "queue-listen", "127.0.0.1:"+ports.ProxyQueue, "address at which nginx asks whether it may send a request")
	f.StringVar(&o.config.Status, "status", "http://127.0.0.1:8080/status", "URL of the nginx stub_status page")
	f.StringVar(&o.config.Certificate, "certificate", "", "file with the certificate that nginx serves")
	f.StringVar(&o.config.AskedFile, "asked-file", "", "on a primary: file that watch-term writes whenever the other region has answered")
}

func (o *proxyMetricsOptions) run(ctx context.Context, s *session, _ []string) error {
	registry := prometheus.NewRegistry()
	o.config.Registerer, o.config.Log, o.config.Memory = registry, s.log, *o.memory
	group, running := errgroup.WithContext(ctx)
	group.Go(func() error { return proxymetrics.Run(running, o.config) })
	group.Go(func() error {
		return serveMetrics(running, o.metricsListen, registry, func() error { return nil })
	})
	return untilStopped(ctx, group.Wait())
}

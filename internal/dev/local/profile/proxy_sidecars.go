package profile

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"regexp"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxychecks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxymetrics"
)

var verifiedName = regexp.MustCompile(`proxy_ssl_name (\S+);`)

// startQueue runs the proxy's other sidecar in this process. If it cannot listen, the wait for the proxy says so.
func (p *Proxy) startQueue(ctx context.Context) {
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	var ended sync.WaitGroup
	ended.Go(func() {
		_ = proxymetrics.Run(running, proxymetrics.Options{
			Listen: p.Measures, QueueListen: p.Queue, Registerer: prometheus.NewRegistry(), Log: slog.New(slog.DiscardHandler),
		})
	})
	p.stopQueue = func() {
		stop()
		ended.Wait()
	}
}

// startChecks runs the proxy's sidecar with the checks in this process.
func (p *Proxy) startChecks(ctx context.Context, config string, server Addresses, spread []Addresses) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("listening for the checks of the proxy: %w", err)
	}
	options := proxychecks.Options{
		Servers: upstream(config, server, spread),
		Peers:   func(clusterapi.Cluster) []Addresses { return spread },
		Log:     slog.New(slog.DiscardHandler),
	}
	options.Snapshots = append([]Addresses{server}, options.Servers...)
	if name := verifiedName.FindStringSubmatch(config); name != nil {
		options.CAFile, options.ServerName = filepath.Join(p.Directory, "ca.crt"), name[1]
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() { ended <- proxychecks.Serve(running, listener, options) }()
	p.checks = listener.Addr().String()
	p.stopChecks = sync.OnceValue(func() error {
		stop()
		return <-ended
	})
	return nil
}

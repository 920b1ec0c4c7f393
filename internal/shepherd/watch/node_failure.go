package watch

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// followNodeFailures runs all that Options.NodeFailure turns on, until the context ends.
func (w *watcher) followNodeFailures(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { w.lostPeers.Run(ctx) })
	running.Go(func() { w.followBoots(ctx) })
	running.Go(func() { w.tellDiverted(ctx, protocol.AnnotationMutePeers, w.metrics.mutePeers, w.lostPeers.Mute) })
	w.tellDiverted(ctx, protocol.AnnotationLostPeers, w.metrics.lostPeers, w.lostPeers.Lost)
}

// tellDiverted keeps an annotation and a metric up to date with one kind of peers.
func (w *watcher) tellDiverted(ctx context.Context, annotation string, metric prometheus.Gauge, ordinals func() []int) {
	var told []int
	rounds.Repeat(ctx, time.Second, nil, func(ctx context.Context) {
		report := protocol.LostPeers{Pod: w.options.PodUID, Ordinals: ordinals()}
		metric.Set(float64(len(report.Ordinals)))
		if !slices.Equal(report.Ordinals, told) && w.tell(ctx, annotation, report.String()) {
			told = report.Ordinals
		}
	})
}

func ownIPs() (ips []string, err error) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("reading the addresses of the pod: %w", err)
	}
	for _, address := range addresses {
		if network, is := address.(*net.IPNet); is {
			ips = append(ips, network.IP.String())
		}
	}
	return ips, nil
}

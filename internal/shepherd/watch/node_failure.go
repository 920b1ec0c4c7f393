package watch

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// followNodeFailures runs all that Options.NodeFailure turns on, until the context ends.
func (w *watcher) followNodeFailures(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { w.lostPeers.Run(ctx) })
	running.Go(func() { w.followBoots(ctx) })
	var told []int
	rounds.Repeat(ctx, time.Second, nil, func(ctx context.Context) {
		lost := w.lostPeers.Lost()
		w.metrics.lostPeers.Set(float64(len(lost)))
		report := protocol.LostPeers{Pod: w.options.PodUID, Ordinals: lost}
		if !slices.Equal(lost, told) && w.tell(ctx, protocol.AnnotationLostPeers, report.String()) {
			told = lost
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

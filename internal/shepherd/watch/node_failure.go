package watch

import (
	"context"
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

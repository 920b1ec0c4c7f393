package command

import (
	"context"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/featurecheck"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/optimizations"
)

func (a applications) optimizationMonitor(checks *featurecheck.Keeper) *optimizations.Monitor {
	read := func(ctx context.Context, pod string) (optimizations.Logs, error) {
		if err := checks.Err(features.Indexing); err != nil {
			return nil, err
		}
		return a.peers.Client(pod).OptimizationLogs(ctx)
	}
	return optimizations.NewMonitor(read, a.client, a.service.Log)
}

// observedPeer shows the monitor of optimizations what tend's loop observes.
type observedPeer struct {
	featurecheck.Peer
	pod     string
	monitor *optimizations.Monitor
}

func (p observedPeer) State(ctx context.Context) (clusterapi.State, error) {
	asked := time.Now()
	state, err := p.Peer.State(ctx)
	if err == nil {
		p.monitor.Notice(p.pod, optimizations.Observation{State: state, Asked: asked, Answered: time.Now()})
	}
	return state, err
}

package tend

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Gather reads the snapshot from Kubernetes.
func Gather(ctx context.Context, k Kubernetes, store Store, ordinals int) (decide.Snapshot, error) {
	var f decide.Snapshot
	var err error
	if f.StatefulSet, err = k.StatefulSet(ctx); err != nil {
		return f, fmt.Errorf("reading the StatefulSet: %w", err)
	}
	if f.Pods, err = k.Pods(ctx); err != nil {
		return f, fmt.Errorf("reading the pods: %w", err)
	}
	if f.DesiredReplicas, err = k.DesiredReplicas(ctx); err != nil {
		f.NoAutoscaler = err.Error()
	}
	claims, err := k.Claims(ctx, ordinals)
	if err != nil {
		return f, fmt.Errorf("reading the claims: %w", err)
	}
	for _, claim := range claims {
		if claim.Unreadable != "" {
			f.Unreadable = append(f.Unreadable, claim)
		} else {
			f.Claims = append(f.Claims, claim)
		}
	}
	if f.Volumes, err = k.Volumes(ctx); err != nil {
		return f, fmt.Errorf("reading the volumes: %w", err)
	}
	if volume, found := f.StrandedVolume(); found {
		f.Stranded.Ordinal = volume.Ordinal
		if f.Stranded.Node, err = k.LocalNode(ctx, volume); err != nil {
			f.NoNode = err.Error()
		}
	}
	state, err := store.State(ctx)
	if err != nil {
		f.NoState = err.Error()
	}
	f.State = state
	f.GivenUp, f.Unread = protocol.ParseLosses(state[protocol.KeyAcceptLoss])
	f.Overwrite, _ = protocol.ParseLosses(state[protocol.KeyAcceptOverwrite])
	f.Scale = protocol.ParseScale(state[protocol.KeyScale])
	f.Replacement = protocol.ParseReplacement(state[protocol.KeyReplace])
	f.PendingReplacements = protocol.ParsePendingReplacements(state[protocol.KeyPendingReplacements])
	f.Comparisons = consistency.Parse(state[consistency.Key])
	return f, nil
}

// Targets returns the servers to ask: those of all existing pods, and of all pods that should exist.
func Targets(f decide.Snapshot, pod func(ordinal int) string, peer func(pod string) Peer) []topology.Target {
	ordinals := map[int]bool{}
	for _, p := range f.Pods {
		if p.Ordinal >= 0 {
			ordinals[p.Ordinal] = true
		}
	}
	for ordinal := range f.StatefulSet.Replicas {
		ordinals[ordinal] = true
	}
	targets := make([]topology.Target, 0, len(ordinals))
	for ordinal := range ordinals {
		name := pod(ordinal)
		targets = append(targets, topology.Target{Pod: name, Ordinal: ordinal, Reader: peer(name)})
	}
	slices.SortFunc(targets, func(a, b topology.Target) int { return a.Ordinal - b.Ordinal })
	return targets
}

// observe reads Kubernetes and the servers, and updates the history.
func (l *loop) observe(ctx context.Context) (topology.ClusterState, error) {
	f, err := Gather(ctx, l.options.Kubernetes, l.options.Store, l.options.Ordinals)
	if err != nil {
		return topology.ClusterState{}, err
	}
	l.executor.retries.worked(subject{aboutLoop, targetKubernetes})
	l.reporter.over(ctx, subject{aboutLoop, targetKubernetes}, "Kubernetes answers again")
	began := time.Now()
	p, views := l.observer.Observe(ctx, Targets(f, l.options.Pod, l.options.Peer))
	if ctx.Err() != nil {
		return p, ctx.Err()
	}
	p = f.WithoutLostVoters(p).WithMinReplicas(l.options.Settings.MinReplicationFactor)
	l.snapshot = l.history.Observe(f, p, time.Now())
	l.history.Avoid, l.history.Copying = l.targets.avoid(time.Now()), l.options.Copying != nil && l.options.Copying()
	l.history.Restoring = l.options.Restoring != nil && l.options.Restoring()
	l.pods = map[clusterapi.PeerID]string{}
	for _, view := range views {
		if view.Err == nil {
			l.pods[view.Cluster.PeerID] = view.Pod
		}
	}
	if len(l.pods) > 0 {
		l.executor.retries.worked(subject{aboutLoop, targetQdrant})
	}
	l.reporter.recordSilent(ctx, p)
	l.compareReplicas(ctx, p, began)
	l.history.Lagging = l.findLagging(ctx, p)
	l.watchTransfers(p)
	return p, nil
}

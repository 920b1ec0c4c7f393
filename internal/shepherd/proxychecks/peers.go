package proxychecks

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	// peerConnectTimeout is what a dead node adds to a request.
	peerConnectTimeout = time.Second
	// appliedTimeout leaves Qdrant's clients, which wait for five seconds, the time for the change itself.
	appliedTimeout = 3 * time.Second
	lookEvery      = 10 * time.Millisecond
)

// peer is a server that has answered, with its view of the cluster at that time.
type peer struct {
	*connection
	view clusterapi.Cluster
}

// connectToPeers returns those peers of a cluster that answer in time. The others serve no client of the proxy either.
func (c caller) connectToPeers(ctx context.Context, cluster clusterapi.Cluster, timeout time.Duration) []peer {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	addresses := c.Peers(cluster)
	peers := make([]peer, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		asking.Go(func() {
			to, err := c.connect(ctx, []Addresses{address}, false, peerConnectTimeout)
			if err != nil {
				return
			}
			view, err := to.rest().Cluster(ctx)
			if err != nil {
				to.close()
				return
			}
			peers[i] = peer{to, view}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(peers, func(p peer) bool { return p.connection == nil })
}

func closeAll(peers []peer) {
	for _, p := range peers {
		p.close()
	}
}

// awaitApplied waits until all peers have applied what any of them has committed. A server answers the update or delete of a
// collection before the others have applied it.
func (c caller) awaitApplied(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, appliedTimeout)
	defer cancel()
	first, err := c.connect(ctx, c.Servers, false, peerConnectTimeout)
	if err != nil {
		return err
	}
	defer first.close()
	cluster, err := first.rest().Cluster(ctx)
	if err != nil || len(cluster.Peers) < 2 {
		return err
	}
	peers := c.connectToPeers(ctx, cluster, appliedTimeout/2)
	defer closeAll(peers)
	var commit uint64
	for _, p := range peers {
		commit = max(commit, p.view.Raft.Commit)
	}
	errs := make([]error, len(peers))
	var waiting sync.WaitGroup
	for i, p := range peers {
		waiting.Go(func() { errs[i] = p.awaitApplied(ctx, commit) })
	}
	waiting.Wait()
	return errors.Join(errs...)
}

// awaitApplied looks twice, because a server raises its commit a moment before it counts those entries as pending.
func (p peer) awaitApplied(ctx context.Context, commit uint64) error {
	before := p.view.Raft
	return wait.Until(ctx, "peer "+p.view.PeerID.String(), wait.Options{Every: lookEvery}, func(ctx context.Context) error {
		view, err := p.rest().Cluster(ctx)
		if err != nil {
			return wait.Permanent(err)
		}
		earlier := before
		before = view.Raft
		if !hasApplied(earlier, commit) || !hasApplied(view.Raft, commit) {
			return errors.New("it has not applied the change")
		}
		return nil
	})
}

func hasApplied(raft clusterapi.Raft, commit uint64) bool {
	return raft.Commit >= commit+uint64(max(0, raft.PendingOperations))
}

// Package clusterclient talks to a whole cluster: it finds the peers, their majority and the Active replicas, and it
// retries a step at the current leader. Package clusterapi talks to one peer. Neither needs Kubernetes.
package clusterclient

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

const (
	// askTimeout bounds a question to a peer.
	askTimeout = 15 * time.Second
	// ChangeTimeout bounds a call that needs the consensus or reads many points.
	ChangeTimeout = 3 * time.Minute
)

// Cluster reaches the peers of a cluster, or a single server. The clients must have no timeout of their own.
type Cluster struct {
	// Seeds are asked first.
	Seeds []*clusterapi.Client
	// Reach returns a client for another peer that the seeds list. If it is nil, the seeds are all peers.
	Reach func(clusterapi.Peer) *clusterapi.Client
	// Patience is how long a step is repeated after its first failure, for example while a pod restarts.
	Patience time.Duration
	// AskTimeout bounds the question of who the peers are, unless it is 0.
	AskTimeout time.Duration
}

// views has what each peer that answers reports of the cluster.
type views map[*clusterapi.Client]clusterapi.Cluster

// ask calls all clients at the same time. It returns the answers that came, and the error of the first client that
// gave none.
func ask[T any](
	ctx context.Context, clients []*clusterapi.Client, call func(*clusterapi.Client, context.Context) (T, error),
) (map[*clusterapi.Client]T, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	values := make([]T, len(clients))
	errs := make([]error, len(clients))
	var asking sync.WaitGroup
	for i, client := range clients {
		asking.Go(func() { values[i], errs[i] = call(client, ctx) })
	}
	asking.Wait()

	answers := map[*clusterapi.Client]T{}
	var firstErr error
	for i, client := range clients {
		switch {
		case errs[i] == nil:
			answers[client] = values[i]
		case firstErr == nil:
			firstErr = errs[i]
		}
	}
	return answers, firstErr
}

// views asks the seeds, and then the other peers that they list. Beside the views, it returns the error of a peer that
// does not answer.
func (c Cluster) views(ctx context.Context) (views, error) {
	found, seedErr := ask(ctx, c.Seeds, c.view)
	if len(found) == 0 {
		return nil, seedErr
	}
	if c.Reach == nil {
		if err := checkOneCluster(found); err != nil {
			return nil, err
		}
		return found, seedErr
	}
	more, err := ask(ctx, c.others(found), c.view)
	maps.Copy(found, more)
	if err != nil {
		return found, err
	}
	return found, seedErr
}

func (c Cluster) view(peer *clusterapi.Client, ctx context.Context) (clusterapi.Cluster, error) { //nolint:revive // the form of a method expression
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.AskTimeout, askTimeout))
	defer cancel()
	return peer.Cluster(ctx)
}

// checkOneCluster refuses servers that have no peer in common. Each step could otherwise ask another cluster, and miss
// collections.
func checkOneCluster(all views) error {
	for a, viewOfA := range all {
		for b, viewOfB := range all {
			if a.URL() < b.URL() && !haveCommonPeer(viewOfA, viewOfB) {
				return Refuse("%s and %s are not peers of one cluster: correct --url", a.URL(), b.URL())
			}
		}
	}
	return nil
}

func haveCommonPeer(a, b clusterapi.Cluster) bool {
	for _, peer := range a.Peers {
		if slices.ContainsFunc(b.Peers, func(other clusterapi.Peer) bool { return other.ID == peer.ID }) {
			return true
		}
	}
	return false
}

// others returns clients for the peers that are listed and are not seeds.
func (c Cluster) others(all views) []*clusterapi.Client {
	known := map[string]bool{}
	for _, seed := range c.Seeds {
		known[seed.URL()] = true
	}
	var clients []*clusterapi.Client
	for _, view := range all {
		for _, peer := range view.Peers {
			client := c.Reach(peer)
			if !known[client.URL()] {
				known[client.URL()] = true
				clients = append(clients, client)
			}
		}
	}
	return clients
}

// Collections returns the leader's view of all collections, apart from scratch collections.
func (c Cluster) Collections(ctx context.Context) ([]clusterapi.CollectionState, error) {
	var state clusterapi.State
	err := c.AtLeader(ctx, func(ctx context.Context, m Majority) (err error) {
		state, err = m.Leader.State(ctx)
		return err
	})
	return marks.WithoutScratch(state.Collections), err
}

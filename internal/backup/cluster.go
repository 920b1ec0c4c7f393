// Package backup copies the collections of a cluster to an object store, restores them, proves that it can, and deletes
// old backups. It needs no Kubernetes. docs/operations/backup.md says what a backup guarantees.
package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/serverversion"
)

// askTimeout bounds a question to a peer, changeTimeout a call that needs the consensus or reads many points.
const (
	askTimeout    = 15 * time.Second
	changeTimeout = 3 * time.Minute
)

// Cluster reaches the peers of a cluster, or a single server. The clients must have no timeout of their own.
type Cluster struct {
	// Seeds are asked first. Reach returns a client for another peer that they list; if it is nil, Seeds are all peers.
	Seeds []*clusterapi.Client
	Reach func(clusterapi.Peer) *clusterapi.Client
	// Patience is how long a step is repeated after its first failure, for example while a pod restarts.
	Patience time.Duration
}

// members are the peers that answer: a majority, with the leader.
type members struct {
	clients map[clusterapi.PeerID]*clusterapi.Client
	leader  *clusterapi.Client
	// size counts all peers. single is true for a server without cluster mode.
	size   int
	single bool
	commit uint64
}

// ask calls all clients at the same time, and returns the answers that came.
func ask[T any](ctx context.Context, clients []*clusterapi.Client, call func(*clusterapi.Client, context.Context) (T, error)) (map[*clusterapi.Client]T, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	values, errs := make([]T, len(clients)), make([]error, len(clients))
	var asking sync.WaitGroup
	for i, client := range clients {
		asking.Go(func() { values[i], errs[i] = call(client, ctx) })
	}
	asking.Wait()
	answers := map[*clusterapi.Client]T{}
	for i, client := range clients {
		if errs[i] == nil {
			answers[client] = values[i]
		}
	}
	return answers, cmp.Or(errs...)
}

// views returns what each peer that answers reports of the cluster, and the error of one that does not.
func (c Cluster) views(ctx context.Context) (map[*clusterapi.Client]clusterapi.Cluster, error) {
	views, err := ask(ctx, c.Seeds, (*clusterapi.Client).Cluster)
	if len(views) == 0 {
		return nil, err
	}
	if c.Reach == nil {
		if err := oneCluster(views); err != nil {
			return nil, err
		}
	}
	more, moreErr := ask(ctx, c.others(views), (*clusterapi.Client).Cluster)
	maps.Copy(views, more)
	return views, cmp.Or(moreErr, err)
}

// Peers returns the peers that answer. They need not be a majority, because a seed may be the address of a Service.
func (c Cluster) Peers(ctx context.Context) (peers clusterapi.Peers, err error) {
	views, err := c.views(ctx)
	seen := map[clusterapi.PeerID]bool{}
	for client, view := range views {
		if seen[view.PeerID] || view.Enabled && !view.Consensus.Working() {
			continue
		}
		at := len(peers.Clients)
		if view.Raft.Leader == view.PeerID {
			at = 0
		}
		seen[view.PeerID], peers.Clients, peers.Size = true, slices.Insert(peers.Clients, at, client), max(1, peers.Size, len(view.Peers))
	}
	if len(peers.Clients) == 0 {
		return peers, cmp.Or(err, errors.New("no peer takes part in the consensus"))
	}
	return peers, nil
}

func (c Cluster) members(ctx context.Context) (members, error) {
	views, err := c.views(ctx)
	if len(views) == 0 {
		return members{}, err
	}
	for leader, own := range views {
		m := members{clients: map[clusterapi.PeerID]*clusterapi.Client{}, leader: leader, size: max(1, len(own.Peers)), single: !own.Enabled}
		// A leader that is cut off still names itself, so a majority has to.
		for client, view := range views {
			if m.single && client == leader || view.Raft.Leader == own.PeerID && view.Consensus.Working() {
				m.clients[view.PeerID], m.commit = client, max(m.commit, view.Raft.Commit)
			}
		}
		if m.leader = m.clients[own.PeerID]; m.leader != nil && 2*len(m.clients) > m.size {
			return m, nil
		}
	}
	return members{}, errors.Join(errors.New("no majority of the peers answers and follows one leader"), err)
}

// Majority has the peers that answer and follow one leader.
type Majority struct {
	Peers  map[clusterapi.PeerID]*clusterapi.Client
	Leader *clusterapi.Client
	// Size counts all peers. Commit is the latest raft commit among them.
	Size   int
	Commit uint64
}

// Majority fails if there is none.
func (c Cluster) Majority(ctx context.Context) (Majority, error) {
	m, err := c.members(ctx)
	return Majority{Peers: m.clients, Leader: m.leader, Size: m.size, Commit: m.commit}, err
}

// oneCluster refuses servers that have no peer in common. Each step could otherwise ask another cluster, and miss collections.
func oneCluster(views map[*clusterapi.Client]clusterapi.Cluster) error {
	for a, one := range views {
		for b, other := range views {
			common := slices.ContainsFunc(one.Peers, func(p clusterapi.Peer) bool {
				return slices.ContainsFunc(other.Peers, func(q clusterapi.Peer) bool { return p.ID == q.ID })
			})
			if a.URL() < b.URL() && !common {
				return refuse("%s and %s are not peers of one cluster: correct --url", a.URL(), b.URL())
			}
		}
	}
	return nil
}

// others returns clients for the peers that are listed and have not answered.
func (c Cluster) others(views map[*clusterapi.Client]clusterapi.Cluster) (clients []*clusterapi.Client) {
	known := map[string]bool{}
	for _, seed := range c.Seeds {
		known[seed.URL()] = true
	}
	for _, view := range views {
		for _, peer := range view.Peers {
			if c.Reach == nil {
				return nil
			}
			if client := c.Reach(peer); !known[client.URL()] {
				known[client.URL()], clients = true, append(clients, client)
			}
		}
	}
	return clients
}

func (m members) all() []*clusterapi.Client { return slices.Collect(maps.Values(m.clients)) }

// versions returns the versions of the servers, the oldest first.
func (m members) versions(ctx context.Context) ([]string, error) {
	versions, err := ask(ctx, m.all(), (*clusterapi.Client).Version)
	return slices.SortedFunc(maps.Values(versions), func(a, b string) int { return serverversion.Parse(a).Compare(serverversion.Parse(b)) }), err
}

// errGone means that a collection or a shard key was deleted.
var errGone = errors.New("it was deleted")

// replicas are those of one shard.
type replicas struct {
	// active are Active in the view of every peer that answers, among them their own and the leader.
	active map[clusterapi.PeerID]*clusterapi.Client
	// settled is true if there is no other replica, and no transfer.
	settled bool
}

func (c Cluster) replicas(ctx context.Context, collection string, shard clusterapi.ShardID) (replicas, error) {
	m, err := c.members(ctx)
	if err != nil {
		return replicas{}, err
	}
	views, err := ask(ctx, m.all(), func(client *clusterapi.Client, ctx context.Context) (clusterapi.CollectionCluster, error) {
		view, err := client.CollectionCluster(ctx, collection)
		if clusterapi.HasStatus(err, http.StatusNotFound) {
			return view, nil
		}
		return view, err
	})
	if _, answered := views[m.leader]; !answered || 2*len(views) <= m.size {
		return replicas{}, err
	}
	r := replicas{active: map[clusterapi.PeerID]*clusterapi.Client{}, settled: true}
	votes, listed := map[clusterapi.PeerID]int{}, map[clusterapi.PeerID]bool{}
	for _, view := range views {
		for _, replica := range view.Replicas {
			if replica.Shard == shard {
				listed[replica.Peer] = true
				if replica.State == clusterapi.Active {
					votes[replica.Peer]++
				}
			}
		}
		r.settled = r.settled && !slices.ContainsFunc(view.Transfers, func(t clusterapi.Transfer) bool { return t.Shard == shard })
	}
	if len(listed) == 0 {
		return r, errGone
	}
	for client, view := range views {
		if votes[view.PeerID] == len(views) {
			r.active[view.PeerID] = client
		}
	}
	r.settled = r.settled && len(r.active) == len(listed)
	return r, nil
}

// refusal is an error that a repeat does not cure.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

func refuse(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

// retry repeats a step until it works, is refused, or has failed for the time of the patience. A step may take hours, so
// the patience does not interrupt it, and it gets four attempts at least.
func (c Cluster) retry(ctx context.Context, step func() error) error {
	var first time.Time
	for attempt := 1; ; attempt++ {
		err := step()
		if first.IsZero() {
			first = time.Now()
		}
		over := c.Patience == 0 || attempt >= 4 && time.Since(first) >= c.Patience
		_, refused := errors.AsType[refusal](err)
		if err == nil || refused || clusterapi.HasStatus(err, http.StatusUnauthorized, http.StatusForbidden, http.StatusUnprocessableEntity) || over {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(min(time.Minute, 200*time.Millisecond+time.Since(first)/4)):
		}
	}
}

// atLeader retries a short step at the current leader.
func (c Cluster) atLeader(ctx context.Context, step func(context.Context, members) error) error {
	return c.retry(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, changeTimeout)
		defer cancel()
		m, err := c.members(ctx)
		if err != nil {
			return err
		}
		return step(ctx, m)
	})
}

// Active returns the clients of the peers with an Active replica of a shard. settled is true if there is no other replica,
// and no transfer.
func (c Cluster) Active(ctx context.Context, collection string, shard clusterapi.ShardID) (peers map[clusterapi.PeerID]*clusterapi.Client, settled bool, err error) {
	r, err := c.replicas(ctx, collection, shard)
	return r.active, r.settled, err
}

// Collections returns the leader's view of all collections.
func (c Cluster) Collections(ctx context.Context) (collections []clusterapi.CollectionState, err error) {
	err = c.atLeader(ctx, func(ctx context.Context, m members) error {
		state, err := m.leader.State(ctx)
		collections = state.Collections
		return err
	})
	return collections, err
}

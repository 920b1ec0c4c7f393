package clusterclient

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// Majority has the peers that answer and follow one leader. They are more than half of all, and include that leader.
type Majority struct {
	Peers  map[clusterapi.PeerID]*clusterapi.Client
	Leader *clusterapi.Client
	// Size counts all peers.
	Size int
	// Single is true for a server without cluster mode.
	Single bool
	// Commit is the latest raft commit among the peers.
	Commit uint64
	// Lags is true if one of them has an earlier commit, or has not applied it.
	Lags bool
}

func isMajority(peers, size int) bool { return 2*peers > size }

// Majority fails if there is none.
func (c Cluster) Majority(ctx context.Context) (Majority, error) {
	all, unanswered := c.views(ctx)
	if len(all) == 0 {
		return Majority{}, unanswered
	}
	m, found := all.majority()
	if !found {
		return Majority{}, errors.Join(errors.New("no majority of the peers answers and follows one leader"), unanswered)
	}
	return m, nil
}

func (all views) majority() (m Majority, found bool) {
	for candidate := range all {
		// A leader that is cut off still names itself, so only a majority of followers proves that it leads.
		m = all.followersOf(candidate)
		if m.Leader != nil && isMajority(len(m.Peers), m.Size) {
			return m, true
		}
	}
	return Majority{}, false
}

// followersOf returns the peers that name a candidate as their leader. Leader is nil unless it is among them.
func (all views) followersOf(candidate *clusterapi.Client) Majority {
	own := all[candidate]
	m := Majority{Peers: map[clusterapi.PeerID]*clusterapi.Client{}, Size: max(1, len(own.Peers)), Single: !own.Enabled}
	for client, view := range all {
		alone := m.Single && client == candidate
		follows := view.Raft.Leader == own.PeerID && view.Consensus.Working()
		if alone || follows {
			m.Peers[view.PeerID] = client
			m.Commit = max(m.Commit, view.Raft.Commit)
		}
	}
	for _, client := range m.Peers {
		raft := all[client].Raft
		m.Lags = m.Lags || raft.Commit != m.Commit || raft.PendingOperations > 0
	}
	m.Leader = m.Peers[own.PeerID]
	return m
}

// Clients returns the peers in no particular order.
func (m Majority) Clients() []*clusterapi.Client { return slices.Collect(maps.Values(m.Peers)) }

// Versions returns the versions of the servers, the oldest first.
func (m Majority) Versions(ctx context.Context) ([]string, error) {
	versions, err := ask(ctx, m.Clients(), (*clusterapi.Client).Version)
	byVersion := func(a, b string) int { return serverversion.Parse(a).Compare(serverversion.Parse(b)) }
	return slices.SortedFunc(maps.Values(versions), byVersion), err
}

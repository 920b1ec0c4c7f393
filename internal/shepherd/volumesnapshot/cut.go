package volumesnapshot

import (
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// cutOf returns the state of a cluster of so many pods, or why its volumes would not fit together. A restore edits each
// volume alone, so all peers must have applied the same entries, and no replica may be on its way to another state.
func cutOf(p topology.ClusterState, pods int) (Cut, error) {
	if ok, why := p.Quorum(); !ok {
		return Cut{}, errors.New(why)
	}
	if len(p.Doubts) > 0 {
		return Cut{}, errors.New(p.Doubts[0].Text)
	}
	first := p.Members[0]
	cut := Cut{Term: first.Raft.Term, Commit: first.Raft.Commit, Server: first.Version, Peers: make([]clusterapi.PeerID, pods)}
	for _, m := range p.Members {
		switch {
		case !p.Live(m.ID) || !m.Reported || !m.Raft.IsVoter:
			return Cut{}, fmt.Errorf("%s does not take part in the cluster", m)
		case m.Ordinal < 0 || m.Ordinal >= pods || cut.Peers[m.Ordinal] != 0:
			return Cut{}, fmt.Errorf("%s has no pod of its own among the %d of the StatefulSet", m, pods)
		case m.Raft.Term != cut.Term || m.Raft.Commit != cut.Commit || m.Raft.PendingOperations > 0:
			return Cut{}, fmt.Errorf("%s has not applied the same entries of the consensus as %s", m, first)
		case m.Version != cut.Server:
			return Cut{}, fmt.Errorf("%s runs Qdrant %s, and %s runs %s", m, m.Version, first, cut.Server)
		}
		cut.Peers[m.Ordinal] = m.ID
	}
	if ordinal := slices.Index(cut.Peers, 0); ordinal >= 0 {
		return Cut{}, fmt.Errorf("pod %d has not joined the cluster", ordinal)
	}
	return cut.withPoints(p)
}

// withPoints adds the points of all shards, or says which one is not at rest.
func (cut Cut) withPoints(p topology.ClusterState) (Cut, error) {
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			points, err := pointsAtRest(p, c, s)
			if err != nil {
				return Cut{}, fmt.Errorf("shard %s/%d %w", c.Name, s.ID, err)
			}
			cut.Points += int64(points)
		}
	}
	return cut, nil
}

// pointsAtRest returns the points of a shard, or what is going on with it. A Dead replica is no obstacle: a full peer may have
// some for days, and a restore copies the shard to it anyway.
func pointsAtRest(p topology.ClusterState, c topology.Collection, s topology.Shard) (points int, err error) {
	switch {
	case c.Resharding || len(s.Transfers) > 0:
		return 0, errors.New("is being transferred")
	case !s.Agreed:
		return 0, errors.New("is not the same for all peers")
	case !p.WholeWithout(s):
		return 0, errors.New("has no Active replica")
	}
	for _, r := range s.Replicas {
		switch r.State {
		case clusterapi.Active:
			points = max(points, r.Points)
		case clusterapi.Dead:
		default:
			return 0, fmt.Errorf("is %s on %s", r.State, p.Name(r.Peer))
		}
	}
	return points, nil
}

// movedTo returns an error if the consensus has moved between two cuts.
func (c Cut) movedTo(later Cut) error {
	if c.Term != later.Term || c.Commit != later.Commit || !slices.Equal(c.Peers, later.Peers) {
		return fmt.Errorf("the consensus has moved from term %d and commit %d to term %d and commit %d", c.Term, c.Commit, later.Term, later.Commit)
	}
	return nil
}

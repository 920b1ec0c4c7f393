package backup

import (
	"context"
	"fmt"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// identity returns the name by which backups know the cluster, and whether it is stored. Until then it follows from the lowest
// peer id, so that two processes agree on it. A single server has no place for it, and keeps its peer id with its data.
func (m members) identity(ctx context.Context) (identity string, stored bool, err error) {
	named := func(peer clusterapi.PeerID) string { return fmt.Sprintf("%016x", uint64(peer)) }
	if m.single {
		// Only a collection shows the peer id.
		names, err := m.leader.Collections(ctx)
		if err != nil || len(names) == 0 {
			return "", true, err
		}
		view, err := m.leader.CollectionCluster(ctx, names[0])
		return named(view.PeerID), true, err
	}
	if identity, err = m.leader.Identity(ctx); err != nil || identity != "" {
		return identity, true, err
	}
	view, err := m.leader.Cluster(ctx)
	lowest := view.PeerID
	for _, peer := range view.Peers {
		lowest = min(lowest, peer.ID)
	}
	return named(lowest), false, err
}

// identify returns the identity of the cluster, and stores it there.
func (j Job) identify(ctx context.Context) (identity string, err error) {
	err = j.Cluster.atLeader(ctx, func(ctx context.Context, m members) (err error) {
		var stored bool
		if identity, stored, err = m.identity(ctx); err != nil || stored {
			return err
		}
		if err = m.leader.SetIdentity(ctx, identity); clusterapi.HasStatus(err, http.StatusForbidden) {
			j.Log.Warn("the identity of the cluster changes with its peers, until one backup has a key that may write: " + err.Error())
			return nil
		}
		return err
	})
	return identity, err
}

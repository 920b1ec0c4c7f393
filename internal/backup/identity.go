package backup

import (
	"context"
	"fmt"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// identityOf returns the name by which backups know the cluster, and whether it need not be stored. Until it is stored,
// it follows from the lowest peer id, so that two processes agree on it.
func identityOf(ctx context.Context, m clusterclient.Majority) (identity string, stored bool, err error) {
	if m.Single {
		identity, err = identityOfSingle(ctx, m.Leader)
		return identity, true, err
	}
	identity, err = m.Leader.Identity(ctx)
	if err != nil {
		return "", false, err
	}
	if identity != "" {
		return identity, true, nil
	}
	view, err := m.Leader.Cluster(ctx)
	if err != nil {
		return "", false, err
	}
	lowest := view.PeerID
	for _, peer := range view.Peers {
		lowest = min(lowest, peer.ID)
	}
	return identityFrom(lowest), false, nil
}

// identityOfSingle is for a server without cluster mode, which has no place for an identity. It keeps its peer id with
// its data, but shows it only in the description of a collection.
func identityOfSingle(ctx context.Context, server *clusterapi.Client) (string, error) {
	names, err := server.Collections(ctx)
	if err != nil {
		return "", err
	}
	if len(names) == 0 {
		return "", nil
	}
	view, err := server.CollectionCluster(ctx, names[0])
	return identityFrom(view.PeerID), err
}

func identityFrom(peer clusterapi.PeerID) string { return fmt.Sprintf("%016x", uint64(peer)) }

// identify returns the identity of the cluster, and stores it there.
func (j Job) identify(ctx context.Context) (identity string, err error) {
	err = j.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) error {
		found, stored, err := identityOf(ctx, m)
		if err != nil {
			return err
		}
		identity = found
		if stored {
			return nil
		}
		err = m.Leader.SetIdentity(ctx, identity)
		if clusterapi.HasStatus(err, http.StatusForbidden) {
			j.Log.Warn("the identity of the cluster changes with its peers, until one backup has a key that may write: "+err.Error(),
				logfield.Error(err))
			return nil
		}
		return err
	})
	return identity, err
}

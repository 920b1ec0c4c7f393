package standby

import (
	"context"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

var errFenced = clusterclient.Refuse("the cluster is fenced by standby.role=standby, and following a primary would undo the change; " +
	"make it on the primary, or set standby.role=primary after a promotion")

// CheckNotFenced returns an error while the proxy of a cluster refuses writes. Commands that reach the peers directly
// ask it first, because the collections of an old primary look like any others until it rejoins.
func CheckNotFenced(ctx context.Context, peer *clusterapi.Client) error {
	view, err := peer.Cluster(ctx)
	if err != nil {
		return err
	}
	if !view.Enabled {
		return nil // a single server has no metadata
	}
	closed, err := gateClosed(ctx, peer)
	if clusterapi.IsUnknownRoute(err) {
		return nil // without that route, no fence can have been published
	}
	// The proxy passes that route only in a pair of regions, and refuses the writes itself if it is fenced.
	if clusterapi.HasStatus(err, http.StatusForbidden) {
		return nil
	}
	if err != nil {
		return err
	}
	if closed {
		return errFenced
	}
	return nil
}

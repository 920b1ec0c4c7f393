package standby

import (
	"context"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

var errReadOnly = clusterclient.Refuse("the cluster is read-only because of standby.role=standby, and following a primary would undo the change; " +
	"make it on the primary, or set standby.role=primary after a promotion")

var errSteppedDown = clusterclient.Refuse("the cluster refuses writes, because the other region was promoted after it; " +
	"let it rejoin that region, or take the role back with shepherd standby reclaim")

// CheckWritable returns an error while the proxy of a cluster refuses writes. Commands that reach the peers directly
// ask it first, because the collections of an old primary look like any others until it rejoins.
func CheckWritable(ctx context.Context, peer *clusterapi.Client) error {
	view, err := peer.Cluster(ctx)
	if err != nil {
		return err
	}
	if !view.Enabled {
		return nil // a single server has no metadata
	}
	closed, err := gateClosed(ctx, peer)
	if clusterapi.IsUnknownRoute(err) {
		return nil // without that route, the state of the gate cannot have been published
	}
	// The proxy passes that route only in a pair of regions, and refuses the writes itself if it is read-only.
	if clusterapi.HasStatus(err, http.StatusForbidden) {
		return nil
	}
	if err != nil {
		return err
	}
	if closed {
		return errReadOnly
	}
	terms, err := clusterclient.ReadTerms(ctx, peer)
	if err == nil && terms.SteppedDown() {
		return errSteppedDown
	}
	return err
}

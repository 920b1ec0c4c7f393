package standby

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// replicaReader reads the points of a replica within the limits of strict mode. It uses only scrolls, because these wait for
// the write that is being applied, and the primary's proxy passes no other request.
type replicaReader struct {
	*clusterapi.Client
	strict collectionconfig.Strict
}

func (o observation) reader(peer peerID, s shardName) replicaReader {
	return replicaReader{Client: o.Peers[peer], strict: collectionconfig.StrictMode(o.config(s.collection))}
}

// mostIDs lowers a number of ids to those that one request can ask for.
func (r replicaReader) mostIDs(wanted int) int {
	if !r.strict.AllowsFilters() {
		return 1
	}
	return max(1, r.strict.MostIDs(wanted))
}

// RetrieveReplica implements compare.Reader.
func (r replicaReader) RetrieveReplica(
	ctx context.Context, collection string, shard clusterapi.ShardID, ids []clusterapi.PointID, contents bool,
) ([]clusterapi.Point, error) {
	var points []clusterapi.Point
	for batch := range slices.Chunk(ids, r.mostIDs(len(ids))) {
		request := clusterapi.ScrollRequest{Limit: len(batch), WithPayload: contents, WithVector: contents, Offset: &batch[0]}
		if r.strict.AllowsFilters() {
			request.Offset, request.Filter = nil, fmt.Appendf(nil, `{"must":[{"has_id":%s}]}`, encode(batch))
		}
		page, err := r.scroll(ctx, shardName{collection, shard}, request)
		if err != nil {
			return nil, err
		}
		// Without a filter, the next point takes the place of a missing one.
		asked := map[clusterapi.PointID]bool{}
		for _, id := range batch {
			asked[id] = true
		}
		points = append(points, slices.DeleteFunc(page.Points, func(p clusterapi.Point) bool { return !asked[p.ID] })...)
	}
	return points, nil
}

// scroll waits for a rate limit, which refills within a minute.
func (r replicaReader) scroll(ctx context.Context, s shardName, request clusterapi.ScrollRequest) (clusterapi.Page, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	for {
		page, err := r.ScrollReplica(ctx, s.collection, s.id, request)
		if !clusterapi.HasStatus(err, http.StatusTooManyRequests) || wait.Sleep(ctx, time.Second) != nil {
			return page, err
		}
	}
}

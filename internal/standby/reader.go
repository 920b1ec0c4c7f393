package standby

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// replicaReader reads the points of a replica only by scrolls, because the primary's proxy passes no other request.
type replicaReader struct {
	*clusterapi.Client
	strict collectionconfig.Strict
}

func (o observation) reader(peer clusterapi.PeerID, s shardName) replicaReader {
	return replicaReader{Client: o.Peers[peer], strict: collectionconfig.StrictMode(o.config(s.collection))}
}

// RetrieveReplica implements compare.Reader.
func (r replicaReader) RetrieveReplica(
	ctx context.Context, collection string, shard clusterapi.ShardID, ids []clusterapi.PointID, contents bool,
) ([]clusterapi.Point, error) {
	var points []clusterapi.Point
	for batch := range slices.Chunk(ids, max(1, r.strict.MostIDs(len(ids)))) {
		page, err := r.ScrollReplica(ctx, collection, shard, clusterapi.ScrollRequest{
			Filter:      fmt.Appendf(nil, `{"must":[{"has_id":%s}]}`, encode(batch)),
			Limit:       len(batch),
			WithPayload: contents,
			WithVector:  contents,
		})
		if err != nil {
			return nil, err
		}
		points = append(points, page.Points...)
	}
	return points, nil
}

// sliceFilter selects one of so many parts of a shard, by a hash of the ids.
func sliceFilter(total, index int) json.RawMessage {
	return fmt.Appendf(nil, `{"must":[{"slice":{"total":%d,"index":%d}}]}`, total, index)
}

package proxychecks

import (
	"context"
	"fmt"
	"net/http"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// shards counts those of a collection, and those of which a server has an Active replica.
type shards struct{ all, active int }

// connectToAllShards returns a connection to the server for snapshots, unless its snapshot would lack shards. A snapshot has only
// the replicas of that server, and a restore skips what is missing. The request must use the connection of the check, because
// the next one may lead to another server.
func (c caller) connectToAllShards(ctx context.Context, collection string, grpc bool) (*connection, error) {
	to, err := c.connect(ctx, c.Snapshots, grpc, snapshotConnectTimeout)
	if err != nil {
		return nil, err
	}
	count := shardsOverREST
	if grpc {
		count = shardsOverGRPC
	}
	bounded, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	has, err := count(bounded, to, collection)
	if err == nil && has.active < has.all {
		err = refusal{http.StatusConflict, fmt.Sprintf("a snapshot of collection %s would be incomplete, because the server that takes it has Active replicas "+
			"of only %d of its %d shards: take a backup with `kubectl shepherd backup`, or repeat it if that server is recovering", collection, has.active, has.all)}
	}
	if err != nil && !isMissing(err) {
		to.close()
		return nil, refusedKey(err)
	}
	return to, nil
}

func shardsOverREST(ctx context.Context, to *connection, collection string) (shards, error) {
	view, err := to.rest().CollectionCluster(ctx, collection)
	has := shards{all: view.ShardCount}
	for _, replica := range view.Replicas {
		if replica.Local && replica.State == clusterapi.Active {
			has.active++
		}
	}
	return has, err
}

func shardsOverGRPC(ctx context.Context, to *connection, collection string) (shards, error) {
	var view qdrant.CollectionClusterInfoResponse
	request := &qdrant.CollectionClusterInfoRequest{CollectionName: collection}
	err := grpcwire.Call(ctx, to, to.url(), qdrant.Collections_CollectionClusterInfo_FullMethodName, request, &view)
	has := shards{all: int(view.GetShardCount())} //nolint:gosec // the ids of shards have 32 bits
	for _, replica := range view.GetLocalShards() {
		if replica.GetState() == qdrant.ReplicaState_Active {
			has.active++
		}
	}
	return has, err
}

package proxychecks

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/bounds"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// lookPatience is what the checks add to a creation. What they have not learnt by then does not hold it up.
const lookPatience = 300 * time.Millisecond

// connectToFirst chooses the server that nginx asks whether a collection exists, and gives a frozen one up as soon as nginx does.
func (c caller) connectToFirst(ctx context.Context, grpc bool) (*connection, error) {
	c.handshake = connectTimeout
	return c.connect(ctx, c.Snapshots, grpc, connectTimeout)
}

// connectForCreation refuses a new collection while a server is short of memory maps.
func (c caller) connectForCreation(ctx context.Context, asked request, grpc bool) (*connection, error) {
	if asked.skips {
		return c.connectToFirst(ctx, grpc)
	}
	full := c.maps.requireRoom(ctx, c)
	to, err := c.connectToFirst(ctx, grpc)
	if err != nil || full == nil {
		return to, err
	}
	// Applications create their collection at each start, and rely on the server's "already exists".
	exists, err := to.collectionExists(ctx, asked.collection, grpc)
	if exists {
		return to, nil
	}
	to.close()
	if err != nil {
		return nil, refusedKey(err)
	}
	return nil, full
}

func (c *connection) collectionExists(ctx context.Context, collection string, grpc bool) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	if !grpc {
		return c.rest().CollectionExists(ctx, collection)
	}
	var answer qdrant.CollectionExistsResponse
	question := &qdrant.CollectionExistsRequest{CollectionName: collection}
	err := grpcwire.Call(ctx, c, c.url(), qdrant.Collections_CollectionExists_FullMethodName, question, &answer)
	return answer.GetResult().GetExists(), err
}

// connectForShardKey refuses the shards of a collection that got its settings past the proxy. With custom sharding, the server
// first uses them for a shard key.
func (c caller) connectForShardKey(ctx context.Context, collection string, grpc bool) (*connection, error) {
	if err := c.settingsOf(ctx, collection).Check(); err != nil {
		return nil, refusal{http.StatusBadRequest, fmt.Sprintf("the proxy refuses the request, and nothing was changed: "+
			"no server can create a shard with the settings of collection %s: %v, in a new collection", collection, err)}
	}
	return c.connectToFirst(ctx, grpc)
}

// settingsOf returns none if it cannot read them in time.
func (c caller) settingsOf(ctx context.Context, collection string) (settings bounds.Collection) {
	ctx, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	to, err := c.connect(ctx, c.Snapshots, false, lookPatience/3)
	if err != nil {
		return settings
	}
	defer to.close()
	described, _ := to.rest().Describe(ctx, collection)
	delete(described.Config, "metadata")
	text, _ := json.Marshal(described.Config) // it was JSON before
	_ = json.Unmarshal(text, &settings)
	return settings
}

package connect

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

// This file has the sidecar's reads that make its server ask other peers. They must not go over REST. A connection between two peers
// belongs to the runtime that has opened it, and those of REST end as soon as the server begins to stop. The writes that gRPC still has
// in flight would then fail on healthy replicas, and the server would acknowledge the next ones alone.

func (c *Cluster) callOwn(ctx context.Context, method string, request proto.Message) error {
	return grpcwire.Call(ctx, c.ownGRPC, c.Scheme+"://"+net.JoinHostPort(c.Host(c.OwnPod), ports.GRPC), method, request, &emptypb.Empty{})
}

// ReadTwoReplicas is that of clusterapi.Client, for the server of the own pod.
func (c *Cluster) ReadTwoReplicas(ctx context.Context, collection string, shardKeys []json.RawMessage) error {
	request := &qdrant.GetPoints{
		CollectionName: collection, Ids: []*qdrant.PointId{qdrant.NewIDNum(0)}, WithPayload: qdrant.NewWithPayload(false),
		ReadConsistency: qdrant.NewReadConsistencyFactor(2),
	}
	var keys []*qdrant.ShardKey
	for _, text := range shardKeys {
		key, err := shardKey(text)
		if err != nil {
			return fmt.Errorf("reading two replicas of collection %s: the shard key %s: %w", collection, text, err)
		}
		keys = append(keys, key)
	}
	if len(keys) > 0 {
		request.ShardKeySelector = &qdrant.ShardKeySelector{ShardKeys: keys}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		c.outwaitRefusal(ctx, collection)
	}()
	return c.callOwn(ctx, qdrant.Points_Get_FullMethodName, request)
}

// refusalTime is far more than a server with CPU time needs for a refusal.
const refusalTime = 100 * time.Millisecond

// outwaitRefusal returns when a refusal would have come. A read that is not refused can wait for a silent replica, under a lock
// that each change of a replica's state needs, and searches queue behind that change. A busy server refuses late, so the wait
// follows a later call that passes the same queue and the same locks, and asks no other peer.
func (c *Cluster) outwaitRefusal(ctx context.Context, collection string) {
	if wait.Sleep(ctx, refusalTime) != nil {
		return
	}
	began := time.Now()
	if c.callOwn(ctx, qdrant.Collections_CollectionClusterInfo_FullMethodName, &qdrant.CollectionClusterInfoRequest{CollectionName: collection}) != nil {
		<-ctx.Done()
		return
	}
	_ = wait.Sleep(ctx, time.Since(began))
}

func shardKey(text json.RawMessage) (*qdrant.ShardKey, error) {
	if number, err := strconv.ParseUint(string(text), 10, 64); err == nil {
		return qdrant.NewShardKeyNum(number), nil
	}
	var keyword string
	err := json.Unmarshal(text, &keyword)
	return qdrant.NewShardKeyKeyword(keyword), err
}

package connect

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// This file has the sidecar's reads that make its server ask other peers. They must not go over REST. A connection between two peers
// belongs to the runtime that has opened it, and those of REST end as soon as the server begins to stop. The writes that gRPC still has
// in flight would then fail on healthy replicas, and the server would acknowledge the next ones alone.

type field = grpcwire.Field

func (c *Cluster) callOwn(ctx context.Context, method string, request ...field) ([]field, error) {
	return grpcwire.Call(ctx, c.ownGRPC, c.Scheme+"://"+net.JoinHostPort(c.Host(c.OwnPod), grpcPort), method, grpcwire.Encode(request...))
}

const collectionField = 1

// ReadTwoReplicas is that of clusterapi.Client, for the server of the own pod.
func (c *Cluster) ReadTwoReplicas(ctx context.Context, collection string, shardKeys []json.RawMessage) error {
	const idsField, payloadField, consistencyField, selectorField = 2, 4, 6, 7
	const numField, enableField, factorField, keysField = 1, 1, 2, 1
	request := []field{
		{Number: collectionField, Bytes: []byte(collection)},
		{Number: idsField, Bytes: grpcwire.Encode(field{Number: numField})},
		{Number: payloadField, Bytes: grpcwire.Encode(field{Number: enableField})},
		{Number: consistencyField, Bytes: grpcwire.Encode(field{Number: factorField, Integer: 2})},
	}
	var keys []field
	for _, text := range shardKeys {
		key, err := shardKey(text)
		if err != nil {
			return fmt.Errorf("reading two replicas of collection %s: the shard key %s: %w", collection, text, err)
		}
		keys = append(keys, field{Number: keysField, Bytes: grpcwire.Encode(key)})
	}
	if len(keys) > 0 {
		request = append(request, field{Number: selectorField, Bytes: grpcwire.Encode(keys...)})
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		c.outwaitRefusal(ctx, collection)
	}()
	_, err := c.callOwn(ctx, "/qdrant.Points/Get", request...)
	return err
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
	if _, err := c.callOwn(ctx, "/qdrant.Collections/CollectionClusterInfo", field{Number: collectionField, Bytes: []byte(collection)}); err != nil {
		<-ctx.Done()
		return
	}
	_ = wait.Sleep(ctx, time.Since(began))
}

func shardKey(text json.RawMessage) (field, error) {
	const keywordField, numberField = 1, 2
	if number, err := strconv.ParseUint(string(text), 10, 64); err == nil {
		return field{Number: numberField, Integer: number}, nil
	}
	var keyword string
	err := json.Unmarshal(text, &keyword)
	return field{Number: keywordField, Bytes: []byte(keyword)}, err
}

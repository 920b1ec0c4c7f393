package collections

import (
	"context"
	"errors"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

// CheckNotOptimizing asks every replica, because a peer reports only one of each shard in the status of a collection. An update
// of a collection cancels its optimizations, and Qdrant 1.19.0 then undoes the updates and deletes since they began.
// The error names all replicas that may be optimizing.
func CheckNotOptimizing(ctx context.Context, peers clusterclient.Peers, name string) error {
	return checkReplicas(ctx, peers, name, false)
}

// CheckIdle also fails for queued writes: they may start an optimizer, and be undone. It can fail for as long as clients write.
func CheckIdle(ctx context.Context, peers clusterclient.Peers, name string) error {
	return checkReplicas(ctx, peers, name, true)
}

func checkReplicas(ctx context.Context, peers clusterclient.Peers, name string, queueCounts bool) error {
	var busy []error
	err := peers.EachSettledReplica(ctx, name, func(peer *clusterapi.Client, shard clusterapi.ShardID) error {
		status, err := peer.ReplicaStatus(ctx, name, shard)
		if err != nil {
			return err
		}
		// Without threads, a replica stays yellow, and no optimizer runs.
		off := status.NoOptimizers && status.Status == "yellow"
		if status.Optimizing() && !off {
			busy = append(busy, fmt.Errorf("shard %d is optimizing at %s (%s)", shard, peer.URL(), status.Status))
		}
		if queueCounts && status.Queue.Length > 0 {
			busy = append(busy, fmt.Errorf("shard %d has queued writes at %s", shard, peer.URL()))
		}
		return nil
	})
	return errors.Join(append(busy, err)...)
}

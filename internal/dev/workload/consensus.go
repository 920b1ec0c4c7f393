package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// consensusTimedOut reports whether a server has given up waiting for the consensus, as it does after 10 s. The
// operation stays in the queue, so the cluster may still apply it.
func consensusTimedOut(err error) bool {
	return err != nil && strings.Contains(err.Error(), "Waiting for consensus operation commit failed")
}

// awaitCreated waits until a collection exists and all of its replicas are Active. While it does not exist, the request is
// sent again, because an election drops a proposal.
func awaitCreated(ctx context.Context, client *qdrant.Client, request *qdrant.CreateCollection) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	return wait.Until(ctx, "the consensus", wait.Options{}, func(ctx context.Context) error {
		info, err := client.GetCollectionClusterInfo(ctx, request.GetCollectionName())
		if status.Code(err) == codes.NotFound {
			return client.CreateCollection(ctx, request)
		}
		if err != nil {
			return err
		}
		var states []qdrant.ReplicaState
		for _, replica := range info.GetLocalShards() {
			states = append(states, replica.GetState())
		}
		for _, replica := range info.GetRemoteShards() {
			states = append(states, replica.GetState())
		}
		if slices.ContainsFunc(states, func(state qdrant.ReplicaState) bool { return state != qdrant.ReplicaState_Active }) {
			return fmt.Errorf("the replicas are %v", states)
		}
		return nil
	})
}

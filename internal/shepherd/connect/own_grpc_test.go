package connect

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
)

// queuing is a server whose calls wait in a queue. Its reads are then refused, or wait for a silent replica.
type queuing struct {
	qdrant.UnimplementedCollectionsServer
	queue   time.Duration
	refuses bool
}

func (q queuing) CollectionClusterInfo(ctx context.Context, _ *qdrant.CollectionClusterInfoRequest) (*qdrant.CollectionClusterInfoResponse, error) {
	return &qdrant.CollectionClusterInfoResponse{}, wait.Sleep(ctx, q.queue)
}

func (q queuing) read(_ any, stream grpc.ServerStream) error {
	if !q.refuses {
		<-stream.Context().Done()
	}
	_ = wait.Sleep(stream.Context(), q.queue)
	return status.Error(codes.Internal, "The replica set for shard 3 on peer 7 does not have enough active replicas")
}

func TestTheReadOfTwoReplicasEndsEarlyAndMissesNoRefusal(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		queuing
		took time.Duration
	}{
		"a refusal":                    {queuing{refuses: true}, 0},
		"one of a busy server":         {queuing{refuses: true, queue: 2 * time.Second}, 2 * time.Second},
		"a silent replica":             {queuing{}, refusalTime},
		"the same, with a busy server": {queuing{queue: time.Second}, refusalTime + 2*time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			listener, server := bufconn.Listen(1<<16), grpc.NewServer(grpc.UnknownServiceHandler(c.read))
			qdrant.RegisterCollectionsServer(server, c.queuing)
			go func() { _ = server.Serve(listener) }()
			defer server.Stop()
			dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return listener.DialContext(ctx) }
			own, err := New(Config{Scheme: "http", Domain: "peers", OwnPod: "q-0", Keys: apikeys.Fixed(""), Dial: dial})
			require.NoError(t, err)

			began := time.Now()
			_, refused := clusterapi.ShardWithTooFewReplicas(own.ReadTwoReplicas(t.Context(), "docs", nil))
			assert.Equal(t, c.refuses, refused, name)
			assert.Equal(t, c.took, time.Since(began), name)
		})
	}
}

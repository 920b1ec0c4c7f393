package workload_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
)

const slowConsensus = "Service internal error: Waiting for consensus operation commit failed. Timeout set at: 10 seconds"

// TestDropOutlastsASlowConsensus: Given a server that twice gives up waiting for the consensus; When a collection is
// dropped; Then it is gone. Any other error is returned at once.
func TestDropOutlastsASlowConsensus(t *testing.T) {
	t.Parallel()
	server := qdranttest.Start(t, 1, qdranttest.Options{}).Server(0)
	client, err := workload.Connect(server.GRPC(), "", nil)
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	require.NoError(t, workload.Create(t.Context(), client, workload.Words("words", 1, 1)))

	server.FailCalls(qdranttest.CallFault{Method: "Collections/Delete", Times: 1, Code: codes.Internal, Message: "disk error"})
	require.ErrorContains(t, workload.Drop(t.Context(), client, "words"), "disk error")

	server.FailCalls(qdranttest.CallFault{Method: "Collections/Delete", Times: 2, Code: codes.Internal, Message: slowConsensus})
	require.NoError(t, workload.Drop(t.Context(), client, "words"))
	there, err := client.CollectionExists(t.Context(), "words")
	require.NoError(t, err)
	require.False(t, there)
}

// TestCreateOutlastsASlowConsensus: Given a server that gives up waiting for the consensus, which then commits; When a
// collection is created; Then that succeeds. Any other error is returned at once.
func TestCreateOutlastsASlowConsensus(t *testing.T) {
	t.Parallel()
	server := qdranttest.Start(t, 1, qdranttest.Options{}).Server(0)
	client, err := workload.Connect(server.GRPC(), "", nil)
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })

	server.FailCalls(qdranttest.CallFault{Method: "Collections/Create", Times: 1, Code: codes.Internal, Message: "disk error"})
	require.ErrorContains(t, workload.Create(t.Context(), client, workload.Words("words", 1, 1)), "disk error")

	server.FailCalls(qdranttest.CallFault{Method: "Collections/Create", Times: 1, Late: true, Code: codes.Internal, Message: slowConsensus})
	require.NoError(t, workload.Create(t.Context(), client, workload.Words("words", 1, 1)))

	server.FailCalls(qdranttest.CallFault{Method: "Collections/Create", Times: 2, Code: codes.Internal, Message: slowConsensus})
	require.NoError(t, workload.Create(t.Context(), client, workload.Words("dropped", 1, 1)), "an election has dropped the proposal")
}

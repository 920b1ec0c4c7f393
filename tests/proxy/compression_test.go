package proxy

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	_ "google.golang.org/grpc/encoding/gzip" // the client then accepts it, as Python's does
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/stats"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// lastAnswer keeps whether the last answer of a gRPC connection was compressed.
type lastAnswer struct{ compressed bool }

func (a *lastAnswer) HandleRPC(_ context.Context, event stats.RPCStats) {
	if answer, is := event.(*stats.InPayload); is {
		a.compressed = answer.CompressedLength < answer.Length
	}
}

func (*lastAnswer) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (*lastAnswer) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (*lastAnswer) HandleConn(context.Context, stats.ConnStats)                       {}

func TestScrollsAreCompressedAndSearchesAreNot(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), "")
	url := "http://" + n.REST + "/collections/c"
	resttest.OK(t, key, "PUT", url, `{"vectors": {"size": 1, "distance": "Dot"}}`)
	resttest.OK(t, key, "PUT", url+"/points?wait=true", fmt.Sprintf(`{"points": [{"id": 1, "vector": [1], "payload": {"text": %q}}]}`, strings.Repeat("word ", 1000)))
	for path, want := range map[string]string{"scroll": "gzip", "query": ""} {
		answer := call(t, http.DefaultClient, "POST", url+"/points/"+path, strings.NewReader(`{"with_payload": true}`), "Content-Type", "application/json", "Accept-Encoding", "gzip")
		assert.Equal(t, http.StatusOK, answer.StatusCode)
		assert.Equal(t, want, answer.Header.Get("Content-Encoding"), path)
	}

	var last lastAnswer
	connection, err := grpc.NewClient(n.GRPC, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithStatsHandler(&last))
	require.NoError(t, err)
	defer func() { assert.NoError(t, connection.Close()) }()
	ctx, points := metadata.AppendToOutgoingContext(t.Context(), "api-key", key), qdrant.NewPointsClient(connection)
	_, err = points.Scroll(ctx, &qdrant.ScrollPoints{CollectionName: "c", WithPayload: qdrant.NewWithPayload(true)})
	require.NoError(t, err)
	assert.True(t, last.compressed, "Scroll")
	_, err = points.Query(ctx, &qdrant.QueryPoints{CollectionName: "c", WithPayload: qdrant.NewWithPayload(true)})
	require.NoError(t, err)
	assert.False(t, last.compressed, "Query")
}

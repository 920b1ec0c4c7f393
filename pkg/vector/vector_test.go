package vector

import (
	"context"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	client "github.com/qdrant-shepherd/shepherd/client/vector"
)

type file struct {
	ID    uint64    `vector:",id"`
	V     []float32 `vector:",vector,size=1"`
	Bytes int       `vector:"size"`
}

func TestWhatDiffersFromTheClient(t *testing.T) {
	t.Parallel()
	var ef uint64
	observe := func(ctx context.Context, method string, request, reply any, c *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if query, is := request.(*qdrant.QueryPoints); is {
			ef = query.GetParams().GetHnswEf()
		}
		return invoke(ctx, method, request, reply, c, options...)
	}
	server := qdranttest.Start(t, 1, qdranttest.Options{Version: "1.16.3"})
	db, err := Connect(t.Context(), Config{Target: server.Target(), DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(observe)}})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	files, err := Open[file](t.Context(), db, "files")
	require.NoError(t, err)
	one := file{ID: 1, V: []float32{1}, Bytes: 7}
	require.NoError(t, files.Upsert(t.Context(), one))
	require.ErrorContains(t, files.Insert(t.Context(), one), "need Qdrant 1.17")

	hits, err := files.Search(t.Context(), Nearest(one.V), Where("size").Is(7))
	require.NoError(t, err)
	assert.Len(t, hits, 1)
	assert.EqualValues(t, 512, ef)

	missing, err := client.ParseID("2")
	require.NoError(t, err)
	_, err = files.WithOrdering(WriteWeak).One(t.Context(), missing)
	require.ErrorIs(t, err, ErrNotFound)
	_, err = files.Search(t.Context(), NearestID(missing))
	require.ErrorIs(t, err, ErrNotFound)
	_, err = files.Collection.One(t.Context(), missing)
	assert.NotErrorIs(t, err, ErrNotFound)
}

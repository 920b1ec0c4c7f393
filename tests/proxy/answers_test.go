package proxy

import (
	"math"
	"net/http"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// TestALongErrorReachesTheClient: the server names each wrong point of a batch, in a header.
func TestALongErrorReachesTheClient(t *testing.T) {
	t.Parallel()
	i := install(t, "wal: {capacityMb: 1}")
	i.must(t, "PUT", "/collections/c?timeout=60", `{"vectors": {"size": 1, "distance": "Dot"}, "shard_number": 1}`)
	upsert := func(points int) error {
		request := &qdrant.UpsertPoints{CollectionName: "c", Wait: new(true)}
		for id := range points {
			request.Points = append(request.Points, &qdrant.PointStruct{Id: qdrant.NewIDNum(uint64(id)), Vectors: qdrant.NewVectors(float32(math.NaN()))})
		}
		_, err := i.grpcClient(t).Upsert(t.Context(), request)
		return err
	}
	err := upsert(256)
	assert.Equal(t, codes.InvalidArgument, status.Code(err), "%.200v", err)
	assert.Greater(t, len(err.Error()), 4<<10)

	err = upsert(3000)
	assert.Equal(t, codes.Unknown, status.Code(err), "a client must not repeat it: %.200v", err)
	assert.ErrorContains(t, err, "send a smaller batch")
}

// TestAnAliasWithASlashIsLikeAnyName: a server of 1.21 refuses that name in most paths, but the proxy must not depend on that.
func TestAnAliasWithASlashIsLikeAnyName(t *testing.T) {
	t.Parallel()
	n := start(t, serve(t), fourPlaces)
	n.fill(t, aWrite, key)
	n.fill(t, aSearch, key)
	for request, want := range map[string]int{
		"PUT /points?wait=true": http.StatusTooManyRequests, "POST /points/query": http.StatusTooManyRequests, "GET /points/1": http.StatusTooManyRequests,
		"POST /cluster": http.StatusForbidden,
	} {
		method, path, _ := strings.Cut(request, " ")
		for _, name := range []string{"docs", "team%2Fdocs", "team%2fpoints"} {
			assert.Equal(t, want, call(t, http.DefaultClient, method, "http://"+n.REST+"/collections/"+name+path, nil).StatusCode, "%s of %s", request, name)
		}
	}
}

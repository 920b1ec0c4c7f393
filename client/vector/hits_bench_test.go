package vector

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

type benchmarkHit struct {
	ID     uint64    `vector:",id"`
	Vector []float32 `vector:",vector,unnamed,size=100"`
	Word   string    `vector:"word"`
	Rank   int64     `vector:"rank"`
}

// BenchmarkHits compares a typed search with go-client and a loop that fills the same structs, against a server that
// only sends prepared bytes.
func BenchmarkHits(b *testing.B) {
	query := make([]float32, 100)
	query[0] = 1
	for _, hits := range []int{10, 1000} {
		address := serveHits(b, hits)
		run := func(client string, search func() (int, error)) {
			b.Run(fmt.Sprintf("hits=%d/client=%s", hits, client), func(b *testing.B) {
				b.ReportAllocs()
				before := processorTime(b)
				for b.Loop() {
					if found, err := search(); err != nil || found != hits {
						b.Fatal(found, err)
					}
				}
				b.ReportMetric(float64(processorTime(b)-before)/float64(b.N*hits), "cpu-ns/hit")
			})
		}
		raw, err := qdrant.NewClient(&qdrant.Config{Host: "127.0.0.1", Port: address.Port, PoolSize: 1, SkipCompatibilityCheck: true})
		require.NoError(b, err)
		run("go-client", func() (int, error) {
			ctx, cancel := context.WithTimeout(b.Context(), 10*time.Second)
			defer cancel()
			points, err := raw.Query(ctx, &qdrant.QueryPoints{
				CollectionName: "words", Query: qdrant.NewQuery(query...), Limit: new(uint64(hits)),
				Params: &qdrant.SearchParams{HnswEf: new(uint64(128))}, WithPayload: qdrant.NewWithPayload(true),
			})
			found := make([]benchmarkHit, len(points))
			for i, p := range points {
				found[i] = benchmarkHit{ID: p.Id.GetNum(), Word: p.Payload["word"].GetStringValue(), Rank: p.Payload["rank"].GetIntegerValue()}
			}
			return len(found), err
		})
		require.NoError(b, raw.Close())

		db, err := Connect(b.Context(), Config{Target: address.String()})
		require.NoError(b, err)
		words, err := Open[benchmarkHit](b.Context(), db, "words")
		require.NoError(b, err)
		run("ours", func() (int, error) {
			found, err := words.Search(b.Context(), Nearest(query), Limit(hits))
			return len(found), err
		})
		require.NoError(b, db.Close())
	}
}

func serveHits(b *testing.B, hits int) *net.TCPAddr {
	b.Helper()
	found := &qdrant.QueryResponse{}
	for i := range hits {
		found.Result = append(found.Result, &qdrant.ScoredPoint{Id: qdrant.NewIDNum(uint64(i)), Score: 0.5, Payload: qdrant.NewValueMap(map[string]any{"word": "example", "rank": i})})
	}
	vectors := qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: 100, Distance: qdrant.Distance_Cosine})
	answers := map[string][]byte{}
	for method, answer := range map[string]proto.Message{
		"/qdrant.Qdrant/HealthCheck":           &qdrant.HealthCheckReply{Version: "1.19.0"},
		"/qdrant.Collections/CollectionExists": &qdrant.CollectionExistsResponse{Result: &qdrant.CollectionExists{Exists: true}},
		"/qdrant.Collections/Get":              &qdrant.GetCollectionInfoResponse{Result: &qdrant.CollectionInfo{Config: &qdrant.CollectionConfig{Params: &qdrant.CollectionParams{VectorsConfig: vectors}}}},
		"/qdrant.Points/Query":                 found,
	} {
		var err error
		answers[method], err = proto.Marshal(answer)
		require.NoError(b, err)
	}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		var message emptypb.Empty
		if err := stream.RecvMsg(&message); err != nil {
			return err
		}
		method, _ := grpc.MethodFromServerStream(stream)
		message.ProtoReflect().SetUnknown(answers[method])
		return stream.SendMsg(&message)
	}))
	listener, err := new(net.ListenConfig).Listen(b.Context(), "tcp", "127.0.0.1:0")
	require.NoError(b, err)
	go func() { _ = server.Serve(listener) }()
	b.Cleanup(server.Stop)
	return listener.Addr().(*net.TCPAddr)
}

package command

import (
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// startOldServer answers with the fields that versions before 1.16 set. Without a version, it allows only what 1.7 allows a
// read-only key.
//
//nolint:staticcheck // those fields are deprecated
func startOldServer(t *testing.T, version string) string {
	dense := &qdrant.VectorParams{Size: 2, Distance: qdrant.Distance_Dot}
	multi := &qdrant.VectorParams{Size: 2, Distance: qdrant.Distance_Dot, MultivectorConfig: &qdrant.MultiVectorConfig{}}
	params := &qdrant.CollectionParams{
		ShardNumber: 1, VectorsConfig: qdrant.NewVectorsConfigMap(map[string]*qdrant.VectorParams{"d": dense, "m": multi}),
		SparseVectorsConfig: qdrant.NewSparseVectorsConfig(map[string]*qdrant.SparseVectorParams{"s": {}}),
	}
	vectors := &qdrant.NamedVectorsOutput{Vectors: map[string]*qdrant.VectorOutput{
		"d": {Data: []float32{1, 2}},
		"m": {Data: []float32{3, 4, 5, 6}, VectorsCount: new(uint32(2))},
		"s": {Data: []float32{7}, Indices: &qdrant.SparseIndices{Data: []uint32{8}}},
	}}
	points := []*qdrant.RetrievedPoint{{Id: qdrant.NewIDNum(1), Vectors: &qdrant.VectorsOutput{VectorsOptions: &qdrant.VectorsOutput_Vectors{Vectors: vectors}}}}
	answers := map[string]proto.Message{
		"/qdrant.Collections/List": &qdrant.ListCollectionsResponse{Collections: []*qdrant.CollectionDescription{{Name: "docs"}}},
		"/qdrant.Collections/Get":  &qdrant.GetCollectionInfoResponse{Result: &qdrant.CollectionInfo{Config: &qdrant.CollectionConfig{Params: params}}},
		"/qdrant.Points/Scroll":    &qdrant.ScrollResponse{Result: points},
		"/qdrant.Points/Get":       &qdrant.GetResponse{Result: points},
		"/qdrant.Points/Count":     &qdrant.CountResponse{Result: &qdrant.CountResult{Count: 1}},
	}
	if version != "" {
		answers["/qdrant.Qdrant/HealthCheck"] = &qdrant.HealthCheckReply{Version: version}
	}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		if answers[method] == nil {
			return status.Error(codes.PermissionDenied, "Invalid api-key")
		}
		return stream.SendMsg(answers[method])
	}))
	return serveGRPC(t, server)
}

func TestAnOldServerIsRead(t *testing.T) {
	for _, version := range []string{"", "1.7.0", "1.15.5"} {
		old, to := desk{t: t, target: startOldServer(t, version)}, startInProcess(t)
		old.refuses("migrate --to "+to.target, "--no-aliases")
		assert.Contains(t, old.line("migrate --no-aliases --yes --to "+to.target), "both sides are equal")
		old.line("copy docs copied --to " + to.target)
		old.line("export docs docs.parquet")
		to.line("load docs.parquet --collection loaded")
		for _, name := range []string{"docs", "copied", "loaded"} {
			assert.Regexp(t, `"d":\[1,2\].*"m":\[\[3,4\],\[5,6\]\].*"indices":\[8\],"values":\[7\]`, to.does("export", name, "-"))
		}
		old.refuses("copy docs beside", "can only be read")
		old.refuses("export docs - --slice 1/2", "without a filter")
	}
	desk{t: t, target: startOldServer(t, "1.6.1")}.refuses("export docs -", "needs 1.7")
}

package vector

import (
	"context"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// oldestToRead is the first version with sparse vectors and shard keys.
var oldestToRead = version{1, 7}

// oldCalls have the same field numbers in the API definitions of every version from oldestToRead on.
var oldCalls = []string{
	qdrant.Qdrant_HealthCheck_FullMethodName,
	qdrant.Collections_List_FullMethodName,
	qdrant.Collections_Get_FullMethodName,
	qdrant.Collections_ListAliases_FullMethodName,
	qdrant.Collections_CollectionClusterInfo_FullMethodName,
	qdrant.Points_Get_FullMethodName,
	qdrant.Points_Scroll_FullMethodName,
	qdrant.Points_Count_FullMethodName,
}

// OldServer reports whether the server is accepted only because of Config.ReadOldServer.
func (db *DB) OldServer() bool { return db.oldServer }

// adaptToOldServer refuses what an old server could misread, because it ignores the fields that it does not know.
func (db *DB) adaptToOldServer(
	ctx context.Context, method string, request, reply any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	if !db.oldServer {
		return invoke(ctx, method, request, reply, connection, options...)
	}
	if !slices.Contains(oldCalls, method) || hasFilter(request) {
		return invalidf("a server before version %s can only be read, and without a filter: move its data to a newer one first", oldest)
	}
	if err := invoke(ctx, method, request, reply, connection, options...); err != nil {
		return err
	}
	points, hasPoints := reply.(interface {
		GetResult() []*qdrant.RetrievedPoint
	})
	if !hasPoints {
		return nil
	}
	for _, point := range points.GetResult() {
		convertOldVector(point.GetVectors().GetVector())
		for _, named := range point.GetVectors().GetVectors().GetVectors() {
			convertOldVector(named)
		}
	}
	return nil
}

func hasFilter(request any) bool {
	filtered, is := request.(interface{ GetFilter() *qdrant.Filter })
	return is && proto.Size(filtered.GetFilter()) > 0
}

// convertOldVector moves a vector from the fields of an old server into those that the codec reads.
//
//nolint:staticcheck // such a server sets only the deprecated fields
func convertOldVector(v *qdrant.VectorOutput) {
	switch {
	case v == nil || v.GetVector() != nil:
	case v.GetIndices() != nil:
		v.Vector = &qdrant.VectorOutput_Sparse{Sparse: &qdrant.SparseVector{Indices: v.GetIndices().GetData(), Values: v.GetData()}}
	case v.GetVectorsCount() > 0:
		v.Vector = &qdrant.VectorOutput_MultiDense{MultiDense: v.GetMultiVector()}
	default:
		v.Vector = &qdrant.VectorOutput_Dense{Dense: v.GetDenseVector()}
	}
}

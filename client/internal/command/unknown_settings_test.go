package command

import (
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

// forwardWith serves a cluster at another address, and changes its descriptions of collections.
func forwardWith(t *testing.T, to *grpc.ClientConn, change func(*qdrant.CollectionInfo)) string {
	return forward(t, to, func(string) {}, change)
}

// forward also calls before with the method of each call.
func forward(t *testing.T, to *grpc.ClientConn, before func(method string), change func(*qdrant.CollectionInfo)) string {
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		request := &emptypb.Empty{}
		if err := stream.RecvMsg(request); err != nil {
			return err
		}
		before(method)
		var response proto.Message = &emptypb.Empty{}
		if method == "/qdrant.Collections/Get" {
			response = &qdrant.GetCollectionInfoResponse{}
		}
		if err := to.Invoke(stream.Context(), method, request, response); err != nil {
			return err
		}
		if described, is := response.(*qdrant.GetCollectionInfoResponse); is {
			change(described.GetResult())
		}
		return stream.SendMsg(response)
	}))
	return serveGRPC(t, server)
}

func TestSettingsOfANewerServerAreNamed(t *testing.T) {
	other, s := startInProcess(t), startInProcess(t)
	writeLines(t, "rows.jsonl", randomVectors(3, 2))
	s.line("load rows.jsonl --collection a --index lang:keyword")
	assert.NotContains(t, s.line("export a a.jsonl")+s.line("copy a same"), "WARNING")

	newField := protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1)
	newer := s.desk
	newer.target = forwardWith(t, s.db.Raw().GetConnection(), func(info *qdrant.CollectionInfo) {
		info.GetConfig().GetParams().ProtoReflect().SetUnknown(newField)
		if index := info.GetPayloadSchema()["lang"]; index != nil {
			index.Params = qdrant.NewPayloadIndexParamsKeyword(&qdrant.KeywordIndexParams{})
			index.GetParams().GetKeywordIndexParams().ProtoReflect().SetUnknown(newField)
		}
	})
	const named = `field 99 of config.params, field 99 of payload_schema["lang"].params.keyword_index_params;`
	assert.Contains(t, newer.line("export a a.jsonl"), named)
	copied := newer.line("copy a b")
	assert.Contains(t, copied, "carry over: field 99 of config.params;")
	assert.NotContains(t, copied, "payload_schema")
	info, err := s.db.Raw().GetCollectionInfo(t.Context(), "b")
	require.NoError(t, err)
	assert.EqualValues(t, newField, info.GetPayloadSchema()["lang"].GetParams().GetKeywordIndexParams().ProtoReflect().GetUnknown())
	older := forwardWith(t, other.db.Raw().GetConnection(), func(info *qdrant.CollectionInfo) {
		if index := info.GetPayloadSchema()["lang"]; index != nil {
			index.GetParams().GetKeywordIndexParams().ProtoReflect().SetUnknown(nil)
		}
	})
	for _, line := range []string{"copy b lesser --to ", "migrate b --to "} {
		assert.Contains(t, s.line(line+older), `field 99 of payload_schema["lang"].keyword_index_params: 0x980601 -> not set`, "the server drops it")
	}
	assert.Contains(t, s.line("load a.jsonl --collection c"), named, "the file remembers what it lacks")
}

package vector

import (
	"encoding/json"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// addedMark is the key in the metadata of a collection that has the type of each index which shepherd has added for a filter.
const addedMark = "shepherd-indexes-v1"

// addedParams are those of shepherd's indexes. One with others has been replaced since.
var addedParams = map[string]*qdrant.PayloadIndexParams{
	"keyword": qdrant.NewPayloadIndexParamsKeyword(&qdrant.KeywordIndexParams{}),
	"integer": qdrant.NewPayloadIndexParamsInt(&qdrant.IntegerIndexParams{Lookup: new(true), Range: new(false)}),
	"float":   qdrant.NewPayloadIndexParamsFloat(&qdrant.FloatIndexParams{}),
	"bool":    qdrant.NewPayloadIndexParamsBool(&qdrant.BoolIndexParams{}),
}

// existingIndex returns the index of a field. One that shepherd has added counts as none unless it is the wanted one, so that a
// program can take up the tag later, and its own index replaces that.
func existingIndex(wanted codec.IndexField, info *qdrant.CollectionInfo) *qdrant.PayloadSchemaInfo {
	there := info.GetPayloadSchema()[wanted.Path]
	var added map[string]string
	_ = json.Unmarshal([]byte(info.GetConfig().GetMetadata()[addedMark].GetStringValue()), &added) // any other value names none
	if params := addedParams[added[wanted.Path]]; params != nil && proto.Equal(there.GetParams(), params) && !proto.Equal(params, wanted.Params()) {
		return nil
	}
	return there
}

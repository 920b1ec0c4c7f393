package vector

import (
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

func TestATagReplacesOnlyAnIndexThatShepherdHasAdded(t *testing.T) {
	type tagged struct {
		ID    uint64 `vector:",id"`
		Year  int    `vector:",index"`
		Pages int    `vector:",index"`
	}
	c := storiesOf(t, 1, 1)[0]
	for field, kind := range map[string]qdrant.FieldType{"year": qdrant.FieldType_FieldTypeFloat, "pages": qdrant.FieldType_FieldTypeInteger} {
		request := indexRequest(c.name, codec.IndexField{Path: field, Kind: kind})
		request.FieldIndexParams = addedParams[map[string]string{"year": "float", "pages": "integer"}[field]]
		_, err := c.db.Raw().CreateFieldIndex(t.Context(), request)
		require.NoError(t, err)
	}
	_, err := Open[tagged](t.Context(), c.db, c.name)
	require.ErrorContains(t, err, "year: indexed as Float instead of Integer")

	mark := qdrant.NewValueMap(map[string]any{addedMark: `{"pages": "integer", "year": "float"}`})
	require.NoError(t, c.db.Raw().UpdateCollection(t.Context(), &qdrant.UpdateCollection{CollectionName: c.name, Metadata: mark}))
	_, err = Open[tagged](t.Context(), c.db, c.name)
	require.NoError(t, err)
	info, err := c.Info(t.Context())
	require.NoError(t, err)
	for _, field := range []string{"year", "pages"} {
		assert.True(t, info.Raw.GetPayloadSchema()[field].GetParams().GetIntegerIndexParams().GetRange(), field)
	}
}

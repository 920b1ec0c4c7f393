package payloadpath_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/fieldsample"
	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func TestAPathFindsWhatAFilterOfTheServerFinds(t *testing.T) {
	t.Parallel()
	payloads := []string{
		`{"a": "x"}`, `{"a": ["y", "x"]}`, `{"a": [["x"], "y"]}`, `{"a": {"b": "x"}}`, `{"a": {"b": ["x"]}}`, `{"a": [{"b": "x"}, {"b": "y"}]}`,
		`{"a": [{"b": "y"}, {"b": ["x"]}]}`, `{"a": [[{"b": "x"}]]}`, `{"a": [null, {"b": null}, {"b": "x"}]}`, `{"a.b": "x"}`, `{"a": {"0": {"b": "x"}}}`,
	}
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true}).Servers[0]
	db, err := vector.Connect(t.Context(), vector.Config{Target: server.GRPC()})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	require.NoError(t, db.Raw().CreateCollection(t.Context(), &qdrant.CreateCollection{CollectionName: "c"}))
	stored := make([]map[string]any, len(payloads))
	for id, text := range payloads {
		require.NoError(t, json.Unmarshal([]byte(text), &stored[id]))
		point := &qdrant.PointStruct{Id: qdrant.NewIDNum(uint64(id)), Vectors: qdrant.NewVectorsMap(nil), Payload: qdrant.NewValueMap(stored[id])}
		_, err := db.Raw().Upsert(t.Context(), &qdrant.UpsertPoints{CollectionName: "c", Points: []*qdrant.PointStruct{point}, Wait: new(true)})
		require.NoError(t, err)
	}
	for _, field := range []string{"a", "a[]", "a[0]", "a[1]", "a.b", "a[0].b", "a[1].b", "a[9].b", "a[].b", "a[].b[]", "a[][].b", "a[0][0]", `"a.b"`, `"a".b`, "a.0.b"} {
		require.True(t, payloadpath.Valid(field), field)
		path := payloadpath.Parse(field)
		points, err := db.Raw().Scroll(t.Context(), &qdrant.ScrollPoints{
			CollectionName: "c", Limit: new(uint32(100)), WithPayload: qdrant.NewWithPayloadInclude(path.Selector()),
			Filter: &qdrant.Filter{Must: []*qdrant.Condition{qdrant.NewMatch(field, "x")}},
		})
		require.NoError(t, err, field)
		var got, want []string
		for _, point := range points {
			want = append(want, payloads[point.GetId().GetNum()])
			assert.Contains(t, fmt.Sprint(point.GetPayload()), `"x"`, "the selector of %s", field)
		}
		for id, payload := range stored {
			if slices.ContainsFunc(fieldsample.Elements(path.Values(payload)), func(value any) bool { return value == "x" }) {
				got = append(got, payloads[id])
			}
		}
		assert.Equal(t, want, got, field)
	}
}

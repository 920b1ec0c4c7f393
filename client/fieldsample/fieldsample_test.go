package fieldsample

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestConditions(t *testing.T) {
	t.Parallel()
	var payloads []map[string]any
	for i := range 100 {
		team := "most"
		if i < 30 {
			team = []string{"tenth", "fifth", "fifth"}[i%3]
		}
		payloads = append(payloads, map[string]any{
			"team": team, "n": int64(i), "day": fmt.Sprintf("20%02d-01-01", i), "title": "the " + team, "at": map[string]any{"lat": float64(i) / 2},
		})
	}
	for _, c := range []struct {
		field, indexType string
		number           int
		first            string
	}{
		{"team", "keyword", 2, `"match": {"value": "tenth"}`},
		{"title", "text", 2, `"match": {"text": "tenth"}`},
		{"n", "integer", 1, `"match": {"value": 0}`},
		{"n", "float", 3, `"range": {"gte": 48, "lte": 52}`},
		{"day", "datetime", 3, `"range": {"gte": "2048-01-01", "lte": "2052-01-01"}`},
		{"at", "geo", 3, `"geo_bounding_box": {"top_left": {"lat": 26, "lon": -180}, "bottom_right": {"lat": 24, "lon": 180}}`},
	} {
		conditions := Conditions(c.field, c.indexType, payloads)
		require.Len(t, conditions, c.number, c.indexType)
		first, err := json.Marshal(conditions[0])
		require.NoError(t, err)
		assert.JSONEq(t, fmt.Sprintf(`{"key": %q, %s}`, c.field, c.first), string(first))
	}
	assert.Empty(t, Conditions("at", "keyword", payloads), "the index has none of these values")
	assert.Empty(t, Conditions("team", "float", payloads))
}

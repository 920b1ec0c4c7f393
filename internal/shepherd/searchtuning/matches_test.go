package searchtuning

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/fieldsample"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// storedValues are tried with each type of index, which gets those that it accepts.
var storedValues = strings.Split(`null; []; [null]; ""; "a"; "A b"; "3"; "2020-01-01"; ["a", "b"]; ["a", "a"]; [["a"]]; ["a", 3]; {"x": "a"}; `+
	`"550e8400-e29b-41d4-a716-446655440000"; 0; 3; -4; [3, 9]; 3.0; 9.5; [9.5, 3]; -0.0; 1e300; 9007199254740993; 9223372036854775808; `+
	`true; false; [true, false]; "2020-01-01T10:00:00Z"; "2020-01-01 10:00:00.5+0200"; "2020-01-01T10:00:00+02"; "2020-01-01 10:00"; `+
	`["2018-01-01", "2021-01-01T00:00:00.123456789"]; "2020-1-1"; "2020-01-01T10:00:00,5Z"; {"lat": 52.5, "lon": 13}; [{"lat": 0, "lon": 0}, {"lat": 52, "lon": 13}]; `+
	`{"lat": 91, "lon": 0}`, "; ")

// conditions are of all kinds, because any filter may follow the first.
var conditions = strings.Split(`"match": {"value": "a"}; "match": {"value": ""}; "match": {"value": 3}; "match": {"value": 0}; "match": {"value": true}; `+
	`"match": {"value": false}; "match": {"value": 9007199254740992}; "match": {"value": "550E8400-E29B-41D4-A716-446655440000"}; `+
	`"match": {"any": ["a", "3"]}; "match": {"any": [3, -4]}; "match": {"any": []}; "match": {"except": ["a"]}; "match": {"except": [3]}; `+
	`"match": {"except": []}; "match": {"text": "b"}; "match": {"text_any": "A c"}; "match": {"phrase": "A b"}; "match": {"prefix": "A"}; `+
	`"range": {"gt": 3}; "range": {"gte": 0, "lt": 9.5}; "range": {"lte": 0}; "range": {"gt": 9007199254740992}; "range": {"gte": "2019-01-01"}; `+
	`"range": {"lt": "2020-01-01T09:00:00Z"}; "range": {"gt": 3, "gte": -9}; "range": {"gt": "2020-06-01", "gte": "2010-01-01"}; `+
	`"range": {"gt": -9, "gte": 4}; "range": {"lt": 99, "lte": 0}; "range": {"gt": "2010-01-01", "gte": "2020-06-01"}; `+
	`"geo_radius": {"center": {"lat": 52, "lon": 13}, "radius": 100000}; `+
	`"values_count": {"gt": 1}; "values_count": {"lt": 1}; "is_empty": true; "is_empty": false; "is_null": true; "is_null": false`, "; ")

func filters() (all []string) {
	singles := []string{`{"is_empty": {"key": "f"}}`, `{"is_null": {"key": "f"}}`}
	for _, condition := range conditions {
		singles = append(singles, `{"key": "f", `+condition+`}`)
	}
	for _, single := range singles {
		all = append(all, `{"must": [`+single+`]}`, `{"must_not": [`+single+`]}`)
	}
	return all
}

func accepts(t *testing.T, indexType, stored string) bool {
	t.Helper()
	var payload clusterapi.Object
	require.NoError(t, json.Unmarshal([]byte(`{"f": `+stored+`}`), &payload))
	return !slices.ContainsFunc(fieldsample.Values(payload, "f"), func(value any) bool { return !fits(indexType, value) })
}

func TestAnIndexThatFitsChangesNoSimpleMatch(t *testing.T) {
	slowtest.Skip(t)
	address := qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].URL()
	server, peer := busytest.Server{URL: address}, clusterapi.New(address, "")
	for name, schema := range schemas {
		points := []string{`{"id": 999, "vector": [1]}`}
		for id, stored := range storedValues {
			if accepts(t, name, stored) {
				points = append(points, fmt.Sprintf(`{"id": %d, "vector": [1], "payload": {"f": %s}}`, id, stored))
			}
		}
		require.Greater(t, len(points), 4, name)
		server.Call(t, "PUT", "/collections/"+name, `{"vectors": {"size": 1, "distance": "Dot"}, "optimizers_config": {"default_segment_number": 1}}`)
		kept := func(filter string) (ids []string) {
			page, err := peer.Scroll(t.Context(), name, clusterapi.ScrollRequest{Limit: 100, Filter: json.RawMessage(filter)})
			require.NoError(t, err, filter)
			for _, point := range page.Points {
				ids = append(ids, point.ID.String())
			}
			return ids
		}
		results := func() map[string]string {
			found := map[string]string{}
			for _, filter := range filters() {
				server.Call(t, "PUT", "/collections/"+name+"/points?wait=true", `{"points": [`+strings.Join(points, ",")+`]}`)
				var object clusterapi.Object
				require.NoError(t, json.Unmarshal([]byte(filter), &object))
				count, err := peer.Count(t.Context(), name, object, true)
				require.NoError(t, err)
				matched := kept(filter)
				server.Call(t, "POST", "/collections/"+name+"/points/delete?wait=true", `{"filter": `+filter+`}`)
				found[filter] = fmt.Sprint(count, matched, ", and a delete leaves ", kept("{}"))
			}
			return found
		}
		before := results()
		require.NoError(t, peer.CreateIndex(t.Context(), name, "f", schema))
		var differing []string
		for filter, after := range results() {
			if before[filter] != after {
				differing = append(differing, filter)
				assert.True(t, slices.ContainsFunc(toldDifferences[name], matching(filter)), "%s %s\n%s\n%s", name, filter, before[filter], after)
			}
		}
		for _, told := range toldDifferences[name] {
			assert.Regexp(t, told, strings.Join(differing, "\n"), "%s no longer changes that", name)
		}
	}
}

// toldDifferences match the filters that the command and the manual name for each type.
var toldDifferences = map[string][]string{
	"float":    {`"range": \{"\w+": "`, `"gt": -9, "gte"`, `"lt": 99, "lte"`},
	"datetime": {`"range": \{"\w+": -?\d`, `"gt": "2010-01-01", "gte"`},
	"text":     {`"match": \{"(text|phrase)`},
}

func matching(filter string) func(string) bool {
	return func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(filter) }
}

package wal

import (
	"bytes"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

type fields = map[string]any

// writing returns an entry that gives the points below an id a vector.
func writing(kind string, below int, vector any) fields {
	var list []fields
	for id := range below {
		list = append(list, fields{"id": id, "vector": vector})
	}
	return fields{kind: fields{"points": list}}
}

func claimsOf(t *testing.T, entries ...fields) *Claims {
	t.Helper()
	var archived bytes.Buffer
	for i, entry := range entries {
		data, err := cbor.Marshal(entry)
		require.NoError(t, err)
		require.NoError(t, archiveEntries(&archived, uint64(i), data))
	}
	claims := NewClaims(Schema{"": {Size: 2}})
	require.NoError(t, claims.Read(&archived))
	return claims
}

var (
	upsertOfZero = writing("upsert_points", 1, []float32{1, 2})
	deleteOfZero = fields{"delete_points": fields{"ids": []int{0}}}
	manyVectors  = writing("update_vectors", 33, []float32{1, 2})
)

func TestClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		entries, later []fields
		lacksZero      bool
		want           string
	}{
		"an upsert":                   {entries: []fields{deleteOfZero, upsertOfZero}},
		"a lost upsert":               {entries: []fields{upsertOfZero}, lacksZero: true, want: "is missing"},
		"a delete during the check":   {entries: []fields{upsertOfZero}, later: []fields{deleteOfZero}, lacksZero: true},
		"an undone delete":            {entries: []fields{deleteOfZero}, want: "is there"},
		"an upsert during the check":  {entries: []fields{deleteOfZero}, later: []fields{upsertOfZero}},
		"many vectors":                {entries: []fields{manyVectors}},
		"many vectors, one missing":   {entries: []fields{manyVectors}, lacksZero: true, want: "at point 0"},
		"the same, upserted since":    {entries: []fields{manyVectors, upsertOfZero}, want: "at point 0"},
		"many vectors, deleted since": {entries: []fields{upsertOfZero, manyVectors, deleteOfZero}, lacksZero: true},
		"few vectors, one missing":    {entries: []fields{writing("update_vectors", 32, []float32{1, 2})}, lacksZero: true},
		"payloads, one missing":       {entries: []fields{{"set_payload": fields{"points": make([]int, 33)}}}, lacksZero: true},
		"another size":                {entries: []fields{writing("upsert_points", 2, []float32{1})}, want: "kind or size"},
		"a multivector":               {entries: []fields{writing("upsert_points", 1, [][]float32{{1, 2}})}, want: "kind or size"},
		"another name":                {entries: []fields{writing("upsert_points", 1, fields{"typo": []float32{1, 2}})}, want: "unknown vector"},
		"another name in an update":   {entries: []fields{writing("update_vectors", 1, fields{"typo": []float32{1, 2}})}, want: "unknown vector"},
		"one refused point":           {entries: []fields{writing("upsert_points", 1, []float32{1})}, lacksZero: true},
		"a transfer":                  {entries: []fields{{"sync_points": fields{}}}, want: "transfer"},
		"an index":                    {entries: []fields{{"delete_index": "n"}}},
	} {
		claims := claimsOf(t, c.entries...)
		shown := map[clusterapi.PointID]bool{}
		for _, id := range claims.IDs() {
			shown[id] = id.Num > 0 || !c.lacksZero
		}
		claims.Excuse(claimsOf(t, c.later...))
		err := claims.Check(shown, false)
		if c.want == "" {
			assert.NoError(t, err, name)
		} else {
			assert.ErrorContains(t, err, c.want, name)
		}
	}
}

func TestWhichPointsANewLogDeletes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		entry        fields
		shown, hides bool
		want         Deletes
	}{
		"deleted":              {entry: deleteOfZero, want: Deletes{1: {{}}}},
		"deleted, with hiding": {entry: deleteOfZero, hides: true, want: Deletes{1: {{}}}},
		"brought back":         {entry: deleteOfZero, shown: true},
		"upserted":             {entry: upsertOfZero, shown: true},
		"failed, or under way": {entry: upsertOfZero, want: Deletes{0: {{}}}},
		"hidden":               {entry: upsertOfZero, hides: true},
	} {
		assert.Equal(t, c.want, claimsOf(t, c.entry).Gone(map[clusterapi.PointID]bool{{}: c.shown}, c.hides), name)
	}
}

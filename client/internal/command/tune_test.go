package command

import (
	"cmp"
	"encoding/xml"
	"os"
	"slices"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// bruteForce returns the numbers of the ten rows nearest to a query, by Euclidean distance.
func bruteForce(rows [][]float32, query []float32) []uint64 {
	distances, order := make([]float32, len(rows)), make([]uint64, len(rows))
	for i, row := range rows {
		order[i] = uint64(i)
		for j, x := range row {
			distances[i] += (x - query[j]) * (x - query[j])
		}
	}
	slices.SortFunc(order, func(a, b uint64) int { return cmp.Compare(distances[a], distances[b]) })
	return order[:10]
}

func TestTuneOnARealServer(t *testing.T) {
	s := startServer(t)
	all := randomVectors(4200, 32)
	rows, queries, unseen := all[:4000], all[4000:4100], all[4100:]
	writeFBin(t, "rows.fbin", rows)
	writeFBin(t, "queries.fbin", queries)
	var sent *qdrant.SearchParams
	open := func(name string, ef int) *vector.Collection[document] {
		db, err := vector.Connect(t.Context(), vector.Config{Target: s.target, EF: ef})
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, db.Close()) })
		c, info, err := openToRead(t.Context(), db, name)
		require.NoError(t, err)
		require.GreaterOrEqual(t, info.Indexed, uint64(len(rows)))
		return c
	}
	recall := func(c *vector.Collection[document], queries [][]float32, options ...vector.Option) (mean float64) {
		for _, query := range queries {
			hits, err := c.Search(t.Context(), vector.Nearest(query), append(options, vector.Raw(func(q *qdrant.QueryPoints) { sent = q.GetParams() }))...)
			require.NoError(t, err)
			for _, id := range bruteForce(rows, query) {
				if slices.ContainsFunc(hits, func(hit vector.Hit[document]) bool { return hit.ID == vector.Num(id) }) {
					mean += 0.1 / float64(len(queries))
				}
			}
		}
		return mean
	}

	s.line("load rows.fbin --collection plain --distance euclid --m 6 --ef-construct 32 --wait")
	require.NoError(t, s.db.Alias(t.Context(), "alias", "plain"))
	found := resultOf[tuned](s.desk, "tune alias --recall 0.9 --queries queries.fbin --save --plot frontier.svg")
	c := open("plain", 0)
	assert.InDelta(t, found.Recall, recall(c, queries), 0.005)
	assert.Greater(t, recall(c, unseen), 0.86)
	assert.EqualValues(t, found.Params.EF, sent.GetHnswEf())
	assert.Less(t, recall(c, queries, vector.EF(found.Params.EF/2)), 0.9, "half the ef does not suffice")
	recall(open("plain", 77), queries[:1])
	assert.EqualValues(t, 77, sent.GetHnswEf(), "the ef of the connection wins")
	plot, err := os.ReadFile("frontier.svg")
	require.NoError(t, err)
	var drawn struct {
		Points []string `xml:"circle>title"`
	}
	require.NoError(t, xml.Unmarshal(plot, &drawn))
	assert.Contains(t, drawn.Points, found.Params.String())

	s.line("load rows.fbin --collection small --distance euclid --quantization turbo --vector-name v --wait")
	assert.Contains(t, s.line("tune small --recall 0.98 --sample 50 --save"), `"quantization":{"rescore":true,"oversampling":`)
	c = open("small", 0)
	assert.Greater(t, recall(c, unseen, vector.Using("v")), 0.95)
	assert.Less(t, recall(c, unseen, vector.Using("v"), vector.Rescoring(false)), 0.95)

	s.rest("PATCH", "/collections/plain", `{"strict_mode_config": {"enabled": true, "search_max_hnsw_ef": 12, "max_query_limit": 15, "search_max_batchsize": 3}}`)
	s.refuses("tune plain --sample 40 --save", `(?s)ef 12.*40 of 40.*does not reach a recall of 0.95`)
	assert.Contains(t, s.line("query plain --like 1"), "SCORE", "the saved ef is lowered to the limit")

	// The stored form of version 1.
	s.rest("PATCH", "/collections/plain", `{"metadata": {"search_tuning": {"version": 1, "params": {"hnsw_ef": 11}, "recall": 0.5, "limit": 10}}}`)
	recall(open("plain", 0), queries[:1])
	assert.EqualValues(t, 11, sent.GetHnswEf())

	s.rest("PATCH", "/collections/plain", `{"strict_mode_config": {"search_allow_exact": false}}`)
	s.refuses("tune plain", "set search_allow_exact")
	s.rest("PUT", "/collections/empty", `{"vectors": {"size": 2, "distance": "Dot"}}`)
	s.refuses("tune empty", "no indexed vectors")
	s.refuses("tune small --recall 95", "such as 0.95")
	s.refuses("tune small --filter a=b", "find no point")
}

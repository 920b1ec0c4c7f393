package metric_test

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vector/metric"
)

type item struct {
	ID      uint64         `vector:",id"`
	Vectors map[string]any `vector:",vectors"`
}

func connect(t *testing.T) *vector.DB {
	db, err := vector.Connect(t.Context(), vector.Config{Target: qdrantprocess.Start(t, 1, qdrantprocess.Options{}).GRPC()[0]})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	return db
}

const size = 16

func create(t *testing.T, db *vector.DB, name string, distance qdrant.Distance) *vector.Collection[item] {
	c, err := vector.Open[item](t.Context(), db, name, vector.IndexFrom(10), vector.Segments(1), vector.RawSetting(func(r *qdrant.CreateCollection) {
		r.VectorsConfig = qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: size, Distance: distance})
	}))
	require.NoError(t, err)
	return c
}

func randomRows(bits bool) (rows [][]float32) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		row := metric.Bits([]byte{byte(random.Int()), byte(random.Int())})
		for i := 0; i < size && !bits; i++ {
			row[i] += random.Float32()
		}
		rows = append(rows, row)
	}
	return rows
}

func sum(term func(i int) float32) (total float64) {
	for i := range size {
		total += float64(term(i))
	}
	return total
}

// requireNearest compares distances, because points may tie.
func requireNearest(t *testing.T, rows [][]float32, hits []vector.Hit[item], distance func([]float32) float64, ofScore func(float32) float64) {
	t.Helper()
	sorted := slices.SortedFunc(slices.Values(rows), func(a, b []float32) int { return cmp.Compare(distance(a), distance(b)) })
	require.Len(t, hits, 10)
	for i, hit := range hits {
		require.InDelta(t, distance(sorted[i]), distance(rows[hit.Document.ID]), 1e-4)
		require.InDelta(t, distance(sorted[i]), ofScore(hit.Score), 1e-4)
	}
}

func TestEachMetricEqualsBruteForce(t *testing.T) {
	db := connect(t)
	// The covariance is I + 1·1ᵀ, whose inverse is I - 1·1ᵀ/(1+size).
	weights, covariance := make([]float64, size), make([][]float64, size)
	for i := range size {
		weights[i], covariance[i] = float64(i), slices.Repeat([]float64{1}, size)
		covariance[i][i]++
	}
	weighted, err := metric.Weighted(weights)
	require.NoError(t, err)
	mahalanobis, err := metric.Mahalanobis(covariance)
	require.NoError(t, err)
	squares := func(a, b []float32) float64 { return sum(func(i int) float32 { return (a[i] - b[i]) * (a[i] - b[i]) }) }
	total := func(a []float32) float64 { return sum(func(i int) float32 { return a[i] }) }
	comoment := func(a, b []float32) float64 {
		return sum(func(i int) float32 { return a[i] * b[i] }) - total(a)*total(b)/size
	}
	for name, c := range map[string]struct {
		metric.Metric
		stored   qdrant.Distance
		distance func(a, b []float32) float64
	}{
		"weighted": {weighted, qdrant.Distance_Euclid, func(a, b []float32) float64 {
			return math.Sqrt(sum(func(i int) float32 { return float32(i) * (a[i] - b[i]) * (a[i] - b[i]) }))
		}},
		"mahalanobis": {mahalanobis, qdrant.Distance_Euclid, func(a, b []float32) float64 {
			difference := total(a) - total(b)
			return math.Sqrt(squares(a, b) - difference*difference/(1+size))
		}},
		"pearson": {metric.Pearson(), qdrant.Distance_Cosine, func(a, b []float32) float64 { return 1 - comoment(a, b)/math.Sqrt(comoment(a, a)*comoment(b, b)) }},
		"hamming": {metric.Hamming(), qdrant.Distance_Manhattan, squares},
	} {
		items, rows := create(t, db, name, c.stored), randomRows(name == "hamming")
		require.NoError(t, c.Bind(t.Context(), db, name, ""))
		var all []item
		for i, row := range rows {
			v, err := c.Transform(row)
			require.NoError(t, err)
			all = append(all, item{uint64(i), map[string]any{"": v}})
		}
		require.NoError(t, items.Upsert(t.Context(), all[5:]...))
		info, err := items.AwaitIndexed(t.Context())
		require.NoError(t, err)
		require.Equal(t, info.Points, info.Indexed)
		require.NoError(t, items.Upsert(t.Context(), all[:5]...))
		for q := range 5 {
			hits, err := items.Search(t.Context(), vector.Nearest(all[q].Vectors[""].([]float32)), vector.EF(len(rows)))
			require.NoError(t, err)
			requireNearest(t, rows, hits, func(row []float32) float64 { return c.distance(rows[q], row) }, c.Distance)
		}
		require.NoError(t, c.Bind(t.Context(), db, name, ""))
	}
	weights[0]++
	other, err := metric.Weighted(weights)
	require.NoError(t, err)
	assert.ErrorContains(t, other.Bind(t.Context(), db, "weighted", ""), "other parameters")

	// The stored form of version 1.
	require.NoError(t, create(t, db, "stored", qdrant.Distance_Euclid).Alter(t.Context(), vector.Metadata(map[string]any{"custom_metric": map[string]any{
		"version": 1, "name": "weighted", "parameters_sha256": "799eb99a60dd83c57bfe43c1eb5b9e5334fab0ebc120369dee40028729c0004c",
	}})))
	assert.NoError(t, weighted.Bind(t.Context(), db, "stored", ""))
}

func TestInvalidParameters(t *testing.T) {
	for _, covariance := range [][][]float64{nil, {{1, 0}}, {{1, 1}, {1, 1}}, {{1, 0.5}, {0, 1}}, {{math.NaN()}}, {{math.Inf(1)}}} {
		_, err := metric.Mahalanobis(covariance)
		assert.ErrorIs(t, err, vector.ErrInvalid, covariance)
	}
	_, err := metric.Weighted([]float64{-1})
	assert.ErrorIs(t, err, vector.ErrInvalid)
	for _, m := range []metric.Metric{metric.Pearson(), metric.Hamming(), {}} {
		_, err := m.Transform([]float32{2, 2})
		assert.ErrorIs(t, err, vector.ErrInvalid)
	}
}

func TestRerankAndFormulasOverEuclid(t *testing.T) {
	db, rows := connect(t), randomRows(false)
	items, query := create(t, db, "items", qdrant.Distance_Euclid), vector.Nearest(rows[0])
	var all []item
	for i, row := range rows {
		all = append(all, item{uint64(i), map[string]any{"": row}})
	}
	require.NoError(t, items.Upsert(t.Context(), all...))
	assert.ErrorContains(t, metric.Pearson().Bind(t.Context(), db, "items", ""), "distance Cosine")

	chebyshev := func(row []float32) (most float64) {
		for i, x := range row {
			most = max(most, math.Abs(float64(x-rows[0][i])))
		}
		return most
	}
	hits, err := items.Rerank(t.Context(), query, len(rows), func(hit vector.Hit[item]) float64 { return chebyshev(hit.Document.Vectors[""].([]float32)) })
	require.NoError(t, err)
	requireNearest(t, rows, hits, chebyshev, func(score float32) float64 { return float64(score) })

	score, one := vector.Score(), vector.Const(1)
	for i, e := range []vector.Expr{score, vector.Add(vector.ScoreOf(0), one), vector.Sqrt(vector.Mul(vector.Const(-1), vector.Neg(score)))} {
		_, err := items.Search(t.Context(), vector.Formula(e, vector.Fetch(query)))
		assert.ErrorContains(t, err, "the farthest points would come first", i)
	}
	for i, e := range []vector.Expr{vector.Neg(score), vector.Mul(score, vector.Const(-2)), vector.Div(one, vector.Add(one, score)), vector.Exp(vector.Neg(score))} {
		hits, err := items.Search(t.Context(), vector.Formula(e, vector.Fetch(query)))
		require.NoError(t, err, i)
		assert.Equal(t, vector.Num(0), hits[0].ID, i)
	}
}

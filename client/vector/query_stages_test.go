package vector

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
)

type story struct {
	ID      uint64    `vector:",id"`
	Meaning []float32 `vector:",vector,size=16"`
	Title   []float32 `vector:",vector,size=16,distance=euclid"`
	Desk    string    `vector:",index,tenant"`
	Rating  float64
}

func drawVector(draw *rand.Rand) []float32 {
	v := make([]float32, 16)
	for i := range v {
		v[i] = float32(draw.NormFloat64())
	}
	return v
}

// storiesOf starts a server with the same stories in a collection for each number of shards.
func storiesOf(t testing.TB, count int, shards ...int) (collections []*Collection[story]) {
	t.Helper()
	db, err := Connect(t.Context(), Config{Target: qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].GRPC()})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	draw, all := rand.New(rand.NewPCG(1, 2)), make([]story, count)
	for i := range all {
		all[i] = story{uint64(i), drawVector(draw), drawVector(draw), fmt.Sprint("desk ", i%3), draw.Float64()}
	}
	for _, n := range shards {
		c, err := Open[story](t.Context(), db, fmt.Sprint("stories-", n), Shards(n))
		require.NoError(t, err)
		require.NoError(t, c.Upsert(t.Context(), all...))
		collections = append(collections, c)
	}
	return collections
}

// inOneRequest leaves a whole search to the server.
func (c *Collection[T]) inOneRequest(ctx context.Context, query Query, options ...Option) ([]Hit[T], error) {
	request, err := c.search(ctx, query, options, inSearch)
	if err != nil {
		return nil, err
	}
	points, err := c.db.Raw().Query(ctx, request)
	if err != nil {
		return nil, err
	}
	return c.hits("searching", points)
}

func assertSameHits(t *testing.T, want, got []Hit[story]) {
	t.Helper()
	require.Len(t, got, len(want))
	for i, hit := range want {
		require.Equal(t, hit.Document, got[i].Document, "hit %d", i)
		require.InDelta(t, hit.Score, got[i].Score, 1e-4, "hit %d", i)
	}
}

func boosted(prefetch ...Prefetch) Query {
	return Formula(Add(Score(), Mul(Const(0.01), Field("rating"))), prefetch...)
}

// fusionOf has weights that avoid ties, which the server breaks at random.
func fusionOf(near Query, limit int) Query {
	return Fuse(RRFWith(2, 1, 0.7331), Fetch(near, Using("meaning"), Limit(limit)), Fetch(near, Using("title"), Limit(limit)))
}

func TestThreeShardsGiveWhatOneGives(t *testing.T) {
	t.Parallel()
	collections := storiesOf(t, 900, 1, 3)
	one, three := collections[0], collections[1]
	meaning, five := Using("meaning"), Limit(5)
	for name, ask := range map[string]func(near Query) Request{
		"a formula over a fusion": func(near Query) Request { return Ask(boosted(Fetch(fusionOf(near, 50), Limit(50))), five) },
		"over hundreds of hits": func(near Query) Request {
			return Ask(boosted(Fetch(fusionOf(near, 300), Limit(400))), Limit(3), Offset(20))
		},
		"with a filter": func(near Query) Request {
			return Ask(boosted(Fetch(fusionOf(near, 20), Where("rating").Lt(0.7))), Where("rating").Gt(0.2), five)
		},
		"without hits": func(near Query) Request { return Ask(boosted(Fetch(fusionOf(near, 20))), Where("rating").Gt(2)) },
		"over a fusion of scores": func(near Query) Request {
			return Ask(boosted(Fetch(Fuse(DBSF, Fetch(near, meaning, Limit(30)), Fetch(NearestID(Num(7)), meaning, Limit(30))))), five)
		},
		"beside another search": func(near Query) Request {
			return Ask(Formula(Add(Score(), ScoreOf(1).Or(0.1), Mul(Const(0.01), Field("rating"))),
				Fetch(fusionOf(near, 20)), Fetch(NearestID(Num(7)), meaning)), Limit(20))
		},
		"a rescoring of a fusion": func(near Query) Request { return Ask(Rescore(near, Fetch(fusionOf(near, 20))), Using("title"), five) },
		"a fusion of a fusion and a distance": func(near Query) Request {
			return Ask(Fuse(RRFWith(2, 1, 0.6113), Fetch(fusionOf(near, 20)), Fetch(near, Using("title"))), five)
		},
		"three levels": func(near Query) Request {
			return Ask(Rescore(near, Fetch(boosted(Fetch(fusionOf(near, 20), Limit(20))), five)), meaning)
		},
		"diverse":                  func(near Query) Request { return Ask(Diverse(near, 0.5, 20), meaning, five) },
		"diverse within the limit": func(near Query) Request { return Ask(Diverse(near, 0.5, 0), Using("title"), five) },
		"diverse from a point":     func(Query) Request { return Ask(Diverse(NearestID(Num(7)), 0.7, 30), meaning, Where("rating").Gt(0.5)) },
		"diverse without hits":     func(near Query) Request { return Ask(Diverse(near, 0.5, 20), meaning, Threshold(2)) },
		"diverse after a fusion": func(near Query) Request {
			return Ask(Rescore(Diverse(near, 0.5, 15), Fetch(fusionOf(near, 30), Limit(30))), meaning, five)
		},
	} {
		t.Run(name, func(t *testing.T) {
			draw := rand.New(rand.NewPCG(3, 4))
			var requests []Request
			for range 10 {
				requests = append(requests, ask(Nearest(drawVector(draw))))
			}
			batch, err := three.SearchBatch(t.Context(), requests...)
			require.NoError(t, err)
			for i, r := range requests {
				want, err := one.inOneRequest(t.Context(), r.query, r.options...)
				require.NoError(t, err)
				assertSameHits(t, want, batch[i])
				want, err = one.Tenant("desk 1").inOneRequest(t.Context(), r.query, r.options...)
				require.NoError(t, err)
				got, err := three.Tenant("desk 1").Search(t.Context(), r.query, r.options...)
				require.NoError(t, err)
				assertSameHits(t, want, got)
			}
		})
	}
	near := Nearest(drawVector(rand.New(rand.NewPCG(5, 6))))
	t.Run("diverse has a second page", func(t *testing.T) {
		whole, err := one.inOneRequest(t.Context(), Diverse(near, 0.5, 50), meaning, Limit(10))
		require.NoError(t, err)
		page, err := three.Search(t.Context(), Diverse(near, 0.5, 50), meaning, five, Offset(5))
		require.NoError(t, err)
		assertSameHits(t, whole[5:], page)
		page, err = three.Search(t.Context(), Diverse(near, 0.5, 50), meaning, five, Offset(60))
		require.NoError(t, err)
		assert.Empty(t, page)
	})
	t.Run("a formula over diverse hits", func(t *testing.T) {
		want, err := one.inOneRequest(t.Context(), Diverse(near, 0.8, 30), meaning, five)
		require.NoError(t, err)
		slices.SortFunc(want, func(a, b Hit[story]) int { return cmp.Compare(b.Score, a.Score) })
		got, err := three.Search(t.Context(), Formula(Score(), Fetch(Diverse(near, 0.8, 30), meaning, five)))
		require.NoError(t, err)
		assertSameHits(t, want, got)
	})
}

// BenchmarkSecondRequest reports how many times as long a call takes as the one request that the server would get wrong.
func BenchmarkSecondRequest(b *testing.B) {
	c := storiesOf(b, 5000, 3)[0]
	draw := rand.New(rand.NewPCG(7, 8))
	ratio := func(name string, alone, whole func() error) {
		b.Run(name, func(b *testing.B) {
			var took [2]time.Duration
			for b.Loop() {
				for i, call := range []func() error{alone, whole} {
					began := time.Now()
					require.NoError(b, call())
					took[i] += time.Since(began)
				}
			}
			b.ReportMetric(float64(took[1])/float64(took[0]), "ratio")
			b.ReportMetric(took[0].Seconds()*1000/float64(b.N), "ms/request")
		})
	}
	for _, n := range []int{10, 1000} {
		near := Nearest(drawVector(draw))
		for name, r := range map[string]Request{
			"fused": Ask(boosted(Fetch(fusionOf(near, n), Limit(n)))), "diverse": Ask(Diverse(near, 0.5, n), Using("meaning")),
		} {
			ratio(fmt.Sprint(name, "/", n),
				func() error { _, err := c.inOneRequest(b.Context(), r.query, r.options...); return err },
				func() error { _, err := c.Search(b.Context(), r.query, r.options...); return err })
		}
		desk, stories := c.Tenant("desk 0"), make([]story, n)
		for i := range stories {
			stories[i] = story{uint64(3 * i), drawVector(draw), drawVector(draw), "desk 0", 0}
		}
		ratio(fmt.Sprint("tenant/", n), func() error {
			batches, err := desk.encode(b.Context(), stories, desk.appendDocument)
			require.NoError(b, err)
			require.Len(b, batches, 1)
			return desk.write(b.Context(), batches[0], Filter{}, qdrant.UpdateMode_Upsert, true)
		}, func() error { return desk.Upsert(b.Context(), stories...) })
	}
}

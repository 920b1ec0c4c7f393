package vector

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
)

type passage struct {
	ID      uint64    `vector:",id"`
	Meaning []float32 `vector:",vector,size=16"`
	Title   []float32 `vector:",vector,size=16"`
	Desk    string    `vector:",index,tenant"`
	Article int64     `vector:",index"`
	Topics  []string
	Rating  float64
	Text    string
}

// passagesOf starts a server with the same passages in a collection for each number of shards. Six make an article, and are
// near each other.
func passagesOf(t testing.TB, count int, shards ...int) (collections []*Collection[passage]) {
	t.Helper()
	db, err := Connect(t.Context(), Config{Target: qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].GRPC()})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, db.Close()) })
	draw, all := rand.New(rand.NewPCG(1, 2)), make([]passage, count)
	near := func(base []float32) []float32 {
		v := drawVector(draw)
		for i := range base {
			v[i] += base[i]
		}
		return v
	}
	for i := range all {
		meaning, article := near(all[i-i%6].Meaning), int64(i/6)
		topics := []string{fmt.Sprint("topic ", i%7), fmt.Sprint("topic ", i%11)}[:i%3]
		all[i] = passage{uint64(i), meaning, near(meaning), fmt.Sprint("desk ", i%2), article, topics, draw.Float64(), strings.Repeat("word ", 200)}
	}
	for _, n := range shards {
		c, err := Open[passage](t.Context(), db, fmt.Sprint("passages-", n), Shards(n))
		require.NoError(t, err)
		require.NoError(t, c.Upsert(t.Context(), all...))
		collections = append(collections, c)
	}
	return collections
}

func byArticle(p passage) []any { return []any{p.Article} }

// groupsAmong is what a user would make of the hits of Search.
func groupsAmong(hits []Hit[passage], valuesOf func(passage) []any, count, size int) []Group[passage] {
	groups := []Group[passage]{}
	for _, hit := range hits {
		for _, value := range valuesOf(hit.Document) {
			at := slices.IndexFunc(groups, func(g Group[passage]) bool { return g.Value == value })
			if at < 0 {
				at, groups = len(groups), append(groups, Group[passage]{Value: value})
			}
			if len(groups[at].Hits) < size {
				groups[at].Hits = append(groups[at].Hits, hit)
			}
		}
	}
	return groups[:min(count, len(groups))]
}

func TestGroupsAreThoseOfTheHitsOfSearch(t *testing.T) {
	t.Parallel()
	meaning, title, twenty := Using("meaning"), Using("title"), Limit(20)
	for _, c := range passagesOf(t, 600, 1, 3) {
		for name, ask := range map[string]func(near Query) Request{
			"ranks": func(near Query) Request { return Ask(fusionOf(near, 20)) },
			"scores": func(near Query) Request {
				return Ask(Fuse(DBSF, Fetch(near, meaning, twenty), Fetch(near, title, twenty)), WithVectors("title"))
			},
			"a threshold and a filter": func(near Query) Request {
				return Ask(fusionOf(near, 20), Threshold(0.2), Where("rating").Gt(0.3), WithPayload("article"))
			},
			"no hits":                 func(near Query) Request { return Ask(fusionOf(near, 20), Where("rating").Gt(2)) },
			"a formula over a fusion": func(near Query) Request { return Ask(boosted(Fetch(fusionOf(near, 20), twenty))) },
			"a formula of two searches": func(near Query) Request {
				return Ask(Formula(Add(Score().Or(0), ScoreOf(1).Or(0)), Fetch(near, meaning, Limit(5)), Fetch(near, title, Limit(5))))
			},
			"a rescoring of a fusion": func(near Query) Request { return Ask(Rescore(near, Fetch(fusionOf(near, 20), twenty)), title) },
			"diverse":                 func(near Query) Request { return Ask(Diverse(near, 0.5, 30), meaning) },
		} {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				draw := rand.New(rand.NewPCG(3, 4))
				for i := range 6 {
					r, size, within := ask(Nearest(drawVector(draw))), 1+i%3, []*Collection[passage]{c, c.Tenant("desk 1")}[i%2]
					hits, err := within.Search(t.Context(), r.query, append(r.options, Limit(100))...)
					require.NoError(t, err)
					groups, err := within.SearchGroups(t.Context(), r.query, "article", size, append(r.options, Limit(5))...)
					require.NoError(t, err)
					require.Equal(t, groupsAmong(hits, byArticle, 5, size), groups)
				}
			})
		}
	}
}

func TestGroupsOfAFusionKeepTheirOptions(t *testing.T) {
	t.Parallel()
	c, ctx := passagesOf(t, 600, 3)[0], t.Context()
	near := Nearest(drawVector(rand.New(rand.NewPCG(5, 6))))
	query := fusionOf(near, 12)
	hits, err := c.Search(ctx, query, Limit(100))
	require.NoError(t, err)
	search := func(t *testing.T, field string, size int, options ...Option) []Group[passage] {
		groups, err := c.SearchGroups(ctx, query, field, size, options...)
		require.NoError(t, err)
		return groups
	}
	t.Run("a list", func(t *testing.T) {
		byTopic := func(p passage) (values []any) {
			for _, topic := range slices.Compact(slices.Clone(p.Topics)) {
				values = append(values, topic)
			}
			return values
		}
		assert.Equal(t, groupsAmong(hits, byTopic, 10, 2), search(t, "topics", 2))
	})
	t.Run("without the field in the payload", func(t *testing.T) {
		groups := search(t, "article", 1, WithoutPayload())
		assert.Equal(t, hits[0].Document.Article, groups[0].Value)
		assert.Equal(t, passage{ID: hits[0].Document.ID}, groups[0].Hits[0].Document)
	})
	t.Run("raw changes", func(t *testing.T) {
		change := RawGroups(func(r *qdrant.QueryPointGroups) { r.GroupBy, r.GroupSize, r.Filter = "article", nil, nil })
		assert.Equal(t, groupsAmong(hits, byArticle, 10, 3), search(t, "topics", 1, change))
		groups, err := c.Tenant("desk 1").SearchGroups(ctx, query, "desk", 1, change)
		require.NoError(t, err)
		require.NotEmpty(t, groups)
		for _, g := range groups {
			assert.False(t, slices.ContainsFunc(g.Hits, func(hit Hit[passage]) bool { return hit.Document.Desk != "desk 1" }))
		}
	})
	t.Run("a lookup", func(t *testing.T) {
		articles, err := Open[Point](ctx, c.db, "articles", Size("", 1))
		require.NoError(t, err)
		first := Point{ID: Num(uint64(hits[0].Document.Article)), Vector: []float32{1}, Payload: map[string]any{"title": "First", "n": 1}}
		require.NoError(t, articles.Upsert(ctx, first))
		want := groupsAmong(hits, byArticle, 10, 1)
		want[0].Lookup = map[string]any{"title": "First"}
		assert.Equal(t, want, search(t, "article", 1, WithLookup("articles", "title")))
		assert.Nil(t, search(t, "desk", 1, WithLookup("articles"))[0].Lookup)
		_, err = c.SearchGroups(ctx, query, "article", 1, WithLookup("absent"))
		require.ErrorIs(t, err, ErrNotFound)
	})
	t.Run("a rescoring still fills its groups", func(t *testing.T) {
		groups, err := c.SearchGroups(ctx, Rescore(near, Fetch(near, Using("meaning"), Limit(2))), "desk", 9, Using("title"))
		require.NoError(t, err)
		assert.Len(t, groups[0].Hits, 9)
	})
	t.Run("a strict mode that begins meanwhile", func(t *testing.T) {
		require.NoError(t, c.db.Raw().UpdateCollection(ctx, &qdrant.UpdateCollection{
			CollectionName:   c.name,
			StrictModeConfig: &qdrant.StrictModeConfig{Enabled: new(true), MaxQueryLimit: new(uint32(12)), ConditionMaxSize: new(uint64(5))},
		}))
		assert.Equal(t, groupsAmong(hits[:12], byArticle, 10, 3), search(t, "article", 3))
	})
}

func TestValuesThatNameGroups(t *testing.T) {
	t.Parallel()
	type list = []any
	parts := list{map[string]any{"of": "a"}, map[string]any{"of": list{"b", "c"}}, map[string]any{}}
	for _, c := range []struct {
		path, selector string
		value          any
		want           list
	}{
		{"x", "x", -7, list{int64(-7)}},
		{"x", "x", list{"7", 7, "7"}, list{"7", int64(7)}},
		{"x", "x", list{"a", 1.5}, nil},
		{"x", "x", list{list{"a"}}, nil},
		{"x", "x", true, nil},
		{"x", "x", nil, nil},
		{"y", "y", "a", nil},
		{"x[]", "x[]", "a", nil},
		{"x[1]", "x[]", list{"a", "b"}, list{"b"}},
		{`x."a.b"`, `x."a.b"`, map[string]any{"a.b": "c"}, list{"c"}},
		{"x[].of", "x[].of", parts, list{"a", "b", "c"}},
		{"x[0].of", "x[].of", parts, list{"a"}},
		{"x.of", "x.of", parts, nil},
	} {
		path := payloadpath.Parse(c.path)
		assert.Equal(t, payloadpath.Parse(c.selector), payloadpath.Parse(path.NarrowSelector()))
		hit := &qdrant.ScoredPoint{Id: qdrant.NewIDNum(1), Payload: qdrant.NewValueMap(map[string]any{"x": c.value})}
		var values list
		for _, g := range firstGroups([]*qdrant.ScoredPoint{hit, hit}, path, 10, 10) {
			values = append(values, g.value)
			assert.Len(t, g.hits, 1)
		}
		assert.Equal(t, c.want, values, "%s of %v", c.path, c.value)
	}
	id := NameID("a")
	assert.Equal(t, id.String(), idOfGroup(strings.ToUpper(id.String())).GetUuid())
	assert.Nil(t, idOfGroup("7"))
	assert.Nil(t, idOfGroup(int64(-7)))
}

// BenchmarkGroupsOfAFusion reports how many times as long a call takes as the server's own groups, which are wrong.
func BenchmarkGroupsOfAFusion(b *testing.B) {
	for _, c := range passagesOf(b, 12_000, 1, 3) {
		for _, n := range [][3]int{{10, 1, 1}, {20, 5, 1}, {100, 10, 3}, {1000, 1, 1}, {1000, 10, 3}, {1000, 100, 5}, {5000, 5, 1}, {5000, 1000, 3}} {
			b.Run(fmt.Sprintf("%s/%d candidates/%d groups of %d", c.name, n[0], n[1], n[2]), func(b *testing.B) {
				draw := rand.New(rand.NewPCG(7, 8))
				var own, whole time.Duration
				for b.Loop() {
					query, began := fusionOf(Nearest(drawVector(draw)), n[0]), time.Now()
					search, err := c.search(b.Context(), query, []Option{Limit(n[1])}, inGroups)
					require.NoError(b, err)
					request, err := groupRequest(search, "article", n[2])
					require.NoError(b, err)
					_, err = c.db.Raw().QueryGroups(b.Context(), request)
					require.NoError(b, err)
					own, began = own+time.Since(began), time.Now()
					_, err = c.SearchGroups(b.Context(), query, "article", n[2], Limit(n[1]))
					require.NoError(b, err)
					whole += time.Since(began)
				}
				b.ReportMetric(float64(whole)/float64(own), "ratio")
				b.ReportMetric(own.Seconds()*1000/float64(b.N), "ms/request")
			})
		}
	}
}

package vector_test

import (
	"iter"
	"slices"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

type letter struct {
	ID     uint64    `vector:",id"`
	Text   []float32 `vector:",vector,size=1"`
	Owner  string    `vector:",index,tenant"`
	Status string    `vector:",index"`
}

func letters(owner string, ids ...uint64) []letter {
	list := make([]letter, len(ids))
	for i, id := range ids {
		list[i] = letter{ID: id, Text: []float32{1}, Owner: owner, Status: "new"}
	}
	return list
}

// TestATenantSeesAndChangesOnlyItsOwn: Given documents of two tenants; When one of them calls everything that there is, also
// with the ids of the other's documents; Then it reads only its own, and the other's stay as they were.
func TestATenantSeesAndChangesOnlyItsOwn(t *testing.T) {
	t.Parallel()
	db, cluster := connect(t, 1)
	ctx := t.Context()
	all, err := vector.Open[letter](ctx, db, "letters")
	require.NoError(t, err)
	require.NoError(t, all.Upsert(ctx, slices.Concat(letters("ann", 1, 2, 3), letters("bob", 11, 12, 13))...))
	ann := all.Tenant("ann")
	every := []vector.ID{vector.Num(1), vector.Num(2), vector.Num(3), vector.Num(11), vector.Num(12), vector.Num(13)}
	near := vector.Nearest([]float32{1})

	t.Run("reads", func(t *testing.T) {
		for name, read := range map[string]func() (int, error){
			"get":   func() (int, error) { found, err := ann.Get(ctx, every...); return len(found), err },
			"count": func() (int, error) { n, err := ann.Count(ctx, vector.Filter{}); return int(n), err },
			"count of either": func() (int, error) {
				n, err := ann.Count(ctx, vector.Where("owner").Is("bob").Or(vector.Where("status").Is("new")))
				return int(n), err
			},
			"search": func() (int, error) { hits, err := ann.Search(ctx, near); return len(hits), err },
			"search after the filter is taken away": func() (int, error) {
				hits, err := ann.Search(ctx, near, vector.Raw(func(r *qdrant.QueryPoints) { r.Filter = nil }))
				return len(hits), err
			},
			"search in two steps": func() (int, error) {
				hits, err := ann.Search(ctx, vector.Fuse(vector.RRF, vector.Fetch(near, vector.Limit(3)), vector.Fetch(near, vector.Limit(3))))
				return len(hits), err
			},
			"batch": func() (int, error) { hits, err := ann.SearchBatch(ctx, vector.Ask(near)); return len(hits[0]), err },
			"groups": func() (int, error) {
				groups, err := ann.SearchGroups(ctx, near, "owner", 5, vector.RawGroups(func(r *qdrant.QueryPointGroups) { r.Filter = nil }))
				require.Len(t, groups, 1)
				return len(groups[0].Hits), err
			},
			"facets": func() (int, error) {
				facets, err := ann.Facets(ctx, "owner", vector.Filter{}, 5)
				require.Len(t, facets, 1)
				return int(facets[0].Count), err
			},
			"scroll": func() (n int, err error) {
				for _, err := range ann.Scroll(ctx, vector.Filter{}) {
					if err != nil {
						return n, err
					}
					n++
				}
				return n, nil
			},
		} {
			n, err := read()
			require.NoError(t, err, name)
			assert.Equal(t, 3, n, name)
		}
		_, err := ann.One(ctx, vector.Num(11))
		require.ErrorIs(t, err, vector.ErrNoDocument)
	})
	t.Run("reads by ids of others", func(t *testing.T) {
		hits, err := ann.Search(ctx, vector.NearestID(vector.Num(1)))
		require.NoError(t, err)
		assert.Len(t, hits, 2)
		for name, query := range map[string]vector.Query{
			"nearest":   vector.NearestID(vector.Num(11)),
			"no such":   vector.NearestID(vector.Num(99)),
			"recommend": vector.Recommend{Positive: vector.ByIDs(vector.Num(1)), Negative: vector.ByIDs(vector.Num(11))},
			"prefetch":  vector.Rescore(near, vector.Fetch(vector.NearestID(vector.Num(11)))),
		} {
			_, err := ann.Search(ctx, query)
			require.ErrorIs(t, err, vector.ErrNoDocument, name)
		}
		_, err = ann.Search(ctx, vector.NearestID(vector.Num(1)), vector.LookupFrom("letters", "text"))
		require.ErrorContains(t, err, "LookupFrom is not allowed")
		_, err = ann.SearchGroups(ctx, near, "status", 1, vector.WithLookup("letters"))
		require.ErrorContains(t, err, "WithLookup is not allowed")
	})
	t.Run("writes", func(t *testing.T) {
		stolen := letters("ann", 11)
		read := map[string]any{"status": "read"}
		for name, write := range map[string]func() error{
			"upsert":          func() error { return ann.Upsert(ctx, stolen...) },
			"replace":         func() error { return ann.Replace(ctx, stolen...) },
			"payload of ids":  func() error { return ann.SetPayload(ctx, vector.Points(every...), read) },
			"payload of all":  func() error { return ann.SetPayload(ctx, vector.Everything(), read) },
			"overwritten":     func() error { return ann.OverwritePayload(ctx, vector.Points(every...), read) },
			"deleted field":   func() error { return ann.DeletePayload(ctx, vector.Points(every...), "status") },
			"cleared all":     func() error { return ann.ClearPayload(ctx, vector.Everything()) },
			"vectors":         func() error { return ann.UpdateVectors(ctx, letter{ID: 11, Text: []float32{5}}) },
			"several, by ids": func() error { return ann.Changes().Upsert(stolen...).ClearPayload(vector.Points(every...)).Apply(ctx) },
			"several, by other": func() error {
				return ann.Changes().Delete(vector.Where("owner").Is("bob")).UpdateVectors(stolen...).Apply(ctx)
			},
		} {
			if strings.HasSuffix(name, " all") {
				require.NoError(t, write(), name)
			} else {
				require.ErrorAs(t, write(), new(*vector.TakenError), name)
			}
		}
		require.NoError(t, ann.Delete(ctx, every...))
		n, err := ann.Count(ctx, vector.Filter{})
		require.NoError(t, err)
		assert.Zero(t, n)
		rest, err := all.Get(ctx, every...)
		require.NoError(t, err)
		assert.Equal(t, letters("bob", 11, 12, 13), rest)
	})
	t.Run("refused", func(t *testing.T) {
		before := len(cluster.Calls())
		load := func() iter.Seq2[letter, error] {
			return func(yield func(letter, error) bool) { yield(letters("bob", 5)[0], nil) }
		}
		for want, err := range map[string]error{
			`owner: "bob" instead of "ann"`:     ann.Upsert(ctx, letters("bob", 5)...),
			"owner is the tenant and cannot c":  ann.SetPayload(ctx, vector.Everything(), map[string]any{"owner": "bob"}),
			"owner is the tenant and cannot b":  ann.DeletePayload(ctx, vector.Everything(), "owner"),
			`owner is the tenant and cannot`:    ann.DeletePayload(ctx, vector.Everything(), `"owner"`),
			"limited to another tenant already": ann.Tenant("bob").Delete(ctx, vector.Num(11)),
			"altering collection letters: a c":  ann.Alter(ctx, vector.Graph(16, 100)),
			"deleting collection letters: a c":  ann.Drop(ctx),
			"never matches an integer":          all.Tenant(7).Delete(ctx, vector.Num(1)),
		} {
			require.ErrorIs(t, err, vector.ErrInvalid, want)
			assert.ErrorContains(t, err, want)
		}
		assert.Len(t, cluster.Calls(), before)
		_, err := ann.Load(ctx, load(), vector.LoadOptions{})
		assert.ErrorContains(t, err, `owner: "bob" instead of "ann"`)
		books := openShelf(t, db)
		_, err = books.Tenant("x").Count(ctx, vector.Filter{})
		assert.ErrorContains(t, err, "type Book has no field with the option tenant")
		type nested struct {
			ID   uint64    `vector:",id"`
			Text []float32 `vector:",vector,size=1"`
			Meta struct {
				Owner string `vector:",index,tenant"`
			}
		}
		deep, err := vector.Open[nested](ctx, db, "nested")
		require.NoError(t, err)
		_, err = deep.Tenant("x").Count(ctx, vector.Filter{})
		assert.ErrorContains(t, err, "apart from nested ones")
	})
}

// TestTenantsWithShardsOfTheirOwn needs a real server, because qdranttest has no shard keys.
func TestTenantsWithShardsOfTheirOwn(t *testing.T) {
	t.Parallel()
	ctx, db := connectReal(t, 1, qdrantprocess.Options{})
	all, err := vector.Open[letter](ctx, db, "letters", vector.CustomSharding())
	require.NoError(t, err)
	for _, owner := range []string{"ann", "bob"} {
		require.NoError(t, all.CreateShardKey(ctx, owner))
		// The same ids do not collide in shards of their own.
		require.NoError(t, all.Tenant(owner).Upsert(ctx, letters(owner, 1, 2, 3)...))
	}
	require.NoError(t, all.Tenant("ann").Delete(ctx, vector.Num(1)))
	for owner, want := range map[string]uint64{"ann": 2, "bob": 3} {
		n, err := all.Tenant(owner).Count(ctx, vector.Filter{})
		require.NoError(t, err)
		assert.Equal(t, want, n, owner)
	}
}

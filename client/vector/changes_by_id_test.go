package vector_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func TestATenantHearsOfTakenIDs(t *testing.T) {
	t.Parallel()
	ctx, db := connectReal(t, 1, qdrantprocess.Options{})
	all, err := vector.Open[letter](ctx, db, "letters", vector.Shards(3))
	require.NoError(t, err)
	require.NoError(t, all.Upsert(ctx, slices.Concat(letters("ann", 1), letters("bob", 11, 12))...))
	ann, mixed, taken := all.Tenant("ann"), letters("ann", 11, 1, 12), []vector.ID{vector.Num(11), vector.Num(12)}
	ids, read := vector.Points(vector.Num(11), vector.Num(1), vector.Num(12)), map[string]any{"status": "read"}
	for name, write := range map[string]func() error{
		"upsert":       func() error { return ann.Upsert(ctx, mixed...) },
		"insert":       func() error { return ann.Insert(ctx, mixed...) },
		"replace":      func() error { return ann.Replace(ctx, mixed...) },
		"upsert if":    func() error { return ann.UpsertIf(ctx, vector.Where("status").Is("other"), mixed...) },
		"without wait": func() error { return ann.WithoutWait().Upsert(ctx, mixed...) },
		"vectors":      func() error { return ann.UpdateVectors(ctx, mixed...) },
		"payload":      func() error { return ann.SetPayload(ctx, ids, read) },
		"a field":      func() error { return ann.DeletePayload(ctx, ids, "status") },
		"changes":      func() error { return ann.Changes().Upsert(mixed...).SetPayload(ids, read).Apply(ctx) },
		"load":         func() error { _, err := ann.Load(ctx, vector.Each(mixed), vector.LoadOptions{}); return err },
	} {
		var refused *vector.TakenError
		err := write()
		require.ErrorAs(t, err, &refused, name)
		assert.Equal(t, taken, refused.IDs, name)
		require.ErrorContains(t, err, "ids 11, 12: not written", name)
	}
	var partial *vector.PartialError
	require.ErrorAs(t, ann.Upsert(ctx, letters("ann", 2, 11, 3)...), &partial)
	assert.Equal(t, 2, partial.Acknowledged)
	assert.Len(t, partial.Failed, 1)
	stored, err := all.Get(ctx, vector.Num(2), vector.Num(3), vector.Num(11), vector.Num(12))
	require.NoError(t, err)
	assert.Equal(t, slices.Concat(letters("ann", 2, 3), letters("bob", 11, 12)), stored)

	t.Run("the caller's own conditions skip in silence", func(t *testing.T) {
		require.NoError(t, ann.Insert(ctx, letters("ann", 1)...))
		require.NoError(t, ann.Replace(ctx, letters("ann", 99)...))
		require.NoError(t, ann.UpsertIf(ctx, vector.Where("status").Is("other"), letters("ann", 1)...))
		require.NoError(t, ann.Delete(ctx, taken...))
	})
}

func TestAChangeUnderSeveralShardKeys(t *testing.T) {
	t.Parallel()
	ctx, db := connectReal(t, 1, qdrantprocess.Options{})
	type parcel struct {
		ID     uint64    `vector:",id"`
		Size   []float32 `vector:",vector,size=1,distance=dot"`
		Status string
	}
	all, err := vector.Open[parcel](ctx, db, "parcels", vector.CustomSharding(), vector.Shards(3))
	require.NoError(t, err)
	var ids []vector.ID
	var changed []parcel
	for i, key := range []string{"east", "west"} {
		require.NoError(t, all.CreateShardKey(ctx, key))
		for id := uint64(i); id < 20; id += 2 {
			require.NoError(t, all.WithShardKeys(key).Upsert(ctx, parcel{id, []float32{1}, "new"}))
			ids, changed = append(ids, vector.Num(id)), append(changed, parcel{id, []float32{2}, "sent"})
		}
	}
	both := all.WithShardKeys("east", "west")
	require.NoError(t, both.ClearPayload(ctx, vector.Points(ids...)))
	require.NoError(t, both.Changes().UpdateVectors(changed[5:]...).DeletePayload(vector.Points(ids...), "status").Apply(ctx))
	require.NoError(t, both.UpdateVectors(ctx, changed[:5]...))
	require.NoError(t, both.SetPayload(ctx, vector.Points(ids...), map[string]any{"status": "sent"}))
	stored, err := all.Get(ctx, ids...)
	require.NoError(t, err)
	assert.Equal(t, changed, stored)

	err = both.SetPayload(ctx, vector.Points(vector.Num(99), vector.Num(1)), map[string]any{"status": "lost"})
	require.ErrorIs(t, err, vector.ErrNoDocument)
	require.ErrorContains(t, err, "id 99: ")
	one, err := all.One(ctx, vector.Num(1))
	require.NoError(t, err)
	assert.Equal(t, "lost", one.Status)
	require.ErrorIs(t, both.UpdateVectors(ctx, parcel{ID: 99, Size: []float32{1}}), vector.ErrNoDocument)
}

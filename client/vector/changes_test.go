package vector_test

import (
	"context"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func TestChanges(t *testing.T) {
	t.Parallel()
	db, cluster := connect(t, 1)
	books := openShelf(t, db)
	ctx := t.Context()
	before := len(cluster.Calls())
	first := shelf()[0]
	first.Title = "changed"
	added := first
	added.ID = 9
	mann := vector.Where("author.name").Is("Mann")
	require.NoError(t, books.Changes().
		Upsert(first).
		Insert(first, added).
		Replace(Book{ID: 10, Text: []float32{1, 2, 3, 4}}).
		SetPayload(mann, map[string]any{"rating": 5.0}).
		DeletePayload(vector.Points(vector.Num(9)), "year").
		OverwritePayload(vector.Points(vector.Num(2)), map[string]any{"title": "only this"}).
		UpdateVectors(Book{ID: 4, Text: []float32{0, 0, 0, 1}}).
		DeleteVectors(vector.Points(vector.Num(4)), "words").
		ClearPayload(vector.Points(vector.Num(3))).
		Delete(vector.Points(vector.Num(5))).
		Apply(ctx))
	assert.Len(t, cluster.Calls(), before+1)
	var all []Book
	for book, err := range books.Scroll(ctx, vector.Filter{}) {
		require.NoError(t, err)
		all = append(all, book)
	}
	require.Len(t, all, 5)
	assert.Equal(t, []string{"changed", "only this", "", "Buddenbrooks", "changed"}, titles(all))
	assert.Zero(t, all[4].Year)
	assert.InDelta(t, 5, all[3].Rating, 0)
	assert.Equal(t, []float32{0, 0, 0, 1}, all[3].Text)
	assert.Empty(t, all[3].Words.Indices)

	before = len(cluster.Calls())
	require.NoError(t, books.Changes().Apply(ctx))
	err := books.Changes().Delete(vector.Filter{}).Upsert(Book{ID: 1}).SetPayload(mann, map[string]any{"titel": 1}).Apply(ctx)
	require.ErrorIs(t, err, vector.ErrInvalid)
	assert.ErrorContains(t, err, "change 0: the filter has no condition")
	assert.ErrorContains(t, err, "change 1: document 0 (id 1): text: empty vector")
	assert.ErrorContains(t, err, `change 2: Book has no payload field "titel"`)
	assert.Len(t, cluster.Calls(), before, "nothing is sent")
}

// TestChangesAreCheckedLikeWrites: Given changes with documents; When an alias has been pointed to a collection with other
// dimensions, they are written there; When two documents have the same id, they are refused.
func TestChangesAreCheckedLikeWrites(t *testing.T) {
	t.Parallel()
	db, _ := connect(t, 1)
	points := openAlias(t, db)
	one := vector.Point{ID: vector.Num(1), Vector: []float32{1, 2, 3}}
	require.NoError(t, db.Alias(t.Context(), "now", "size-3"))
	require.NoError(t, points.Changes().Upsert(one).UpdateVectors(one).Apply(t.Context()))

	changes, row := points.Changes(), []float32{1, 0, 0}
	for id := range uint64(3) {
		row[0] = float32(id + 1)
		changes.Upsert(vector.Point{ID: vector.Num(id), Vector: row}) // which may be used again
	}
	require.NoError(t, changes.Apply(t.Context()))
	first, err := db.Raw().Get(t.Context(), &qdrant.GetPoints{CollectionName: "now", Ids: []*qdrant.PointId{qdrant.NewIDNum(0)}, WithVectors: qdrant.NewWithVectors(true)})
	require.NoError(t, err)
	assert.Equal(t, []float32{1, 0, 0}, first[0].GetVectors().GetVector().GetDense().GetData())

	for _, changes := range []*vector.Changes[vector.Point]{points.Changes().Upsert(one, one), points.Changes().UpdateVectors(one, one)} {
		require.ErrorContains(t, changes.Apply(t.Context()), "change 0: document 1 (id 1): id: document 0 has the same")
	}
}

func TestWritesThatDoNotWait(t *testing.T) {
	t.Parallel()
	db, cluster := connect(t, 1)
	books := openShelf(t, db)
	waited := func() bool {
		calls := cluster.Calls()
		return calls[len(calls)-1].Request.(interface{ GetWait() bool }).GetWait()
	}
	for _, quick := range []bool{false, true} {
		c := books
		if quick {
			c = books.WithoutWait()
		}
		for name, write := range map[string]error{
			"upsert":  c.Upsert(t.Context(), shelf()[0]),
			"delete":  c.Delete(t.Context(), vector.Num(7)),
			"payload": c.SetPayload(t.Context(), vector.Points(vector.Num(1)), map[string]any{"title": "x"}),
			"changes": c.Changes().Delete(vector.Points(vector.Num(7))).Apply(t.Context()),
		} {
			require.NoError(t, write, name)
		}
		assert.Equal(t, !quick, waited())
	}
}

func TestDocumentsForRawCalls(t *testing.T) {
	t.Parallel()
	db, _ := connect(t, 1)
	books := openShelf(t, db)
	ctx := t.Context()
	point, err := books.Encode(Book{ID: 9, Text: []float32{1, 0, 0, 0}, Title: "raw"})
	require.NoError(t, err)
	_, err = db.Raw().Upsert(ctx, &qdrant.UpsertPoints{CollectionName: "books", Wait: new(true), Points: []*qdrant.PointStruct{point}})
	require.NoError(t, err)
	found, err := db.Raw().Query(ctx, &qdrant.QueryPoints{
		CollectionName: "books", Using: new("text"), Query: qdrant.NewQuery(1, 0, 0, 0), Limit: new(uint64(1)), WithPayload: qdrant.NewWithPayload(true),
	})
	require.NoError(t, err)
	hit, err := books.DecodeHit(found[0])
	require.NoError(t, err)
	assert.Equal(t, vector.Hit[Book]{Document: Book{ID: 9, Title: "raw"}, ID: vector.Num(9), Score: hit.Score, Version: hit.Version}, hit)

	refused := new(vector.DocumentError)
	_, err = books.Encode(Book{ID: 9})
	require.ErrorAs(t, err, &refused)
	found[0].Payload["year"] = qdrant.NewValueString("x")
	_, err = books.DecodeHit(found[0])
	require.ErrorAs(t, err, &refused)
	assert.Equal(t, "year", refused.Field)
}

func TestSeveralAliasesAtOnce(t *testing.T) {
	t.Parallel()
	db, _ := connect(t, 1)
	openShelf(t, db)
	ctx := t.Context()
	require.NoError(t, db.ChangeAliases(ctx, vector.SetAlias("a", "books"), vector.SetAlias("b", "books"), vector.RenameAlias("a", "c"), vector.RemoveAlias("b")))
	aliases, err := db.Aliases(ctx)
	require.NoError(t, err)
	assert.Equal(t, map[string]string{"c": "books"}, aliases)
	require.ErrorIs(t, db.ChangeAliases(ctx, vector.RemoveAlias("c"), vector.SetAlias("c", "nothing"), vector.SetAlias("d", "books")), vector.ErrNotFound)
	aliases, err = db.Aliases(ctx)
	require.NoError(t, err)
	assert.Empty(t, aliases, "the change before the failure remains, the one after it is not made")
}

// TestShardKeysAndSnapshots needs a real server, because qdranttest has neither.
func TestShardKeysAndSnapshots(t *testing.T) {
	t.Parallel()
	cluster := qdrantprocess.Start(t, 2, qdrantprocess.Options{})
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	lost := false // the answer to the first attempt at a shard key
	db, err := vector.Connect(ctx, vector.Config{Target: cluster.Servers[0].GRPC(), DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(func(
		ctx context.Context, method string, request, reply any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
	) error {
		err := invoke(ctx, method, request, reply, connection, options...)
		if err == nil && !lost && strings.HasSuffix(method, "/CreateShardKey") {
			lost = true
			return status.Error(codes.Internal, "Service internal error: Waiting for consensus operation commit failed. Timeout set at: 10 seconds")
		}
		return err
	})}})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	books, err := vector.Open[Book](ctx, db, "books", vector.CustomSharding())
	require.NoError(t, err)
	require.NoError(t, books.CreateShardKey(ctx, "north", vector.Shards(2), vector.ReplicationFactor(2)))
	require.NoError(t, books.CreateShardKey(ctx, 7))
	require.ErrorIs(t, books.CreateShardKey(ctx, 7), vector.ErrExists)
	keys, err := books.ShardKeys(ctx)
	require.NoError(t, err)
	assert.ElementsMatch(t, []any{"north", uint64(7)}, keys)
	require.NoError(t, books.WithShardKeys("north").Upsert(ctx, shelf()...))
	n, err := books.WithShardKeys(7).Count(ctx, vector.Filter{})
	require.NoError(t, err)
	assert.Zero(t, n)
	snapshot, err := books.CreateSnapshot(ctx)
	require.NoError(t, err)
	assert.Positive(t, snapshot.Bytes)
	snapshots, err := books.Snapshots(ctx)
	require.NoError(t, err)
	require.Len(t, snapshots, 1)
	assert.Equal(t, snapshot.Name, snapshots[0].Name)
	require.NoError(t, books.DropSnapshot(ctx, snapshot.Name))
	require.ErrorIs(t, books.DropSnapshot(ctx, snapshot.Name), vector.ErrNotFound)
	require.NoError(t, books.DropShardKey(ctx, "north"))

	for want, err := range map[string]error{
		"is neither a string nor an unsigned number": books.CreateShardKey(ctx, -1),
		"only Shards and ReplicationFactor":          books.CreateShardKey(ctx, "x", vector.Graph(16, 100)),
		"neither a string":                           books.DropShardKey(ctx, 1.5),
	} {
		require.ErrorIs(t, err, vector.ErrInvalid)
		assert.ErrorContains(t, err, want)
	}
}

// TestANewVectorInAnOldCollection needs a real server, because qdranttest cannot add vectors.
func TestANewVectorInAnOldCollection(t *testing.T) {
	t.Parallel()
	type before struct {
		ID   uint64    `vector:",id"`
		Text []float32 `vector:",vector,size=2"`
		Lang string    `vector:",index"`
	}
	type after struct {
		ID    uint64        `vector:",id"`
		Text  []float32     `vector:",vector,size=2"`
		Image []float32     `vector:",vector,size=3,distance=dot,omitempty"`
		Words vector.Sparse `vector:",vector,idf,omitempty"`
		Lang  string
	}
	ctx, db := connectReal(t, 1, qdrantprocess.Options{Single: true})
	old, err := vector.Open[before](ctx, db, "pages")
	require.NoError(t, err)
	require.NoError(t, old.Upsert(ctx, before{1, []float32{1, 0}, "en"}, before{2, []float32{0, 1}, "de"}))

	_, err = vector.Open[after](ctx, db, "pages")
	require.ErrorContains(t, err, "vector image: not there")
	pages, err := vector.Open[after](ctx, db, "pages", vector.AddVectors())
	require.NoError(t, err)
	require.NoError(t, pages.UpdateVectors(ctx, after{ID: 2, Image: []float32{1, 2, 3}, Words: vector.SparseOf(map[uint32]float32{7: 1})}))
	hits, err := pages.Search(ctx, vector.Nearest([]float32{1, 2, 3}), vector.Using("image"))
	require.NoError(t, err)
	require.Len(t, hits, 1)
	assert.Equal(t, []float32{1, 2, 3}, hits[0].Document.Image)

	require.NoError(t, pages.DropVector(ctx, "image"))
	require.NoError(t, pages.DropIndex(ctx, "lang"))
	info, err := pages.Info(ctx)
	require.NoError(t, err)
	assert.Empty(t, info.Raw.GetPayloadSchema())
	_, err = vector.Open[after](ctx, db, "pages")
	require.ErrorContains(t, err, "vector image: not there")
	require.ErrorIs(t, pages.Alter(ctx, vector.AddVectors()), vector.ErrInvalid)
}

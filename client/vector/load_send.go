package vector

import (
	"context"
	"fmt"
	"iter"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/retry"
)

// LoadByShardKey is Load into a collection with CustomSharding. keyOf returns the shard key of a document, which must exist.
// A batch ends where the key changes, so sort the documents by it.
func (c *Collection[T]) LoadByShardKey(ctx context.Context, documents iter.Seq2[T, error], keyOf func(T) any, o LoadOptions) (LoadStats, error) {
	routed := c.WithShardKeys()
	routed.shardKeyOf = keyOf
	routed.refuse(c.whole())
	return routed.Load(ctx, documents, o)
}

// route is the collection, limited to the shard key of some documents.
type route[T any] struct {
	*Collection[T]
	key any
}

type routedBatch[T any] struct {
	*codec.Batch
	to *route[T]
	// omitted is the number of positions of the sequence that the batch covers without having their documents.
	omitted int
}

func (l *load[T]) routeOf(document *T, last *route[T]) *route[T] {
	if l.collection.shardKeyOf == nil {
		return last
	}
	key := l.collection.shardKeyOf(*document)
	if _, err := shardKey(key); err != nil {
		return &route[T]{Collection: l.collection.WithShardKeys(key)} // which refuses
	}
	if l.routes[key] == nil {
		l.routes[key] = &route[T]{l.collection.WithShardKeys(key), key}
	}
	return l.routes[key]
}

// unique tells the points apart that have the same id under different shard keys.
func (r *route[T]) unique(id ID) ID {
	if r.key == nil {
		return id
	}
	return NameID(fmt.Sprintf("%s %#v", id, r.key))
}

// supportsMode returns why the collection cannot be loaded with Merge or OnlyNew.
func (c *Collection[T]) supportsMode(o LoadOptions) error {
	switch {
	case o.OnlyNew:
	case !o.Merge:
		return nil
	case c.tenant != nil || c.schema.Version != "":
		return invalidf("Merge supports neither tenants nor documents with versions")
	}
	return c.db.supports(qdrant.UpdateMode_InsertOnly)
}

// send writes a batch when it is due.
func (l *load[T]) send(ctx context.Context, batch routedBatch[T]) error {
	c := batch.to
	if batch.Len() == 0 {
		return nil
	}
	if err := l.pace.await(ctx, batch.Len()); err != nil {
		return err
	}
	if l.options.OnlyNew || !l.options.Merge {
		mode := qdrant.UpdateMode_Upsert
		if l.options.OnlyNew {
			mode = qdrant.UpdateMode_InsertOnly
		}
		if err := c.write(ctx, batch.Batch, Filter{}, mode, l.waits); err != nil {
			return err
		}
		return c.checkOwned(ctx, "writing to collection "+c.name, batch.IDs())
	}
	// New points are inserted first, because the other operations fail without their point.
	operations := c.upserts(batch.Batch, Filter{}, qdrant.UpdateMode_InsertOnly)
	vectors := &qdrant.PointsUpdateOperation_UpdateVectors{ShardKeySelector: c.shards}
	for _, p := range operations[0].GetUpsert().GetPoints() {
		if v := p.GetVectors(); v.GetVector() != nil || len(v.GetVectors().GetVectors()) > 0 {
			vectors.Points = append(vectors.Points, &qdrant.PointVectors{Id: p.GetId(), Vectors: v})
		}
		if len(p.GetPayload()) > 0 {
			operations = append(operations, qdrant.NewPointsUpdateSetPayload(&qdrant.PointsUpdateOperation_SetPayload{
				Payload: p.GetPayload(), PointsSelector: qdrant.NewPointsSelector(p.GetId()), ShardKeySelector: c.shards,
			}))
		}
	}
	if len(vectors.Points) > 0 {
		operations = append(operations, qdrant.NewPointsUpdateUpdateVectors(vectors))
	}
	_, err := c.db.Raw().UpdateBatch(retry.Repeatable(ctx), &qdrant.UpdateBatchPoints{CollectionName: c.name, Wait: &l.waits, Ordering: c.ordering, Operations: operations})
	return err
}

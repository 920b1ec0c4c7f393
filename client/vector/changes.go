package vector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// Changes collects changes of documents that are sent together, which saves round trips. Collection.Changes creates it.
// Each method behaves like the method of Collection with the same name, and returns the same Changes:
//
//	err := books.Changes().Upsert(book).Delete(vector.Points(old)).SetPayload(vector.Where("lang").Is("en"), fields).Apply(ctx)
//
// It is not safe for concurrent use.
type Changes[T any] struct {
	collection *Collection[T]
	changes    []func(context.Context) (prepared, error)
	upserts    bool // are among them
}

// prepared is what changes send, with the ids that they write to.
type prepared struct {
	operations []*qdrant.PointsUpdateOperation
	ids        []ID
}

// Changes returns an empty list of changes.
func (c *Collection[T]) Changes() *Changes[T] { return &Changes[T]{collection: c} }

// Apply sends the changes. The servers apply them in order. It is not a transaction: if one fails, those before it
// remain. If one of them is invalid, Apply sends nothing and returns the errors of all of them. If there are several, the
// client repeats the call only if all of them are by ids and without a condition such as that of Insert, because a
// condition may select other documents the second time.
func (b *Changes[T]) Apply(ctx context.Context) error {
	c := b.collection
	act := fmt.Sprintf("changing collection %s", c.name)
	if c.misuse != nil {
		return fmt.Errorf("%s: %w", act, c.misuse)
	}
	var operations []*qdrant.PointsUpdateOperation
	var ids []ID
	var errs []error
	for i, change := range b.changes {
		next, err := change(ctx)
		if err != nil {
			errs = append(errs, fmt.Errorf("change %d: %w", i, err))
		}
		operations, ids = append(operations, next.operations...), append(ids, next.ids...)
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	if len(operations) == 0 {
		return nil
	}
	_, err := c.db.Raw().UpdateBatch(ctx, &qdrant.UpdateBatchPoints{
		CollectionName: c.name, Wait: new(!c.unwaited), Ordering: c.ordering, Operations: operations,
	})
	if err != nil {
		return wrap(act, err)
	}
	return c.checkOwned(ctx, act, ids)
}

// add appends a change of one operation, or one that is invalid. written is nil for a delete.
func (b *Changes[T]) add(written Selection, operation *qdrant.PointsUpdateOperation, err error) *Changes[T] {
	ids, _ := written.(pointsSelection)
	change := prepared{[]*qdrant.PointsUpdateOperation{operation}, slices.Clone(ids)}
	b.changes = append(b.changes, func(context.Context) (prepared, error) { return change, err })
	return b
}

// Upsert writes documents, and replaces those with the same ids.
func (b *Changes[T]) Upsert(documents ...T) *Changes[T] {
	return b.upsert(qdrant.UpdateMode_Upsert, documents)
}

// Insert writes the documents whose ids do not exist.
func (b *Changes[T]) Insert(documents ...T) *Changes[T] {
	return b.upsert(qdrant.UpdateMode_InsertOnly, documents)
}

// Replace writes the documents whose ids exist.
func (b *Changes[T]) Replace(documents ...T) *Changes[T] {
	return b.upsert(qdrant.UpdateMode_UpdateOnly, documents)
}

func (b *Changes[T]) upsert(mode qdrant.UpdateMode, documents []T) *Changes[T] {
	if err := b.collection.db.supports(mode); err != nil {
		return b.add(nil, nil, err)
	}
	b.upserts = true
	return b.write(documents, b.collection.appendDocument, func(_ context.Context, batch *codec.Batch) ([]*qdrant.PointsUpdateOperation, error) {
		return b.collection.upserts(batch, Filter{}, mode), nil
	})
}

// write appends a change that writes documents, by the operations of each batch.
func (b *Changes[T]) write(
	documents []T, appendTo func(*codec.Codec[T], *codec.Batch, *T) error,
	operationsOf func(context.Context, *codec.Batch) ([]*qdrant.PointsUpdateOperation, error),
) *Changes[T] {
	encoded := b.collection.encoded(documents, appendTo)
	b.changes = append(b.changes, func(ctx context.Context) (all prepared, _ error) {
		batches, err := encoded(ctx)
		for _, batch := range batches {
			operations, err := operationsOf(ctx, batch)
			if err != nil {
				return all, wrap("looking for the shard keys of its documents", err)
			}
			all = prepared{append(all.operations, operations...), append(all.ids, batch.IDs()...)}
		}
		return all, err
	})
	return b
}

// Delete deletes the selected documents.
func (b *Changes[T]) Delete(which Selection) *Changes[T] {
	selector, err := b.collection.selector(which)
	return b.add(nil, qdrant.NewPointsUpdateDeletePoints(&qdrant.PointsUpdateOperation_DeletePoints{
		Points: selector, ShardKeySelector: b.collection.shards,
	}), err)
}

// SetPayload sets some payload fields of the selected documents.
func (b *Changes[T]) SetPayload(which Selection, fields map[string]any) *Changes[T] {
	selector, payload, err := b.payload(which, fields, false)
	return b.add(which, qdrant.NewPointsUpdateSetPayload(&qdrant.PointsUpdateOperation_SetPayload{
		PointsSelector: selector, Payload: payload, ShardKeySelector: b.collection.shards,
	}), err)
}

// OverwritePayload replaces the whole payload of the selected documents.
func (b *Changes[T]) OverwritePayload(which Selection, fields map[string]any) *Changes[T] {
	selector, payload, err := b.payload(which, fields, true)
	return b.add(which, qdrant.NewPointsUpdateOverwritePayload(&qdrant.PointsUpdateOperation_OverwritePayload{
		PointsSelector: selector, Payload: payload, ShardKeySelector: b.collection.shards,
	}), err)
}

func (b *Changes[T]) payload(which Selection, fields map[string]any, all bool) (*qdrant.PointsSelector, map[string]*qdrant.Value, error) {
	selector, err := b.collection.selector(which)
	if err != nil {
		return nil, nil, err
	}
	payload, err := b.collection.partial(fields, all)
	return selector, payload, err
}

// DeletePayload deletes payload fields of the selected documents.
func (b *Changes[T]) DeletePayload(which Selection, fields ...string) *Changes[T] {
	selector, err := b.collection.selector(which)
	if err == nil {
		err = b.collection.deletable(fields)
	}
	return b.add(which, qdrant.NewPointsUpdateDeletePayload(&qdrant.PointsUpdateOperation_DeletePayload{
		PointsSelector: selector, Keys: fields, ShardKeySelector: b.collection.shards,
	}), err)
}

// ClearPayload deletes the whole payload of the selected documents.
func (b *Changes[T]) ClearPayload(which Selection) *Changes[T] {
	if b.collection.tenant != nil {
		return b.OverwritePayload(which, nil) // all but the tenant
	}
	selector, err := b.collection.selector(which)
	err = errors.Join(err, b.collection.noTexts())
	return b.add(which, qdrant.NewPointsUpdateClearPayload(&qdrant.PointsUpdateOperation_ClearPayload{
		Points: selector, ShardKeySelector: b.collection.shards,
	}), err)
}

// UpdateVectors replaces vectors of existing documents.
func (b *Changes[T]) UpdateVectors(documents ...T) *Changes[T] {
	locate := !b.upserts // which put their documents under all shard keys, after any look
	return b.write(documents, (*codec.Codec[T]).AppendVectors, func(ctx context.Context, batch *codec.Batch) ([]*qdrant.PointsUpdateOperation, error) {
		return b.collection.vectorUpdates(ctx, batch, locate)
	})
}

// DeleteVectors deletes named vectors of the selected documents.
func (b *Changes[T]) DeleteVectors(which Selection, names ...string) *Changes[T] {
	selector, err := b.collection.selector(which)
	if err == nil {
		err = b.collection.hasVectors(names)
	}
	return b.add(which, qdrant.NewPointsUpdateDeleteVectors(&qdrant.PointsUpdateOperation_DeleteVectors{
		PointsSelector: selector, Vectors: &qdrant.VectorsSelector{Names: names}, ShardKeySelector: b.collection.shards,
	}), err)
}

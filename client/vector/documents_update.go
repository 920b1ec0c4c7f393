package vector

import (
	"context"
	"errors"
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// Delete deletes the documents with the given ids. It returns no error for ids that do not exist.
func (c *Collection[T]) Delete(ctx context.Context, ids ...ID) error {
	if len(ids) == 0 {
		return nil
	}
	return c.DeleteWhere(ctx, Points(ids...))
}

// DeleteWhere deletes the selected documents.
func (c *Collection[T]) DeleteWhere(ctx context.Context, which Selection) error {
	act := "deleting documents of collection " + c.name
	selector, err := c.selector(which)
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	_, err = c.db.Raw().Delete(ctx, &qdrant.DeletePoints{
		CollectionName: c.name, Wait: new(!c.unwaited), Points: selector, Ordering: c.ordering, ShardKeySelector: c.shards,
	})
	return wrap(act, err)
}

// SetPayload sets some payload fields of the selected documents and leaves the others unchanged. The keys of values
// are the names in the payload. To set a nested field, set the whole object that contains it, or use
// SetPayloadPoints.Key of the raw API.
func (c *Collection[T]) SetPayload(ctx context.Context, which Selection, fields map[string]any) error {
	return c.payload(ctx, "setting", which, fields, false, c.db.Raw().SetPayload)
}

// OverwritePayload replaces the whole payload of the selected documents.
func (c *Collection[T]) OverwritePayload(ctx context.Context, which Selection, fields map[string]any) error {
	return c.payload(ctx, "overwriting", which, fields, true, c.db.Raw().OverwritePayload)
}

// payload sets payload fields, or the whole payload.
func (c *Collection[T]) payload(
	ctx context.Context, verb string, which Selection, fields map[string]any, all bool,
	send func(context.Context, *qdrant.SetPayloadPoints) (*qdrant.UpdateResult, error),
) error {
	act := verb + " payload in collection " + c.name
	selector, err := c.selector(which)
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	request := &qdrant.SetPayloadPoints{
		CollectionName: c.name, Wait: new(!c.unwaited), PointsSelector: selector, Ordering: c.ordering, ShardKeySelector: c.shards,
	}
	if request.Payload, err = c.partial(fields, all); err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	return c.change(ctx, act, which, func() (*qdrant.UpdateResult, error) { return send(ctx, request) })
}

// DeletePayload deletes payload fields of the selected documents.
func (c *Collection[T]) DeletePayload(ctx context.Context, which Selection, fields ...string) error {
	act := "deleting payload in collection " + c.name
	selector, err := c.selector(which)
	if err == nil {
		err = c.deletable(fields)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	return c.change(ctx, act, which, func() (*qdrant.UpdateResult, error) {
		return c.db.Raw().DeletePayload(ctx, &qdrant.DeletePayloadPoints{
			CollectionName: c.name, Wait: new(!c.unwaited), PointsSelector: selector, Keys: fields, Ordering: c.ordering, ShardKeySelector: c.shards,
		})
	})
}

// ClearPayload deletes the whole payload of the selected documents. The vectors remain.
func (c *Collection[T]) ClearPayload(ctx context.Context, which Selection) error {
	if c.tenant != nil {
		return c.OverwritePayload(ctx, which, nil) // all but the tenant
	}
	act := "clearing payload in collection " + c.name
	selector, err := c.selector(which)
	if err = errors.Join(err, c.noTexts()); err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	return c.change(ctx, act, which, func() (*qdrant.UpdateResult, error) {
		return c.db.Raw().ClearPayload(ctx, &qdrant.ClearPayloadPoints{
			CollectionName: c.name, Wait: new(!c.unwaited), Points: selector, Ordering: c.ordering, ShardKeySelector: c.shards,
		})
	})
}

// UpdateVectors replaces vectors of existing documents. It uses only the id and the vectors that are not empty of
// each document. The payload does not change.
func (c *Collection[T]) UpdateVectors(ctx context.Context, documents ...T) error {
	batches, err := c.encode(ctx, documents, (*codec.Codec[T]).AppendVectors)
	if err != nil {
		return err
	}
	return c.sendAll(ctx, batches, "updating the vectors of %d documents of collection %s", func(batch *codec.Batch) error {
		operations, err := c.vectorUpdates(ctx, batch, true)
		for _, operation := range operations {
			update := operation.GetUpdateVectors()
			_, err = c.db.Raw().UpdateVectors(ctx, &qdrant.UpdatePointVectors{
				CollectionName: c.name, Wait: new(!c.unwaited), Ordering: c.ordering,
				Points: update.Points, ShardKeySelector: update.ShardKeySelector, UpdateFilter: update.UpdateFilter,
			})
			if err != nil {
				break
			}
		}
		return err
	})
}

// DeleteVectors deletes named vectors of the selected documents. The documents remain.
func (c *Collection[T]) DeleteVectors(ctx context.Context, which Selection, names ...string) error {
	act := "deleting vectors in collection " + c.name
	selector, err := c.selector(which)
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	if err := c.hasVectors(names); err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	return c.change(ctx, act, which, func() (*qdrant.UpdateResult, error) {
		return c.db.Raw().DeleteVectors(ctx, &qdrant.DeletePointVectors{
			CollectionName: c.name, Wait: new(!c.unwaited), PointsSelector: selector, Vectors: &qdrant.VectorsSelector{Names: names},
			Ordering: c.ordering, ShardKeySelector: c.shards,
		})
	})
}

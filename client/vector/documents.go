package vector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/retry"
)

// upsertBytes is about how large one request of an Upsert gets, in bytes of its points: where the gain of larger ones
// ends, and far below what a server takes (32 MiB).
const upsertBytes = 512 << 10

// Upsert writes documents and waits until searches find them. A document with an existing id replaces the stored
// document as a whole, unless the type has a version and the stored one is not older. Many documents are sent in several
// requests; Load is faster for a very large number.
//
// Upsert checks all documents first. If one cannot be stored, it sends nothing and returns a *DocumentError with the
// position of the document. If only some of the requests succeed, the error is a *PartialError with the ids that may
// not have been written. It is safe to repeat the call.
func (c *Collection[T]) Upsert(ctx context.Context, documents ...T) error {
	return c.upsert(ctx, documents, Filter{}, qdrant.UpdateMode_Upsert)
}

// Insert writes the documents whose ids do not exist and skips the others. Otherwise it behaves like Upsert.
func (c *Collection[T]) Insert(ctx context.Context, documents ...T) error {
	return c.upsert(ctx, documents, Filter{}, qdrant.UpdateMode_InsertOnly)
}

// Replace writes the documents whose ids exist and skips the others. Otherwise it behaves like Upsert.
func (c *Collection[T]) Replace(ctx context.Context, documents ...T) error {
	return c.upsert(ctx, documents, Filter{}, qdrant.UpdateMode_UpdateOnly)
}

// UpsertIf is Upsert with a condition: it replaces an existing document only if the stored one matches the filter,
// such as Where("revision").Lt(7). It writes documents whose ids do not exist.
func (c *Collection[T]) UpsertIf(ctx context.Context, filter Filter, documents ...T) error {
	return c.upsert(ctx, documents, filter, qdrant.UpdateMode_Upsert)
}

// ReplaceIf is Replace with a condition: it writes only documents whose ids exist and whose stored document matches the
// filter.
func (c *Collection[T]) ReplaceIf(ctx context.Context, filter Filter, documents ...T) error {
	return c.upsert(ctx, documents, filter, qdrant.UpdateMode_UpdateOnly)
}

func (c *Collection[T]) upsert(ctx context.Context, documents []T, condition Filter, mode qdrant.UpdateMode) error {
	_, err := c.filter(condition)
	if err = errors.Join(err, c.db.supports(mode)); err != nil {
		return fmt.Errorf("writing to collection %s: %w", c.name, err)
	}
	batches, err := c.encode(ctx, documents, c.appendDocument)
	if err != nil {
		return err
	}
	return c.sendAll(ctx, batches, "writing %d documents to collection %s", func(batch *codec.Batch) error {
		return c.write(ctx, batch, condition, mode, !c.unwaited)
	})
}

// write sends a batch. With wait it returns when searches find the documents, otherwise when they are in the log.
func (c *Collection[T]) write(ctx context.Context, batch *codec.Batch, condition Filter, mode qdrant.UpdateMode, wait bool) error {
	if c.schema.Version != "" {
		// Safe to repeat, because no document replaces itself.
		_, err := c.db.Raw().UpdateBatch(retry.Repeatable(ctx), &qdrant.UpdateBatchPoints{
			CollectionName: c.name, Wait: &wait, Ordering: c.ordering, Operations: c.upserts(batch, condition, mode),
		})
		return err
	}
	request := batch.Upsert(c.name)
	request.Ordering, request.ShardKeySelector, request.UpdateFilter = c.ordering, c.shards, c.within(condition).proto()
	if wait {
		request.Wait = &wait
	}
	if mode != qdrant.UpdateMode_Upsert {
		request.UpdateMode = &mode
	}
	_, err := c.db.Raw().Upsert(ctx, request)
	return err
}

// upserts returns the operations that write a batch. Documents with versions replace only older ones: a condition that
// depends on the version, so that documents with different versions need different operations.
func (c *Collection[T]) upserts(batch *codec.Batch, condition Filter, mode qdrant.UpdateMode) []*qdrant.PointsUpdateOperation {
	version := func(p *qdrant.PointStruct) int64 { return p.GetPayload()[c.schema.Version].GetIntegerValue() }
	var operations []*qdrant.PointsUpdateOperation
	for points := batch.Points(); len(points) > 0; {
		n, filter := len(points), c.within(condition)
		if c.schema.Version != "" {
			for n = 1; n < len(points) && version(points[n]) == version(points[0]); {
				n++
			}
			filter = filter.And(Where(c.schema.Version).Gte(version(points[0])).Not())
		}
		operations = append(operations, qdrant.NewPointsUpdateUpsert(&qdrant.PointsUpdateOperation_PointStructList{
			Points: points[:n], ShardKeySelector: c.shards, UpdateFilter: filter.proto(), UpdateMode: &mode,
		}))
		points = points[n:]
	}
	return operations
}

// encode checks the documents and returns them in batches of about upsertBytes, with at most as many documents as the
// server accepts.
func (c *Collection[T]) encode(ctx context.Context, documents []T, appendTo func(*codec.Codec[T], *codec.Batch, *T) error) ([]*codec.Batch, error) {
	if c.misuse != nil {
		return nil, c.misuse
	}
	return c.encoded(documents, appendTo)(ctx)
}

// encoded encodes the documents at once, and returns what gives the result. That encodes them again if they did not fit
// because an alias has been pointed to another collection.
func (c *Collection[T]) encoded(documents []T, appendTo func(*codec.Codec[T], *codec.Batch, *T) error) func(context.Context) ([]*codec.Batch, error) {
	server := c.server.Load()
	batches, err := encode(server, documents, appendTo)
	return func(ctx context.Context) ([]*codec.Batch, error) {
		if err != nil && c.changed(ctx, server) {
			return encode(c.server.Load(), documents, appendTo)
		}
		return batches, err
	}
}

func encode[T any](server *properties[T], documents []T, appendTo func(*codec.Codec[T], *codec.Batch, *T) error) ([]*codec.Batch, error) {
	var batches []*codec.Batch
	current := &codec.Batch{}
	first := make(map[ID]int, len(documents))
	for i := range documents {
		if err := appendTo(server.codec, current, &documents[i]); err != nil {
			return nil, documentAt(i, err)
		}
		id := current.IDs()[current.Len()-1]
		if earlier, twice := first[id]; twice {
			return nil, &DocumentError{Position: i, ID: id, Field: "id", Reason: fmt.Sprintf("document %d has the same", earlier)}
		}
		first[id] = i
		if current.Bytes() >= upsertBytes || current.Len() >= server.documents {
			batches, current = append(batches, current), &codec.Batch{}
		}
	}
	if current.Len() > 0 {
		batches = append(batches, current)
	}
	return batches, nil
}

// sendAll sends the batches one after another. It continues after a batch that the server refuses, and stops after an
// error that the next batches would meet too.
func (c *Collection[T]) sendAll(ctx context.Context, batches []*codec.Batch, act string, send func(*codec.Batch) error) error {
	var done outcome
	for i, batch := range batches {
		err := wrap(fmt.Sprintf(act, batch.Len(), c.name), send(batch))
		if err == nil {
			done.acknowledged = append(done.acknowledged, batch.IDs()...)
			continue
		}
		done.failed(batch.IDs(), err)
		if hopeless(err) {
			for _, rest := range batches[i+1:] {
				done.failed(rest.IDs(), err)
			}
			break
		}
	}
	c.checkWritten(ctx, &done)
	return done.err()
}

// hopeless reports whether an error is independent of the request, so that every further request would fail after its
// full timeout.
func hopeless(err error) bool {
	return slices.ContainsFunc([]error{
		ErrUnauthorized, ErrUnavailable, ErrRateLimited, ErrClosed, ErrNotFound, context.Canceled, context.DeadlineExceeded,
	}, func(target error) bool { return errors.Is(err, target) })
}

// documentAt returns the error of encoding the document at a position. Decoding has no position: -1.
func documentAt(position int, err error) error {
	var field *codec.FieldError
	if !errors.As(err, &field) {
		return fmt.Errorf("document %d: %w", position, err)
	}
	return &DocumentError{Position: position, ID: field.ID, NoID: field.NoID, Field: field.Field, Reason: field.Reason}
}

// outcome is the combined result of several requests.
type outcome struct {
	acknowledged []ID
	failures     []PointError
}

func (o *outcome) failed(ids []ID, err error) {
	for _, id := range ids {
		o.failures = append(o.failures, PointError{ID: id, Err: err})
	}
}

// err returns the only error if nothing was written, and a *PartialError if some documents were.
func (o *outcome) err() error {
	switch {
	case len(o.failures) == 0:
		return nil
	case len(o.acknowledged) == 0:
		return o.failures[0].Err
	}
	return &PartialError{Acknowledged: len(o.acknowledged), Failed: o.failures}
}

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

// Get returns the documents with the given ids, with their vectors, in the order of the ids. It omits ids that do not
// exist.
func (c *Collection[T]) Get(ctx context.Context, ids ...ID) ([]T, error) {
	act := fmt.Sprintf("reading %d documents of collection %s", len(ids), c.name)
	if len(ids) == 0 || c.misuse != nil {
		return nil, c.misuse
	}
	ctx, timeout := c.patient(ctx, nil)
	points, err := c.db.Raw().Get(ctx, &qdrant.GetPoints{
		CollectionName: c.name, Ids: protoIDs(ids), WithPayload: qdrant.NewWithPayload(true), WithVectors: qdrant.NewWithVectors(true),
		ReadConsistency: c.reads, ShardKeySelector: c.shards, Timeout: timeout,
	})
	if err != nil {
		return nil, wrap(act, err)
	}
	found := make(map[ID]T, len(points))
	for _, p := range points {
		if !c.owns(p.GetPayload()) {
			continue
		}
		var document T
		id, fits, err := c.decode(p, &document)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", act, err)
		}
		if fits {
			found[id] = document
		}
	}
	documents := make([]T, 0, len(found))
	for _, id := range ids {
		if document, there := found[id]; there {
			documents = append(documents, document)
		}
	}
	return documents, nil
}

// readPoint is a point in the answer to a read.
type readPoint interface {
	GetId() *qdrant.PointId
	GetPayload() map[string]*qdrant.Value
	GetVectors() *qdrant.VectorsOutput
}

// decode turns a point into a document. fits is false for a point that SkipForeign leaves out.
func (c *Collection[T]) decode(p readPoint, into *T) (id ID, fits bool, err error) {
	if id, err = codec.IDFromProto(p.GetId()); err != nil {
		return id, false, err
	}
	err = c.codec.Decode(p.GetId(), p.GetPayload(), p.GetVectors(), into)
	if err == nil {
		return id, true, nil
	}
	err = documentAt(-1, err)
	if foreign, is := errors.AsType[*DocumentError](err); is && c.foreign != nil {
		c.foreign(foreign)
		return id, false, nil
	}
	return id, false, err
}

// One returns the document with the given id, with its vectors. If it does not exist, the error is ErrNoDocument.
func (c *Collection[T]) One(ctx context.Context, id ID) (T, error) {
	documents, err := c.Get(ctx, id)
	if err == nil && len(documents) == 0 {
		err = fmt.Errorf("reading document %s of collection %s: %w", id, c.name, ErrNoDocument)
	}
	if err != nil {
		var none T
		return none, err
	}
	return documents[0], nil
}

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

// Count returns the number of documents that match a filter. The zero Filter counts all. The number is exact, unless
// Approximate is among the options.
func (c *Collection[T]) Count(ctx context.Context, filter Filter, options ...Option) (uint64, error) {
	act := "counting documents of collection " + c.name
	o, condition, err := c.readOptions(inCount, filter, options)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", act, err)
	}
	request := &qdrant.CountPoints{
		CollectionName: c.name, Filter: condition, Exact: new(!o.approximate), ReadConsistency: o.consistency, ShardKeySelector: o.shards,
		Timeout: o.timeout,
	}
	ctx, request.Timeout = c.patient(ctx, request.Timeout)
	n, err := c.db.Raw().Count(ctx, request)
	return n, wrap(act, err)
}

// readOptions returns the options of a read that is not a search, with the settings of the collection, and the whole
// filter.
func (c *Collection[T]) readOptions(at place, filter Filter, options []Option) (*queryOptions, *qdrant.Filter, error) {
	o, err := collectOptions(at, append([]Option{filter}, options...))
	if err != nil {
		return nil, nil, errors.Join(c.misuse, err)
	}
	if o.consistency == nil {
		o.consistency = c.reads
	}
	if o.shards == nil {
		o.shards = c.shards
	}
	condition, err := c.filter(o.filter)
	return o, condition, err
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

// Selection selects the documents of a change: Points, or a Filter.
type Selection interface {
	selector() (*qdrant.PointsSelector, error)
}

type pointsSelection []ID

// Points selects documents by their ids.
func Points(ids ...ID) Selection { return pointsSelection(ids) }

func (s pointsSelection) selector() (*qdrant.PointsSelector, error) {
	if len(s) == 0 {
		return nil, invalidf("no points are selected")
	}
	return qdrant.NewPointsSelectorIDs(protoIDs(s)), nil
}

// selector makes Filter a Selection. The zero Filter would select every point, which is usually a mistake, so it is
// refused. Everything selects every point.
func (f Filter) selector() (*qdrant.PointsSelector, error) {
	condition, err := f.Proto()
	switch {
	case err != nil:
		return nil, err
	case condition == nil:
		return nil, invalidf("the filter has no condition and would select every point; if this is intended, use Everything()")
	}
	return qdrant.NewPointsSelectorFilter(condition), nil
}

func (c *Collection[T]) selector(which Selection) (*qdrant.PointsSelector, error) {
	if c.misuse != nil {
		return nil, c.misuse
	}
	if which == nil {
		return nil, invalidf("no points are selected")
	}
	if pointer, is := which.(*Filter); is && pointer != nil {
		which = *pointer
	}
	if filter, is := which.(Filter); is {
		if err := c.fits(usedBy(filter.proto())); err != nil {
			return nil, err
		}
	}
	selector, err := which.selector()
	if err != nil || c.tenant == nil && !c.hasSeveralKeys() {
		return selector, err
	}
	switch which := which.(type) {
	case Filter:
		return qdrant.NewPointsSelectorFilter(c.within(which).proto()), nil
	case pointsSelection:
		return qdrant.NewPointsSelectorFilter(c.within(IDs(which...)).proto()), nil
	default:
		return nil, invalidf("a %T does not select documents", which)
	}
}

// deletable returns an error for payload fields that cannot be deleted.
func (c *Collection[T]) deletable(fields []string) error {
	for _, field := range fields {
		name := codec.FirstName(field)
		if c.tenant != nil && name == c.tenant.field {
			return invalidf("%s is the tenant and cannot be deleted", name)
		}
		if err := c.schema.Changeable(name); err != nil {
			return invalidf("%w", err)
		}
	}
	return c.fits(usedFields{names: fields})
}

// filter returns the filter for the raw API. All of its fields must be in the schema.
func (c *Collection[T]) filter(f Filter) (*qdrant.Filter, error) {
	if err := errors.Join(c.misuse, f.err, c.fits(usedBy(f.proto()))); err != nil {
		return nil, err
	}
	return c.within(f).proto(), nil
}

func (c *Collection[T]) hasVectors(names []string) error {
	for _, name := range names {
		if _, there := c.schema.Vector(name); !there && !c.schema.AnyVectors {
			return invalidf("there is no vector %q in the schema", name)
		}
	}
	return nil
}

func protoIDs(ids []ID) []*qdrant.PointId {
	list := make([]*qdrant.PointId, len(ids))
	for i, id := range ids {
		list[i] = id.Proto()
	}
	return list
}

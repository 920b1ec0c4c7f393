package vector

import (
	"context"
	"errors"
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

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

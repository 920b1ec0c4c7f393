package vector

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/grpc/codes"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// defaultPage is the number of documents in a request of Scroll and Page without PageSize.
const defaultPage = 256

// Scroll iterates over all documents that match a filter, with their vectors, in the order of the ids: numbers before
// UUIDs. It reads one page at a time, so documents that are written or deleted meanwhile may or may not be included.
// It ends after an error.
//
// WithPayload, WithoutPayload, WithVectors and WithoutVectors select what to read. To continue an iteration that ended,
// use From with the last id.
func (c *Collection[T]) Scroll(ctx context.Context, filter Filter, options ...Option) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		request, err := c.scroll(filter, options)
		for err == nil {
			var page []T
			page, err = c.page(ctx, request)
			for _, document := range page {
				if !yield(document, nil) {
					return
				}
			}
			if err == nil && request.Offset == nil {
				return
			}
		}
		var none T
		yield(none, err)
	}
}

// Page is a part of the documents of a collection.
type Page[T any] struct {
	Documents []T
	// Next is the id at which the next page begins, for From; nil after the last page.
	Next *ID
}

// Page returns one page of what Scroll iterates over, for programs that keep no state between two pages.
func (c *Collection[T]) Page(ctx context.Context, filter Filter, options ...Option) (Page[T], error) {
	request, err := c.scroll(filter, options)
	if err != nil {
		return Page[T]{}, err
	}
	documents, err := c.page(ctx, request)
	if err != nil || request.Offset == nil {
		return Page[T]{Documents: documents}, err
	}
	next, err := codec.IDFromProto(request.Offset)
	return Page[T]{Documents: documents, Next: &next}, err
}

// scroll returns the request for the first page.
func (c *Collection[T]) scroll(filter Filter, options []Option) (*qdrant.ScrollPoints, error) {
	o, condition, err := c.readOptions(inScroll, filter, options)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.scrolling(), err)
	}
	request := &qdrant.ScrollPoints{
		CollectionName: c.name, Filter: condition, Limit: new(uint32(defaultPage)), WithPayload: o.payload, WithVectors: o.vectors,
		ReadConsistency: o.consistency, ShardKeySelector: o.shards, Timeout: o.timeout,
	}
	if o.payload == nil {
		request.WithPayload = qdrant.NewWithPayload(true)
	}
	if o.vectors == nil {
		request.WithVectors = qdrant.NewWithVectors(true)
	}
	if o.pageSize != nil {
		request.Limit = new(uint32(min(*o.pageSize, 1<<31)))
	}
	if most := c.server.Load().page; most > 0 {
		*request.Limit = min(*request.Limit, most)
	}
	if o.from != nil {
		request.Offset = o.from.Proto()
	}
	return request, nil
}

func (c *Collection[T]) scrolling() string { return "reading through collection " + c.name }

// page reads a page, and changes the request to that for the next one. Its Offset is nil after the last page. If the
// answer is larger than a message may be, it reads half as many documents, here and from then on. With an error it
// returns the documents before.
func (c *Collection[T]) page(ctx context.Context, request *qdrant.ScrollPoints) ([]T, error) {
	granted := request.Timeout
	ctx, request.Timeout = c.patient(ctx, granted)
	points, next, err := c.db.Raw().ScrollAndOffset(ctx, request)
	for ; tooLarge(err) && *request.Limit > 1; points, next, err = c.db.Raw().ScrollAndOffset(ctx, request) {
		*request.Limit /= 2
	}
	if err != nil {
		return nil, wrap(c.scrolling(), err)
	}
	request.Offset, request.Timeout = next, granted
	documents := make([]T, 0, len(points))
	for _, p := range points {
		var document T
		_, fits, err := c.decode(p, &document)
		if err != nil {
			return documents, fmt.Errorf("%s: %w", c.scrolling(), err)
		}
		if fits {
			documents = append(documents, document)
		}
	}
	return documents, nil
}

// tooLarge reports whether gRPC refused an answer by its size ("received message larger than max",
// google.golang.org/grpc/rpc_util.go).
func tooLarge(err error) bool {
	code, message := codes.OK, ""
	if err != nil {
		code, message = describe(err)
	}
	return code == codes.ResourceExhausted && strings.Contains(message, "larger than max")
}

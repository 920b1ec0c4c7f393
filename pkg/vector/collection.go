package vector

import (
	"context"
	"errors"
	"iter"
	"strings"

	client "github.com/qdrant-shepherd/shepherd/client/vector"
)

// Collection is a collection of documents. Its errors for a missing document match ErrNotFound.
//
// Deprecated: use [client.Collection].
type Collection[T any] struct{ *client.Collection[T] }

// Open opens a collection, and creates it if it does not exist.
//
// Deprecated: use [client.Open].
func Open[T any](ctx context.Context, db *DB, name string, settings ...Setting) (*Collection[T], error) {
	c, err := client.Open[T](ctx, db, name, settings...)
	if c == nil {
		return nil, err
	}
	return &Collection[T]{c}, err
}

// earlierError is an error of the client with the text and the sentinels that this package gives it.
type earlierError struct {
	text    string
	wrapped []error
}

func (e *earlierError) Error() string { return e.text }

func (e *earlierError) Unwrap() []error { return e.wrapped }

func asEarlier(err error) error {
	if errors.Is(err, client.ErrNoDocument) {
		return &earlierError{err.Error(), []error{err, ErrNotFound}}
	}
	// An example prints this text.
	if err != nil && strings.HasSuffix(err.Error(), "if this is intended, use Everything()") {
		return &earlierError{strings.Replace(err.Error(), "this is intended", "that is meant", 1), []error{err}}
	}
	return err
}

func withEarlier[R any](result R, err error) (R, error) { return result, asEarlier(err) }

// WithConsistency is [client.Collection.WithConsistency].
func (c *Collection[T]) WithConsistency(consistency ReadConsistency) *Collection[T] {
	return &Collection[T]{c.Collection.WithConsistency(consistency)}
}

// WithOrdering is [client.Collection.WithOrdering].
func (c *Collection[T]) WithOrdering(ordering WriteOrdering) *Collection[T] {
	return &Collection[T]{c.Collection.WithOrdering(ordering)}
}

// WithShardKeys is [client.Collection.WithShardKeys].
func (c *Collection[T]) WithShardKeys(keys ...any) *Collection[T] {
	return &Collection[T]{c.Collection.WithShardKeys(keys...)}
}

// Count is [client.Collection.Count].
func (c *Collection[T]) Count(ctx context.Context, filter Filter) (uint64, error) {
	return c.Collection.Count(ctx, filter)
}

// Facets is [client.Collection.Facets].
func (c *Collection[T]) Facets(ctx context.Context, field string, filter Filter, limit int) ([]Facet, error) {
	return c.Collection.Facets(ctx, field, filter, limit)
}

// Scroll is [client.Collection.Scroll].
func (c *Collection[T]) Scroll(ctx context.Context, filter Filter) iter.Seq2[T, error] {
	return c.Collection.Scroll(ctx, filter)
}

// One is [client.Collection.One].
func (c *Collection[T]) One(ctx context.Context, id ID) (T, error) {
	return withEarlier(c.Collection.One(ctx, id))
}

// Search is [client.Collection.Search].
func (c *Collection[T]) Search(ctx context.Context, query Query, options ...Option) ([]Hit[T], error) {
	return withEarlier(c.Collection.Search(ctx, query, options...))
}

// SearchBatch is [client.Collection.SearchBatch].
func (c *Collection[T]) SearchBatch(ctx context.Context, requests ...Request) ([][]Hit[T], error) {
	return withEarlier(c.Collection.SearchBatch(ctx, requests...))
}

// SearchGroups is [client.Collection.SearchGroups].
func (c *Collection[T]) SearchGroups(ctx context.Context, query Query, field string, size int, options ...Option) ([]Group[T], error) {
	return withEarlier(c.Collection.SearchGroups(ctx, query, field, size, options...))
}

// SetPayload is [client.Collection.SetPayload].
func (c *Collection[T]) SetPayload(ctx context.Context, which Selection, fields map[string]any) error {
	return asEarlier(c.Collection.SetPayload(ctx, which, fields))
}

// OverwritePayload is [client.Collection.OverwritePayload].
func (c *Collection[T]) OverwritePayload(ctx context.Context, which Selection, fields map[string]any) error {
	return asEarlier(c.Collection.OverwritePayload(ctx, which, fields))
}

// DeletePayload is [client.Collection.DeletePayload].
func (c *Collection[T]) DeletePayload(ctx context.Context, which Selection, fields ...string) error {
	return asEarlier(c.Collection.DeletePayload(ctx, which, fields...))
}

// ClearPayload is [client.Collection.ClearPayload].
func (c *Collection[T]) ClearPayload(ctx context.Context, which Selection) error {
	return asEarlier(c.Collection.ClearPayload(ctx, which))
}

// UpdateVectors is [client.Collection.UpdateVectors].
func (c *Collection[T]) UpdateVectors(ctx context.Context, documents ...T) error {
	return asEarlier(c.Collection.UpdateVectors(ctx, documents...))
}

// DeleteVectors is [client.Collection.DeleteVectors].
func (c *Collection[T]) DeleteVectors(ctx context.Context, which Selection, names ...string) error {
	return asEarlier(c.Collection.DeleteVectors(ctx, which, names...))
}

// DeleteWhere is [client.Collection.DeleteWhere].
func (c *Collection[T]) DeleteWhere(ctx context.Context, which Selection) error {
	return asEarlier(c.Collection.DeleteWhere(ctx, which))
}

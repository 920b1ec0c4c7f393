package vector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// Hit is a document that a search found.
type Hit[T any] struct {
	// Document contains the payload, and the vectors that WithVectors requested. By default these are the vectors that
	// may be missing in a document: those with the option omitempty, and those in a map for any vectors. Without them, a
	// program that changes the document and writes it back would delete them unnoticed. WithoutVectors omits all.
	Document T
	ID       ID
	// Score is the similarity for Cosine and Dot, the distance for Euclid and Manhattan, or the result of a fusion
	// or formula.
	Score float32
	// Version is the number of the last change of the point in its shard.
	Version uint64
}

// Search returns the documents nearest to a query, best first. It returns 10 unless Limit sets another number. The
// query can be a vector, an id, examples, a fusion of searches, or a formula. Using is not needed if the schema has
// exactly one vector of the query's kind.
//
//	hits, err := docs.Search(ctx, vector.Nearest(v), vector.Where("lang").Is("en"), vector.Limit(5))
func (c *Collection[T]) Search(ctx context.Context, query Query, options ...Option) ([]Hit[T], error) {
	act := "searching collection " + c.name
	request, err := c.search(ctx, query, options, inSearch)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	found, err := c.query(ctx, []*qdrant.QueryPoints{request})
	if err != nil {
		return nil, wrap(act, err)
	}
	return c.hits(act, found[0])
}

// Request is a search of a SearchBatch.
type Request struct {
	query   Query
	options []Option
}

// Ask returns a search for SearchBatch, with the arguments of Search.
func Ask(query Query, options ...Option) Request { return Request{query, options} }

// SearchBatch runs several searches in one call and returns the hits of each. It saves round trips. Consistency and
// Timeout apply to the whole call, so all searches must have the same.
func (c *Collection[T]) SearchBatch(ctx context.Context, requests ...Request) ([][]Hit[T], error) {
	act := fmt.Sprintf("searching collection %s %d times", c.name, len(requests))
	if len(requests) == 0 {
		return nil, nil
	}
	batch := make([]*qdrant.QueryPoints, len(requests))
	for i, r := range requests {
		request, err := c.search(ctx, r.query, r.options, inSearch)
		if err != nil {
			return nil, fmt.Errorf("%s: search %d: %w", act, i, err)
		}
		batch[i] = request
		if !proto.Equal(request.GetReadConsistency(), batch[0].GetReadConsistency()) || request.GetTimeout() != batch[0].GetTimeout() {
			return nil, fmt.Errorf("%s: search %d: %w", act, i, invalidf("its consistency or timeout differs from that of the first search; all searches of a batch must use the same"))
		}
	}
	results, err := c.query(ctx, batch)
	if err != nil {
		return nil, wrap(act, err)
	}
	found := make([][]Hit[T], len(results))
	for i, result := range results {
		if found[i], err = c.hits(act, result); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// Facet is a value of a payload field and the number of documents that have it.
type Facet struct {
	// Value is a string, an int64 or a bool.
	Value any
	Count uint64
}

// Facets counts the values of an indexed payload field in the documents that match a filter. It returns at most limit
// values, the most frequent first. The counts are exact, unless Approximate is among the options.
func (c *Collection[T]) Facets(ctx context.Context, field string, filter Filter, limit int, options ...Option) ([]Facet, error) {
	act := fmt.Sprintf("counting values of %s in collection %s", field, c.name)
	o, condition, err := c.readOptions(inFacets, filter, options)
	if err == nil {
		err = c.fits(usedFields{names: []string{field}})
	}
	if err == nil && limit < 1 {
		err = invalidf("a limit of %d", limit)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	request := &qdrant.FacetCounts{
		CollectionName: c.name, Key: field, Filter: condition, Limit: new(uint64(limit)), Exact: new(!o.approximate),
		ReadConsistency: o.consistency, ShardKeySelector: o.shards, Timeout: o.timeout,
	}
	ctx, request.Timeout = c.patient(ctx, request.Timeout)
	hits, err := c.db.Raw().Facet(ctx, request)
	if err != nil {
		return nil, wrap(act, err)
	}
	facets := make([]Facet, len(hits))
	for i, hit := range hits {
		facets[i].Count = hit.GetCount()
		switch value := hit.GetValue().GetVariant().(type) {
		case *qdrant.FacetValue_StringValue:
			facets[i].Value = value.StringValue
		case *qdrant.FacetValue_IntegerValue:
			facets[i].Value = value.IntegerValue
		case *qdrant.FacetValue_BoolValue:
			facets[i].Value = value.BoolValue
		}
	}
	return facets, nil
}

// search returns the request of a search, checked against the schema and completed with the settings of the
// collection and the connection.
func (c *Collection[T]) search(ctx context.Context, query Query, options []Option, at place) (*qdrant.QueryPoints, error) {
	if c.misuse != nil {
		return nil, c.misuse
	}
	c.refreshTuning(ctx)
	request, err := buildQuery(c.name, query, options, c.searchDefaults(at))
	if err == nil {
		err = c.fits(requestFields(request))
	}
	if err != nil {
		return nil, err
	}
	if err := c.limit(ctx, request); err != nil {
		return nil, err
	}
	if request.WithVectors == nil {
		request.WithVectors = c.optional
	}
	server := c.server.Load()
	if err = c.completeAll(request, server); err != nil && c.changed(ctx, server) {
		err = c.completeAll(request, c.server.Load())
	}
	return request, err
}

func (c *Collection[T]) completeAll(request *qdrant.QueryPoints, server *properties[T]) error {
	if err := c.complete(request.GetQuery(), len(request.GetPrefetch()) > 0, &request.Using, server); err != nil {
		return err
	}
	if err := c.completePrefetch(request.GetPrefetch(), server); err != nil {
		return err
	}
	return checkOrder(request.GetQuery(), request.GetPrefetch(), server.vectors)
}

func (c *Collection[T]) completePrefetch(prefetch []*qdrant.PrefetchQuery, server *properties[T]) error {
	for _, p := range prefetch {
		if err := c.complete(p.GetQuery(), len(p.GetPrefetch()) > 0, &p.Using, server); err != nil {
			return err
		}
		if err := c.completePrefetch(p.GetPrefetch(), server); err != nil {
			return err
		}
	}
	return nil
}

// complete selects the vector that a query uses if only one is possible, and checks the vectors of the query against
// it.
func (c *Collection[T]) complete(query *qdrant.Query, rescores bool, using **string, server *properties[T]) error {
	if *using == nil && (!rescores || hasVectors(query)) {
		*using = c.using(query)
	}
	var name string
	if *using != nil {
		name = **using
	}
	var wrong error
	queryInputs(query, func(what string, input *qdrant.VectorInput) {
		if document := input.GetDocument(); document != nil && document.GetModel() == "" { // of ByText
			field, _ := c.schema.Vector(name)
			if field.Text == "" {
				wrong = errors.Join(wrong, invalidf("%s: name a vector of a payload field with the option bm25 with Using", what))
				return
			}
			input.Variant = &qdrant.VectorInput_Document{Document: field.Document(document.GetText())}
		}
		dense := input.GetDense()
		if several := input.GetMultiDense().GetVectors(); len(several) > 0 {
			dense = several[0] // the others are as long, or the query would have been refused
		}
		if size, known := server.sizes[name]; dense != nil && known && len(dense.GetData()) != size && wrong == nil {
			wrong = invalidf("%s: %d dimensions instead of %d", what, len(dense.GetData()), size)
		}
	})
	return wrong
}

func hasVectors(query *qdrant.Query) bool {
	has := false
	queryInputs(query, func(string, *qdrant.VectorInput) { has = true })
	return has
}

// using returns the name of the only vector in the schema of the query's kind, or of its only vector if the query has
// just ids. It returns nil for the default vector or if there are several.
func (c *Collection[T]) using(query *qdrant.Query) *string {
	kinds, text := map[codec.VectorKind]bool{}, false
	queryInputs(query, func(_ string, input *qdrant.VectorInput) {
		switch {
		case input.GetDocument() != nil:
			kinds[codec.SparseVector], text = true, true
		case input.GetSparse() != nil:
			kinds[codec.SparseVector] = true
		case input.GetMultiDense() != nil:
			kinds[codec.Multi] = true
		case input.GetDense() != nil:
			kinds[codec.Dense] = true
		}
	})
	candidates := slices.DeleteFunc(slices.Clone(c.schema.Vectors), func(v codec.VectorField) bool {
		return len(kinds) > 0 && (!kinds[v.Kind] || text != (v.Text != ""))
	})
	if len(kinds) == 0 && len(candidates) > 1 { // by ids: the dense one
		candidates = slices.DeleteFunc(candidates, func(v codec.VectorField) bool { return v.Kind != codec.Dense })
	}
	if len(candidates) != 1 || candidates[0].Name == "" || !hasVectors(query) {
		return nil
	}
	return &candidates[0].Name
}

func (c *Collection[T]) hits(act string, points []*qdrant.ScoredPoint) ([]Hit[T], error) {
	hits := make([]Hit[T], len(points))
	n := 0
	for _, p := range points {
		hit := &hits[n]
		id, fits, err := c.decode(p, &hit.Document)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", act, err)
		}
		if fits {
			hit.ID, hit.Score, hit.Version = id, p.GetScore(), p.GetVersion()
			n++
		}
	}
	return hits[:n], nil
}

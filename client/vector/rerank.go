package vector

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
)

// Rerank searches for so many candidates, with their vectors, and returns those with the lowest distance, which becomes their
// Score. Limit and Offset apply to the result. It misses the points that are no candidates, so measure how many it needs;
// package metric makes the index exact for some distances.
func (c *Collection[T]) Rerank(ctx context.Context, query Query, candidates int, distance func(Hit[T]) float64, options ...Option) ([]Hit[T], error) {
	act := "reranking in collection " + c.name
	o, err := collectOptions(inSearch, options)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	from := int(*cmp.Or(o.offset, new(uint64(0))))
	to := from + int(*cmp.Or(o.limit, new(uint64(10))))
	if candidates < to || distance == nil {
		return nil, fmt.Errorf("%s: %w", act, invalidf("it needs a function, and at least %d candidates", to))
	}
	hits, err := c.Search(ctx, query, slices.Concat([]Option{WithVectors()}, options, []Option{Limit(candidates), Offset(0)})...)
	if err != nil {
		return nil, err
	}
	distances := make(map[ID]float64, len(hits)) // a Score has fewer digits
	for i, hit := range hits {
		d := distance(hit)
		if math.IsNaN(d) {
			return nil, fmt.Errorf("%s: %w", act, invalidf("the distance of point %s is NaN", hit.ID))
		}
		distances[hit.ID], hits[i].Score = d, float32(d)
	}
	slices.SortStableFunc(hits, func(a, b Hit[T]) int { return cmp.Compare(distances[a.ID], distances[b.ID]) })
	return hits[min(from, len(hits)):min(to, len(hits))], nil
}

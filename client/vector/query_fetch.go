package vector

import (
	"fmt"
	"math"
	"slices"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// Prefetch is a search whose hits another query uses; see Fetch.
type Prefetch struct {
	query   Query
	options []Option
}

// Fetch is a search that runs first. Fuse, Rescore or Formula use its hits, so its Limit should be a multiple of the
// final limit. The query may contain prefetches of its own. Options for the result of the whole search, such as
// Offset or WithPayload, are not allowed.
//
// Under Rescore or Formula, each shard finds as many hits as the Limit. But if one Fetch of a query contains Fuse or
// Diverse, which need the hits of all shards, then all of them run in an earlier request, and the Limit is for all shards.
func Fetch(query Query, options ...Option) Prefetch { return Prefetch{query, options} }

// proto returns the search for the raw API.
func (p Prefetch) proto(d defaults) (*qdrant.PrefetchQuery, error) {
	o, err := collectOptions(inFetch, p.options)
	if err != nil {
		return nil, err
	}
	request, err := o.request(p.query, d)
	if err != nil {
		return nil, err
	}
	fetch := &qdrant.PrefetchQuery{
		Prefetch: request.Prefetch, Query: request.Query, Using: request.Using, Filter: request.Filter, Params: request.Params,
		ScoreThreshold: request.ScoreThreshold, Limit: request.Limit, LookupFrom: request.LookupFrom,
	}
	for _, change := range o.rawFetch {
		change(fetch)
	}
	return fetch, nil
}

func prefetches(list []Prefetch, d defaults) ([]*qdrant.PrefetchQuery, error) {
	protos := make([]*qdrant.PrefetchQuery, len(list))
	for i, p := range list {
		var err error
		if protos[i], err = p.proto(d); err != nil {
			return nil, fmt.Errorf("fetch %d: %w", i, err)
		}
	}
	return protos, nil
}

// Fusion is how Fuse combines several rankings: RRF, DBSF or RRFWith.
type Fusion interface {
	fusion(sources int) (*qdrant.Query, error)
}

type plainFusion int32

const (
	// RRF is reciprocal rank fusion: the score of a hit is the sum of 1/(k+rank) over the rankings. k is the default
	// of the server, 2.
	RRF = plainFusion(qdrant.Fusion_RRF)
	// DBSF is distribution-based score fusion: it normalizes the scores of each ranking by mean and deviation, and
	// adds them.
	DBSF = plainFusion(qdrant.Fusion_DBSF)
)

func (f plainFusion) fusion(int) (*qdrant.Query, error) {
	return qdrant.NewQueryFusion(qdrant.Fusion(f)), nil
}

type weightedRRF struct {
	k       int
	weights []float32
}

// RRFWith is RRF with another k and an optional weight for each search. A larger k reduces the influence of the first
// ranks. 0 uses the default of the server.
func RRFWith(k int, weights ...float32) Fusion { return weightedRRF{k, slices.Clone(weights)} }

func (f weightedRRF) fusion(sources int) (*qdrant.Query, error) {
	switch {
	case f.k < 0 || f.k > math.MaxInt32:
		return nil, invalidf("fuse: k %d is out of range", f.k)
	case len(f.weights) > 0 && len(f.weights) != sources:
		return nil, invalidf("fuse: %d weights for %d searches", len(f.weights), sources)
	}
	for i, w := range f.weights {
		if !codec.Finite(w) || w < 0 {
			return nil, invalidf("fuse: weight %d is %v, not a finite number of 0 or more", i, w)
		}
	}
	rrf := &qdrant.Rrf{Weights: f.weights}
	if f.k > 0 {
		rrf.K = new(uint32(f.k))
	}
	return qdrant.NewQueryRRF(rrf), nil
}

type fuse struct {
	fusion   Fusion
	prefetch []Prefetch
}

// Fuse combines the hits of several searches into one ranking, for example of dense and sparse vectors.
func Fuse(fusion Fusion, prefetch ...Prefetch) Query { return fuse{fusion, prefetch} }

func (q fuse) queryParts(d defaults) (*qdrant.Query, []*qdrant.PrefetchQuery, error) {
	switch {
	case q.fusion == nil:
		return nil, nil, invalidf("fuse: no fusion")
	case len(q.prefetch) == 0:
		return nil, nil, invalidf("fuse: no searches")
	}
	query, err := q.fusion.fusion(len(q.prefetch))
	if err != nil {
		return nil, nil, err
	}
	prefetch, err := prefetches(q.prefetch, d)
	return query, prefetch, err
}

type rescore struct {
	query    Query
	prefetch []Prefetch
}

// Rescore orders the hits of other searches by a query: for example a search with small vectors first, then the
// comparison of large vectors among its hits. If the small vectors are quantized vectors of the server, use the
// option Rescoring instead.
func Rescore(query Query, prefetch ...Prefetch) Query { return rescore{query, prefetch} }

func (q rescore) queryParts(d defaults) (*qdrant.Query, []*qdrant.PrefetchQuery, error) {
	switch {
	case q.query == nil:
		return nil, nil, invalidf("rescore: no query")
	case len(q.prefetch) == 0:
		return nil, nil, invalidf("rescore: no searches")
	}
	query, inner, err := q.query.queryParts(d)
	switch {
	case err != nil:
		return nil, nil, err
	case len(inner) > 0:
		return nil, nil, invalidf("rescore: the query contains searches; wrap it in Fetch")
	}
	prefetch, err := prefetches(q.prefetch, d)
	return query, prefetch, err
}

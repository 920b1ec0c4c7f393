package vector

import (
	"github.com/qdrant/go-client/qdrant"
)

// Query is what a search looks for: Nearest and its variants, Recommend, Discover, Context, Feedback, OrderBy, Sample
// and Diverse, and the queries on the hits of other searches: Fuse, Rescore and Formula. A nil Query returns points
// in the order of their ids.
//
// A query is checked before anything is sent: vectors must not be empty or contain NaN or infinities. Vectors are not
// copied, so do not change them until the search ends.
type Query interface {
	// queryParts returns the query and its prefetches, with the defaults of the connection for the prefetches.
	queryParts(d defaults) (*qdrant.Query, []*qdrant.PrefetchQuery, error)
}

// defaults are the settings of the connection and the collection that apply unless a search sets its own.
type defaults struct {
	ef          uint64                                                // 0 leaves it to the server
	tuned       func(query *qdrant.Query, using *string) SearchParams // nil without saved parameters
	consistency *qdrant.ReadConsistency
	shards      *qdrant.ShardKeySelector
	place       place // inSearch, which is the default, or inGroups
}

// queryFunc is a query without prefetches.
type queryFunc func() (*qdrant.Query, error)

func (q queryFunc) queryParts(defaults) (*qdrant.Query, []*qdrant.PrefetchQuery, error) {
	proto, err := q()
	return proto, nil, err
}

// Nearest finds the vectors nearest to the given vector, which is compared as float32.
func Nearest[F float32 | float64](vector []F) Query { return NearestTo(ByVector(vector)) }

// NearestSparse finds the sparse vectors nearest to the given one, by dot product.
func NearestSparse(vector Sparse) Query { return NearestTo(BySparse(vector)) }

// NearestMulti finds the multi-vectors nearest to the given one: each of its vectors counts with its best match in
// the other multi-vector. All vectors have the same size.
func NearestMulti(vectors [][]float32) Query { return NearestTo(ByMulti(vectors)) }

// NearestText finds the documents whose text has the words of the query, by BM25. The text is in a payload field with the
// option bm25. If there are several, select one with Using and the name of its vector, such as "body_bm25".
func NearestText(query string) Query { return NearestTo(ByText(query)) }

// Hybrid finds documents by meaning and by words: it combines the nearest vectors and the best texts (see NearestText) by
// their ranks. Each of the two searches finds candidates documents, which should be a multiple of the limit. Use Fuse for
// other combinations.
func Hybrid[F float32 | float64](vector []F, text string, candidates int) Query {
	return Fuse(RRF, Fetch(Nearest(vector), Limit(candidates)), Fetch(NearestText(text), Limit(candidates)))
}

// NearestID finds the vectors nearest to that of a point. The point itself is not a hit.
func NearestID(id ID) Query { return NearestTo(ByID(id)) }

// NearestTo finds the vectors nearest to an example.
func NearestTo(example Example) Query {
	return queryFunc(func() (*qdrant.Query, error) {
		input, err := example.input("query")
		return &qdrant.Query{Variant: &qdrant.Query_Nearest{Nearest: input}}, err
	})
}

// Direction is the sort order of OrderBy.
type Direction bool

// The directions.
const (
	Ascending  Direction = false
	Descending Direction = true
)

// OrderBy returns points sorted by a payload field, which needs an index that supports ranges: integer, float or
// datetime. startFrom is the first value to return, a number or a time.Time, or nil for all. A point with several
// values is returned once for each value.
func OrderBy(field string, direction Direction, startFrom any) Query {
	return queryFunc(func() (*qdrant.Query, error) {
		order, err := orderBy(field, direction, startFrom)
		return &qdrant.Query{Variant: &qdrant.Query_OrderBy{OrderBy: order}}, err
	})
}

func orderBy(field string, direction Direction, startFrom any) (*qdrant.OrderBy, error) {
	if err := checkKey(field); err != nil {
		return nil, invalidf("order by %s: %w", quotedKey(field), err)
	}
	order := &qdrant.OrderBy{Key: field, Direction: qdrant.Direction_Asc.Enum()}
	if direction == Descending {
		order.Direction = qdrant.Direction_Desc.Enum()
	}
	start, err := filterBoundOf(startFrom)
	if err == nil && start == nil {
		return order, nil
	}
	var v filterValue
	if err == nil {
		v, err = filterValueOf(start)
	}
	if err != nil {
		return nil, invalidf("order by %s: start: %w", field, err)
	}
	switch v.kind {
	case filterInteger:
		order.StartFrom = qdrant.NewStartFromInt(v.integer)
	case filterFloat:
		order.StartFrom = qdrant.NewStartFromFloat(v.float)
	case filterTime:
		order.StartFrom = qdrant.NewStartFromTimestamp(v.time.Unix(), int32(v.time.Nanosecond()))
	default:
		return nil, invalidf("order by %s: start: %s is neither a number nor a time", field, v.kind)
	}
	return order, nil
}

// Sample returns random points.
func Sample() Query {
	return queryFunc(func() (*qdrant.Query, error) {
		return &qdrant.Query{Variant: &qdrant.Query_Sample{Sample: qdrant.Sample_Random}}, nil
	})
}

// Diverse selects hits that are near to a query and different from each other, from the nearest candidates (maximal
// marginal relevance). A diversity of 0 considers only nearness, 1 only difference. candidates is at most 16384; 0
// means the limit plus the offset, so set it if the pages of a search must fit together. The query must be Nearest or one
// of its variants.
//
// It takes two requests, of which the first finds the candidates. The max_query_limit of a strict mode applies to them.
func Diverse(query Query, diversity float32, candidates int) Query {
	return queryFunc(func() (*qdrant.Query, error) {
		if query == nil {
			return nil, invalidf("diverse query: no query")
		}
		inner, prefetch, err := query.queryParts(defaults{})
		nearest := inner.GetNearest()
		switch {
		case err != nil:
			return nil, err
		case nearest == nil || len(prefetch) > 0:
			return nil, invalidf("diverse query: the query must be one of the Nearest queries")
		case !(diversity >= 0 && diversity <= 1):
			return nil, invalidf("diverse query: a diversity of %v is not between 0 and 1", diversity)
		case candidates < 0 || candidates > maxCandidates:
			return nil, invalidf("diverse query: %d candidates are not between 0 and %d", candidates, maxCandidates)
		}
		mmr := &qdrant.Mmr{Diversity: &diversity}
		if candidates > 0 {
			mmr.CandidatesLimit = new(uint32(candidates))
		}
		return qdrant.NewQueryMMR(nearest, mmr), nil
	})
}

// maxCandidates is the server's limit (lib/api/build.rs: Mmr.candidates_limit).
const maxCandidates = 16384

// RawQuery is a query of the raw API, which is not checked.
func RawQuery(query *qdrant.Query) Query {
	return queryFunc(func() (*qdrant.Query, error) {
		if query.GetVariant() == nil {
			return nil, invalidf("query: it is empty")
		}
		return query, nil
	})
}

// vectorQuery reports whether a query searches a graph and therefore uses ef.
func vectorQuery(q *qdrant.Query) bool {
	switch v := q.GetVariant().(type) {
	case *qdrant.Query_Nearest:
		return v.Nearest.GetSparse() == nil
	case *qdrant.Query_Recommend, *qdrant.Query_Discover, *qdrant.Query_Context,
		*qdrant.Query_NearestWithMmr, *qdrant.Query_RelevanceFeedback:
		return true
	default:
		return false
	}
}

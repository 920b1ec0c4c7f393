package vector

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Two kinds of queries need the hits of all shards, and the server does not collect those. Each shard computes a fusion
// or a diverse query inside a prefetch from its own points (lib/shard/src/query/planned_query.rs, recurse_prefetches).
// And for a diverse query, the server keeps the shards' candidates at random (lib/collection/src/collection/query.rs,
// merge_intermediate_results_from_shards). So such a prefetch, and the search for candidates, are sent first as searches
// of their own, and the query gets their hits by id. That is done for one shard too, because an alias can move.

// defaultLimit is the server's.
const defaultLimit = 10

// query sends searches, which share their consistency and timeout, and returns the hits of each. It changes them.
func (c *Collection[T]) query(ctx context.Context, requests []*qdrant.QueryPoints) ([][]*qdrant.ScoredPoint, error) {
	if len(requests) == 0 {
		return nil, nil
	}
	// For a diverse query, the server chooses only as many hits as the limit, and then skips the offset.
	skipped := make([]uint64, len(requests))
	for i, r := range requests {
		if r.GetQuery().GetNearestWithMmr() != nil && r.GetOffset() > 0 {
			skipped[i] = r.GetOffset()
			r.Limit, r.Offset = new(limitOf(r.Limit)+r.GetOffset()), nil
		}
	}
	if err := c.runStages(ctx, requests); err != nil {
		return nil, err
	}
	found, err := c.sendQueries(ctx, requests)
	for i, hits := range found {
		found[i] = hits[min(skipped[i], uint64(len(hits))):]
	}
	return found, err
}

func (c *Collection[T]) sendQueries(ctx context.Context, requests []*qdrant.QueryPoints) ([][]*qdrant.ScoredPoint, error) {
	first := requests[0]
	ctx, timeout := c.patient(ctx, first.Timeout)
	if len(requests) == 1 {
		first.Timeout = timeout
		points, err := c.db.Raw().Query(ctx, first)
		return [][]*qdrant.ScoredPoint{points}, err
	}
	results, err := c.db.Raw().QueryBatch(ctx, &qdrant.QueryBatchPoints{
		CollectionName: c.name, QueryPoints: requests, ReadConsistency: first.ReadConsistency, Timeout: timeout,
	})
	if err != nil {
		return nil, err
	}
	if len(results) != len(requests) {
		return nil, fmt.Errorf("the server answered %d of %d searches", len(results), len(requests))
	}
	found := make([][]*qdrant.ScoredPoint, len(results))
	for i, result := range results {
		found[i] = result.GetResult()
	}
	return found, nil
}

// runStages sends what must run before the searches, and puts its hits into them.
func (c *Collection[T]) runStages(ctx context.Context, requests []*qdrant.QueryPoints) error {
	for _, stagesOf := range []func(*qdrant.QueryPoints) []stage{prefetchStages, candidateStage} {
		var stages []stage
		var searches []*qdrant.QueryPoints
		for _, r := range requests {
			for _, s := range stagesOf(r) {
				stages, searches = append(stages, s), append(searches, s.search)
			}
		}
		found, err := c.query(ctx, searches)
		if err != nil {
			return err
		}
		for i, s := range stages {
			s.use(found[i])
		}
	}
	return nil
}

// stage is a search that runs before another one.
type stage struct {
	search *qdrant.QueryPoints
	// use changes the other search so that it works on the hits.
	use func(hits []*qdrant.ScoredPoint)
}

// prefetchStages returns a stage for each prefetch if one of them needs the hits of all shards. The others run first too,
// because each shard would apply their limit by itself.
func prefetchStages(r *qdrant.QueryPoints) []stage {
	if !slices.ContainsFunc(r.GetPrefetch(), needsAllShards) {
		return nil
	}
	// The server applies the filter of a search to all its prefetches, and leaves out the examples of each in all.
	filter := r.GetFilter()
	if examples := examplesOf(r.GetCollectionName(), r); len(examples) > 0 {
		filter = both(filter, &qdrant.Filter{MustNot: eachInAFilter([]*qdrant.Condition{qdrant.NewHasID(examples...)})})
	}
	stages := make([]stage, len(r.GetPrefetch()))
	r.Prefetch = slices.Clone(r.GetPrefetch()) // Raw may have set a list that other searches use
	for i, p := range r.GetPrefetch() {
		search := besides(r)
		search.Query, search.Prefetch, search.Using, search.LookupFrom = p.Query, p.Prefetch, p.Using, p.LookupFrom
		search.Filter, search.Params, search.ScoreThreshold, search.Limit = both(filter, p.GetFilter()), p.Params, p.ScoreThreshold, p.Limit
		stages[i] = stage{search, func(hits []*qdrant.ScoredPoint) {
			r.Prefetch[i] = prefetchOf(hits, p.GetFilter(), r.GetQuery())
			inlineScores(r)
		}}
	}
	return stages
}

// candidateStage returns the search for the candidates of a diverse query, and nothing for other queries.
func candidateStage(r *qdrant.QueryPoints) []stage {
	diverse := r.GetQuery().GetNearestWithMmr()
	if diverse == nil {
		return nil
	}
	search := besides(r)
	search.Query, search.Prefetch, search.Using, search.LookupFrom = qdrant.NewQueryNearest(diverse.GetNearest()), r.Prefetch, r.Using, r.LookupFrom
	search.Filter, search.Params, search.ScoreThreshold = r.Filter, r.Params, r.ScoreThreshold
	search.Limit = new(cmp.Or(uint64(diverse.GetMmr().GetCandidatesLimit()), limitOf(r.Limit)))
	return []stage{{search, func(hits []*qdrant.ScoredPoint) {
		r.Prefetch, r.Filter = nil, both(r.GetFilter(), among(hits))
	}}}
}

// besides returns a search without payloads in the same shards as r.
func besides(r *qdrant.QueryPoints) *qdrant.QueryPoints {
	return &qdrant.QueryPoints{
		CollectionName: r.CollectionName, ShardKeySelector: r.ShardKeySelector, ReadConsistency: r.ReadConsistency, Timeout: r.Timeout,
	}
}

func needsAllShards(p *qdrant.PrefetchQuery) bool {
	return fused(p.GetQuery()) || p.GetQuery().GetNearestWithMmr() != nil || slices.ContainsFunc(p.GetPrefetch(), needsAllShards)
}

// queryPart is a search or a prefetch.
type queryPart interface {
	GetQuery() *qdrant.Query
	GetPrefetch() []*qdrant.PrefetchQuery
	GetLookupFrom() *qdrant.LookupLocation
}

// examplesOf returns the points of a collection that stand for their vectors in a search.
func examplesOf(collection string, part queryPart) (ids []*qdrant.PointId) {
	if lookup := part.GetLookupFrom(); lookup == nil || lookup.GetCollectionName() == collection {
		queryInputs(part.GetQuery(), func(_ string, input *qdrant.VectorInput) {
			if input.GetId() != nil {
				ids = append(ids, input.GetId())
			}
		})
	}
	for _, p := range part.GetPrefetch() {
		ids = append(ids, examplesOf(collection, p)...)
	}
	return ids
}

// prefetchOf returns a prefetch that finds the hits again, with as much of their scores and order as a query uses. It keeps
// the filter, because an id can exist under several shard keys, and a point can change meanwhile.
func prefetchOf(hits []*qdrant.ScoredPoint, filter *qdrant.Filter, user *qdrant.Query) *qdrant.PrefetchQuery {
	found := &qdrant.PrefetchQuery{Filter: both(filter, among(hits)), Limit: new(uint64(max(1, len(hits))))}
	if len(hits) == 0 || !fused(user) && user.GetFormula() == nil {
		return found
	}
	if fusion, plain := user.GetVariant().(*qdrant.Query_Fusion); user.GetRrf() != nil || plain && fusion.Fusion == qdrant.Fusion_RRF {
		for i, hit := range hits { // The best score need not be the highest, and diverse hits are not sorted by it.
			hit.Score = float32(-i)
		}
	}
	return &qdrant.PrefetchQuery{
		Prefetch: []*qdrant.PrefetchQuery{found}, Query: qdrant.NewQueryFormula(&qdrant.Formula{Expression: scoresOf(hits)}), Limit: found.Limit,
	}
}

// inlineScores spares the server the scoring of the only prefetch of a formula, which takes a tenth of the search. The formula gets
// the expression of that prefetch in the place of its one use of the score.
func inlineScores(r *qdrant.QueryPoints) {
	scores := r.GetPrefetch()[0].GetQuery().GetFormula()
	if len(r.GetPrefetch()) > 1 || scores == nil || r.GetQuery().GetFormula() == nil {
		return
	}
	query := proto.CloneOf(r.GetQuery()) // other searches may use it
	var uses []*qdrant.Expression
	_ = protorange.Range(query.ProtoReflect(), func(at protopath.Values) error { // the function never fails
		if message, is := at.Index(-1).Value.Interface().(protoreflect.Message); is {
			if e, _ := message.Interface().(*qdrant.Expression); e.GetVariable() == "$score" || e.GetVariable() == "$score[0]" {
				uses = append(uses, e)
			}
		}
		return nil
	})
	if len(uses) == 1 {
		uses[0].Variant = scores.GetExpression().GetVariant()
		r.Query, r.Prefetch = query, r.GetPrefetch()[0].GetPrefetch()
	}
}

// scoresOf returns an expression whose value for each of the hits is its score. The server evaluates it for every hit, and
// skips the rest of a product after a 0. So nested groups keep its time from growing with the square of their number.
func scoresOf(hits []*qdrant.ScoredPoint) *qdrant.Expression {
	if !slices.ContainsFunc(hits, func(hit *qdrant.ScoredPoint) bool { return hit.GetScore() != hits[0].GetScore() }) {
		return qdrant.NewExpressionConstant(hits[0].GetScore())
	}
	size := 1
	if len(hits) > mostTerms {
		size = int(math.Sqrt(float64(len(hits))))
	}
	var terms []*qdrant.Expression
	for group := range slices.Chunk(hits, size) {
		terms = append(terms, qdrant.NewExpressionMult(&qdrant.MultExpression{Mult: []*qdrant.Expression{
			qdrant.NewExpressionCondition(among(group).GetMust()[0]), scoresOf(group),
		}}))
	}
	return qdrant.NewExpressionSum(&qdrant.SumExpression{Sum: terms})
}

// mostTerms is the number of hits up to which scoresOf needs no groups.
const mostTerms = 64

// among matches the hits and nothing else.
func among(hits []*qdrant.ScoredPoint) *qdrant.Filter {
	ids := make([]*qdrant.PointId, len(hits))
	for i, hit := range hits {
		ids[i] = hit.GetId()
	}
	return &qdrant.Filter{Must: []*qdrant.Condition{qdrant.NewHasID(ids...)}}
}

// both matches what two filters match. Each may be nil. The conditions of the first stay at the top, where strict mode looks
// for the tenant.
func both(a, b *qdrant.Filter) *qdrant.Filter {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	must := b.GetMust()
	if len(b.GetShould())+len(b.GetMustNot()) > 0 || b.GetMinShould() != nil {
		must = []*qdrant.Condition{qdrant.NewFilterAsCondition(b)}
	}
	return &qdrant.Filter{Must: slices.Concat(a.GetMust(), must), Should: a.GetShould(), MustNot: a.GetMustNot(), MinShould: a.GetMinShould()}
}

func limitOf(limit *uint64) uint64 {
	if limit == nil {
		return defaultLimit
	}
	return *limit
}

package vector

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"
)

// buildQuery returns the request of a search. Errors are ErrInvalid.
func buildQuery(collection string, q Query, options []Option, d defaults) (*qdrant.QueryPoints, error) {
	o, err := collectOptions(cmp.Or(d.place, inSearch), options)
	if err != nil {
		return nil, err
	}
	request, err := o.request(q, d)
	if err != nil {
		return nil, err
	}
	request.CollectionName = collection
	request.Offset, request.Timeout = o.offset, o.timeout
	request.WithPayload, request.WithVectors = o.payload, o.vectors
	if o.payload == nil {
		request.WithPayload = &qdrant.WithPayloadSelector{SelectorOptions: &qdrant.WithPayloadSelector_Enable{Enable: true}}
	}
	if request.ReadConsistency = o.consistency; o.consistency == nil {
		request.ReadConsistency = d.consistency
	}
	if request.ShardKeySelector = o.shards; o.shards == nil {
		request.ShardKeySelector = d.shards
	}
	for _, change := range o.raw {
		change(request)
	}
	return request, nil
}

// request returns the part of the request that searches and prefetches have in common.
func (o *queryOptions) request(q Query, d defaults) (*qdrant.QueryPoints, error) {
	r := &qdrant.QueryPoints{
		Using: o.using, Filter: o.filter.proto(), Params: o.params, ScoreThreshold: o.threshold, Limit: o.limit, LookupFrom: o.lookup,
	}
	if len(o.raw)+len(o.rawGroups)+len(o.rawFetch) > 0 {
		r.Filter = proto.CloneOf(r.Filter) // which a change may write to
	}
	if q != nil {
		var err error
		if r.Query, r.Prefetch, err = q.queryParts(d); err != nil {
			return nil, err
		}
	}
	_, ordered := r.Query.GetVariant().(*qdrant.Query_OrderBy)
	switch {
	case o.threshold != nil && (q == nil || ordered):
		return nil, invalidf("search: Threshold needs a query with scores")
	case o.using != nil && *o.using != "" && fused(r.Query):
		return nil, invalidf("search: a fusion uses the vectors of its searches, not %q", *o.using)
	case len(r.Prefetch) == 0 && !o.params.GetExact() && vectorQuery(r.Query):
		o.completeParams(r.Query, d)
		r.Params = o.params
	}
	return r, nil
}

func fused(q *qdrant.Query) bool {
	switch q.GetVariant().(type) {
	case *qdrant.Query_Fusion, *qdrant.Query_Rrf:
		return true
	default:
		return false
	}
}

// groupRequest turns a search into a search with groups by a field, with size hits in each. The options are those of
// the search.
func groupRequest(r *qdrant.QueryPoints, field string, size int, options ...Option) (*qdrant.QueryPointGroups, error) {
	if err := checkKey(field); err != nil {
		return nil, invalidf("groups by %s: %w", quotedKey(field), err)
	}
	o, err := collectOptions(inGroups, options)
	switch {
	case err != nil:
		return nil, err
	case size < 1:
		return nil, invalidf("groups by %s: size %d is not positive", field, size)
	case r.Offset != nil: // by Raw
		return nil, invalidf("groups by %s: groups do not support an offset", field)
	}
	groups := &qdrant.QueryPointGroups{
		CollectionName: r.CollectionName, Prefetch: r.Prefetch, Query: r.Query, Using: r.Using, Filter: r.Filter, Params: r.Params,
		ScoreThreshold: r.ScoreThreshold, WithPayload: r.WithPayload, WithVectors: r.WithVectors, LookupFrom: r.LookupFrom, Limit: r.Limit,
		GroupSize: new(uint64(size)), GroupBy: field, ReadConsistency: r.ReadConsistency, WithLookup: o.withLookup, Timeout: r.Timeout,
		ShardKeySelector: r.ShardKeySelector,
	}
	for _, change := range o.rawGroups {
		change(groups)
	}
	return groups, nil
}

// requestFields returns the payload fields of a search: in its filters, orders and formulas, including those of
// prefetches, and in the payload to return.
func requestFields(r *qdrant.QueryPoints) usedFields {
	used := usedBy(r.GetFilter())
	used.filter("", r.GetParams().GetIdf().GetCorpus())
	used.query(r.GetQuery())
	used.prefetch(r.GetPrefetch())
	for _, field := range slices.Concat(r.GetWithPayload().GetInclude().GetFields(), r.GetWithPayload().GetExclude().GetFields()) {
		used.add("", field)
	}
	return used
}

func (u *usedFields) prefetch(list []*qdrant.PrefetchQuery) {
	for _, p := range list {
		u.filter("", p.GetFilter())
		u.filter("", p.GetParams().GetIdf().GetCorpus())
		u.query(p.GetQuery())
		u.prefetch(p.GetPrefetch())
	}
}

func (u *usedFields) query(q *qdrant.Query) {
	if key := q.GetOrderBy().GetKey(); key != "" {
		u.add("", key)
	}
	if formula := q.GetFormula(); formula != nil {
		u.expression(formula.GetExpression())
		for _, key := range slices.Sorted(maps.Keys(formula.GetDefaults())) {
			u.variable(key)
		}
	}
}

// queryInputs calls visit for every vector of a query, given directly or by an id.
func queryInputs(q *qdrant.Query, visit func(what string, input *qdrant.VectorInput)) {
	switch v := q.GetVariant().(type) {
	case *qdrant.Query_Nearest:
		visit("query", v.Nearest)
	case *qdrant.Query_NearestWithMmr:
		visit("query", v.NearestWithMmr.GetNearest())
	case *qdrant.Query_Recommend:
		for i, input := range v.Recommend.GetPositive() {
			visit(fmt.Sprintf("positive example %d", i), input)
		}
		for i, input := range v.Recommend.GetNegative() {
			visit(fmt.Sprintf("negative example %d", i), input)
		}
	case *qdrant.Query_Discover:
		visit("target", v.Discover.GetTarget())
		pairInputs(v.Discover.GetContext(), visit)
	case *qdrant.Query_Context:
		pairInputs(v.Context, visit)
	case *qdrant.Query_RelevanceFeedback:
		visit("target", v.RelevanceFeedback.GetTarget())
		for i, item := range v.RelevanceFeedback.GetFeedback() {
			visit(fmt.Sprintf("example %d", i), item.GetExample())
		}
	}
}

func pairInputs(context *qdrant.ContextInput, visit func(what string, input *qdrant.VectorInput)) {
	for i, pair := range context.GetPairs() {
		visit(fmt.Sprintf("positive of pair %d", i), pair.GetPositive())
		visit(fmt.Sprintf("negative of pair %d", i), pair.GetNegative())
	}
}

package vector

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"
)

// Filter selects the points of a search, count, update or deletion. The zero value selects all points. A Filter is
// immutable: And, Or and Not return new filters. It can be part of other filters and is safe for concurrent use.
//
// An invalid filter, such as a range that ends before it starts, keeps its error. Proto and every call with the
// filter return the error before anything is sent. Such errors are ErrInvalid.
//
// A Filter is also an Option of a search. If a search has several, points must match all of them.
type Filter struct {
	// A point matches if all of must, none of mustNot, at least one of should (unless it is empty) and atLeast's
	// number match: the server's rules for its own Filter. The conditions are shared between filters and never
	// written to.
	must, mustNot, should []*qdrant.Condition
	atLeast               *qdrant.MinShould
	everything            bool // said in so many words: Proto is an empty filter, not nil
	err                   error
}

// Everything matches all points, like the zero Filter, but explicitly: changes and deletions refuse the zero Filter.
func Everything() Filter { return Filter{everything: true} }

// And matches the points that match all filters. Without filters it matches everything.
func And(filters ...Filter) Filter {
	var all Filter
	for _, f := range filters {
		all = all.and(f)
	}
	return all
}

// And matches the points that match this filter and all others.
func (f Filter) And(others ...Filter) Filter {
	for _, other := range others {
		f = f.and(other)
	}
	return f
}

// and merges the conditions of two filters into one filter. A filter has room for one list of alternatives and one
// AtLeast; a second one is nested.
func (f Filter) and(g Filter) Filter {
	switch {
	case f.IsZero():
		return g
	case g.IsZero():
		return f
	}
	both := Filter{
		must:    filterConcat(f.must, g.must),
		mustNot: filterConcat(f.mustNot, g.mustNot),
		should:  f.should,
		atLeast: f.atLeast,
		err:     filterJoin(f.err, g.err),
	}
	both.everything = f.everything && g.everything
	switch {
	case len(g.should) == 0:
	case len(f.should) == 0:
		both.should = g.should
	default:
		both.must = filterConcat(both.must, []*qdrant.Condition{Filter{should: g.should}.condition()})
	}
	switch {
	case g.atLeast == nil:
	case f.atLeast == nil:
		both.atLeast = g.atLeast
	default:
		both.must = filterConcat(both.must, []*qdrant.Condition{Filter{atLeast: g.atLeast}.condition()})
	}
	return both
}

// Or matches the points that match at least one filter. Without filters it matches nothing, so an empty list deletes
// nothing.
func Or(filters ...Filter) Filter {
	switch len(filters) {
	case 0:
		return filterNothing()
	case 1:
		return filters[0]
	}
	var any Filter
	everything := false
	for _, f := range filters {
		any.err = filterJoin(any.err, f.err)
		everything = everything || f.isEmpty() && f.err == nil
		if f.onlyShould() {
			any.should = append(any.should, f.should...)
		} else {
			any.should = append(any.should, f.condition())
		}
	}
	if everything {
		return Filter{err: any.err}
	}
	return any
}

// Or matches the points that match this filter or at least one of the others.
func (f Filter) Or(others ...Filter) Filter {
	return Or(append([]Filter{f}, others...)...)
}

// Not matches the points that do not match the filter. These include points without the field: a point without a year
// does not match Where("year").Gte(2020), so it matches the Not of it.
func Not(f Filter) Filter { return f.Not() }

// Not is the function Not as a method.
func (f Filter) Not() Filter {
	switch {
	case f.err != nil:
		return f
	case f.isEmpty():
		return filterNothing()
	case f.onlyShould():
		return Filter{mustNot: f.should} // none of the alternatives
	case len(f.must)+len(f.should) == 0 && f.atLeast == nil && len(f.mustNot) > 0:
		if len(f.mustNot) == 1 {
			return Filter{must: f.mustNot}
		}
		return Filter{should: f.mustNot} // at least one of what must not be
	case len(f.must) == 1 && len(f.mustNot)+len(f.should) == 0 && f.atLeast == nil:
		return Filter{mustNot: f.must}
	default:
		return Filter{mustNot: []*qdrant.Condition{f.condition()}}
	}
}

// AtLeast matches the points that match n or more of the filters. 0 matches everything. A negative n, or one larger
// than the number of filters, is an error.
func AtLeast(n int, filters ...Filter) Filter {
	if n < 0 || n > len(filters) {
		return filterInvalid("filter: at least %d of %d filters is impossible", n, len(filters))
	}
	var all Filter
	conditions := make([]*qdrant.Condition, 0, len(filters))
	for _, f := range filters {
		all.err = filterJoin(all.err, f.err)
		conditions = append(conditions, f.condition())
	}
	if n > 0 {
		all.atLeast = &qdrant.MinShould{Conditions: conditions, MinCount: uint64(n)}
	}
	return all
}

// Nested matches points with an array of objects in which a single object matches the whole filter. The names in the
// filter are relative to the object: Nested("diet", And(Where("food").Is("meat"), Where("likes").Is(true))). Without
// Nested, different objects could match the two conditions. IDs and HasVector are not allowed inside.
func Nested(array string, f Filter) Filter {
	if err := checkKey(array); err != nil {
		return filterInvalid("filter on objects of %q: %w", array, err)
	}
	if f.err != nil {
		return Filter{err: fmt.Errorf("filter on objects of %s: %w", array, f.err)}
	}
	inner := &qdrant.Filter{Must: f.must, MustNot: f.mustNot, Should: f.should, MinShould: f.atLeast} // if it is empty, any object will do
	if filterHasPoints(inner) {
		return filterInvalid("filter on objects of %s: ids and vectors belong to points, not to objects within them", array)
	}
	return filterOne(qdrant.NewNestedFilter(array, inner))
}

// IDs matches points by their ids. Without ids it matches nothing.
func IDs(ids ...ID) Filter {
	return filterOne(qdrant.NewHasID(protoIDs(ids)...))
}

// HasVector matches points that have the named vector. The name of the default vector is empty.
func HasVector(name string) Filter { return filterOne(qdrant.NewHasVector(name)) }

// Slice matches one of total parts of the collection, which have about the same size and no document in common. index is
// from 0 to total-1. Several programs can read a collection together in this way. It needs Qdrant 1.19 or later.
func Slice(index, total int) Filter {
	if total < 1 || total > math.MaxUint32 || index < 0 || index >= total {
		return filterInvalid("filter: there is no slice %d of %d", index, total)
	}
	return filterOne(&qdrant.Condition{ConditionOneOf: &qdrant.Condition_Slice{
		Slice: &qdrant.SliceCondition{Index: uint32(index), Total: uint32(total)},
	}})
}

// RawFilter returns a filter of the raw API, which is copied and not checked. nil is the zero Filter, and an empty
// filter is Everything. Empty conditions, which the server ignores, are removed, so that Not and Or work as expected.
func RawFilter(raw *qdrant.Filter) Filter {
	raw = proto.CloneOf(raw)
	hollow := func(c *qdrant.Condition) bool { return c.GetConditionOneOf() == nil }
	f := Filter{
		must:    slices.DeleteFunc(raw.GetMust(), hollow),
		mustNot: slices.DeleteFunc(raw.GetMustNot(), hollow),
		should:  slices.DeleteFunc(raw.GetShould(), hollow),
		atLeast: raw.GetMinShould(),
	}
	f.everything = raw != nil && f.isEmpty()
	if f.atLeast != nil {
		f.atLeast.Conditions = slices.DeleteFunc(f.atLeast.Conditions, hollow)
	}
	return f
}

// RawCondition returns a filter with a condition of the raw API, which is copied. An empty condition is an error,
// because the server would ignore it and match everything. Nothing else is checked.
func RawCondition(c *qdrant.Condition) Filter {
	if c.GetConditionOneOf() == nil {
		return filterInvalid("filter: empty condition")
	}
	return filterOne(proto.CloneOf(c))
}

// IsZero reports whether the filter is the zero Filter or a combination of zero Filters. Everything and a filter with
// an error are not zero.
func (f Filter) IsZero() bool { return f.isEmpty() && !f.everything && f.err == nil }

// Err returns the error of the filter, or nil.
func (f Filter) Err() error { return f.err }

// Proto returns the filter for the raw API, or nil for the zero Filter. The result is a copy that the caller may
// change.
func (f Filter) Proto() (*qdrant.Filter, error) {
	if f.err != nil {
		return nil, f.err
	}
	return proto.CloneOf(f.proto()), nil
}

func (f Filter) applyOption(o *queryOptions) { o.filter = o.filter.and(f) }

// proto returns the filter without copying the conditions. The caller must not change them.
func (f Filter) proto() *qdrant.Filter {
	if f.isEmpty() && !f.everything {
		return nil
	}
	return &qdrant.Filter{Must: f.must, MustNot: eachInAFilter(f.mustNot), Should: f.should, MinShould: f.atLeast}
}

// eachInAFilter wraps the conditions of an outermost must_not. Qdrant before 1.20 skips one that repeats an indexed condition
// of must or should, so that a search finds and a delete removes what it excludes. It skips no filter.
func eachInAFilter(conditions []*qdrant.Condition) []*qdrant.Condition {
	wrapped := slices.Clone(conditions)
	for i, c := range wrapped {
		if c.GetFilter() == nil {
			wrapped[i] = qdrant.NewFilterAsCondition(&qdrant.Filter{Must: conditions[i : i+1 : i+1]})
		}
	}
	return wrapped
}

// condition returns the filter as a condition of another filter.
func (f Filter) condition() *qdrant.Condition {
	if len(f.must) == 1 && len(f.mustNot)+len(f.should) == 0 && f.atLeast == nil {
		return f.must[0]
	}
	return &qdrant.Condition{ConditionOneOf: &qdrant.Condition_Filter{
		Filter: &qdrant.Filter{Must: f.must, MustNot: f.mustNot, Should: f.should, MinShould: f.atLeast},
	}}
}

// isEmpty reports whether the filter has no condition. If it has no error either, it matches everything.
func (f Filter) isEmpty() bool {
	return len(f.must)+len(f.mustNot)+len(f.should) == 0 && f.atLeast == nil
}

func (f Filter) onlyShould() bool {
	return len(f.should) > 0 && len(f.must)+len(f.mustNot) == 0 && f.atLeast == nil
}

func filterOne(c *qdrant.Condition) Filter { return Filter{must: []*qdrant.Condition{c}} }

// filterNothing has an empty list of ids, which the server answers without looking at any point.
func filterNothing() Filter { return filterOne(qdrant.NewHasID()) }

// filterConcat concatenates two lists without writing to the backing array of the first, which other filters may
// share.
func filterConcat(a, b []*qdrant.Condition) []*qdrant.Condition {
	switch {
	case len(b) == 0:
		return a
	case len(a) == 0:
		return b
	default:
		return slices.Concat(a, b)
	}
}

func filterJoin(a, b error) error {
	if a == nil || b == nil {
		if a == nil {
			return b
		}
		return a
	}
	return errors.Join(a, b)
}

func filterInvalid(format string, args ...any) Filter { return Filter{err: invalidf(format, args...)} }

package vector

import (
	"context"
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
)

// Group is a group of documents with the same value in a payload field.
type Group[T any] struct {
	// Value is a string or an int64.
	Value any
	Hits  []Hit[T]
	// Lookup is the payload of the point with the id Value in the collection of WithLookup; nil without WithLookup
	// or if there is no such point.
	Lookup map[string]any
}

// SearchGroups returns the best groups of documents by the value of a payload field, which must contain keywords or
// integers: for example the document that a chunk of text belongs to. A document with a list is in the group of each
// value. Limit is the number of groups, 10 by default. size is the number of documents in each group.
//
// With Hybrid, Fuse, Diverse, or a Formula of several searches, a hit's place depends on the other candidates. The groups
// then consist of the hits that Search finds, with the same scores, so they can be fewer and shorter than requested. Raise
// the number of candidates for more. The max_query_limit of a strict mode bounds the hits. Of Diverse, the first 128 count,
// or three for each requested document if that is more.
func (c *Collection[T]) SearchGroups(ctx context.Context, query Query, field string, size int, options ...Option) ([]Group[T], error) {
	act := fmt.Sprintf("searching collection %s by %s", c.name, field)
	if err := c.fits(usedFields{names: []string{field}}); err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	search, err := c.search(ctx, query, options, inGroups)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	request, err := groupRequest(search, field, size, options...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	request.Filter = c.withinRaw(request.GetFilter()) // RawGroups may have changed it
	if c.tenant != nil && request.GetWithLookup() != nil {
		return nil, fmt.Errorf("%s: %w", act, invalidf("WithLookup is not allowed in a collection limited to a tenant"))
	}
	groupsOf := c.groupOnServer
	if dependsOnCandidates(request) {
		groupsOf = c.groupHits
	}
	groups, err := groupsOf(ctx, request)
	if err != nil {
		return nil, wrap(act, err)
	}
	found := make([]Group[T], len(groups))
	for i, g := range groups {
		found[i].Value = g.value
		if found[i].Hits, err = c.hits(act, g.hits); err != nil {
			return nil, err
		}
		if g.lookup != nil {
			found[i].Lookup = jsonvalue.Map(g.lookup.GetPayload())
		}
	}
	return found, nil
}

// pointGroup is a Group whose points are not decoded yet.
type pointGroup struct {
	value  any
	hits   []*qdrant.ScoredPoint
	lookup *qdrant.RetrievedPoint
}

func (c *Collection[T]) groupOnServer(ctx context.Context, request *qdrant.QueryPointGroups) ([]pointGroup, error) {
	ctx, request.Timeout = c.patient(ctx, request.Timeout)
	found, err := c.db.Raw().QueryGroups(ctx, request)
	groups := make([]pointGroup, len(found))
	for i, g := range found {
		groups[i] = pointGroup{hits: g.GetHits(), lookup: g.GetLookup()}
		switch id := g.GetId().GetKind().(type) {
		case *qdrant.GroupId_StringValue:
			groups[i].value = id.StringValue
		case *qdrant.GroupId_IntegerValue:
			groups[i].value = id.IntegerValue
		case *qdrant.GroupId_UnsignedValue:
			groups[i].value = int64(id.UnsignedValue)
		}
	}
	return groups, err
}

package vector

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// tenant limits a collection to the documents with one value in one payload field.
type tenant struct {
	field  string
	value  *qdrant.Value
	filter Filter
}

// Tenant returns the same collection limited to the documents of one tenant: those with the given value in the payload
// field with the option tenant (index,tenant), which must not be nested. Nothing that is called on it reads or changes
// documents of other tenants:
//
//   - Reads and changes by ids or filters see only the documents of the tenant. So do ids in queries, which take another
//     call.
//   - Documents must have the tenant's value. It cannot be changed or deleted.
//   - The ids of other tenants' documents are taken, so derive ids from the tenant and the name of a document, with NameID.
//     A write to such an id changes nothing, and returns a *TakenError after it has written the other documents. Deleting
//     it is no error, like deleting any id that the tenant does not have.
//   - A write looks for taken ids with a read afterwards. With WithoutWait, and in Load, that read misses a document of
//     another tenant that is still in the server's queue.
//   - Calls that concern the whole collection, such as Alter and Drop, are refused, and so are lookups in other
//     collections. Info and AwaitIndexed describe the whole collection.
//
// In a collection with CustomSharding the value is also the shard key, unless WithShardKeys has set others.
func (c *Collection[T]) Tenant(value any) *Collection[T] {
	other := *c
	switch {
	case c.tenant != nil:
		other.refuse(invalidf("the collection is limited to another tenant already"))
		return &other
	case c.schema.Tenant == "":
		other.refuse(invalidf("type %s has no field with the option tenant, apart from nested ones", c.schema.Type))
		return &other
	}
	scope := &tenant{field: c.schema.Tenant, filter: Where(c.schema.TenantPath).Is(value)}
	stored, err := codec.Value(value)
	if err == nil {
		err = scope.filter.err
	}
	if err == nil {
		err = c.fits(usedBy(scope.filter.proto()))
	}
	if err != nil {
		other.refuse(invalidf("tenant %v: %w", value, err))
		return &other
	}
	scope.value, other.tenant = stored, scope
	if c.server.Load().customSharding && c.shards == nil {
		return other.WithShardKeys(value)
	}
	return &other
}

// whole returns an error for a call that concerns the whole collection if c is limited to a tenant.
func (c *Collection[T]) whole() error {
	if c.tenant == nil {
		return c.misuse
	}
	return invalidf("a collection limited to a tenant does not allow this")
}

// within adds the tenant to a filter.
func (c *Collection[T]) within(f Filter) Filter {
	if c.tenant == nil {
		return f
	}
	return f.and(c.tenant.filter)
}

// withinRaw adds the tenant to a filter of a request.
func (c *Collection[T]) withinRaw(f *qdrant.Filter) *qdrant.Filter {
	if c.tenant == nil {
		return f
	}
	if f == nil {
		return c.tenant.filter.proto()
	}
	return &qdrant.Filter{Must: []*qdrant.Condition{qdrant.NewFilterAsCondition(f), c.tenant.filter.condition()}}
}

// limit adds the tenant to a search and to all searches that run first. It refuses what would show documents of others.
func (c *Collection[T]) limit(ctx context.Context, r *qdrant.QueryPoints) error {
	if c.tenant == nil {
		return nil
	}
	ids := map[ID]bool{}
	r.Filter = c.withinRaw(r.GetFilter())
	if err := c.limitPart(r, ids); err != nil {
		return err
	}
	if err := c.limitPrefetch(r.GetPrefetch(), ids); err != nil || len(ids) == 0 {
		return err
	}
	list := slices.Collect(maps.Keys(ids))
	own, err := c.Count(ctx, IDs(list...))
	if err == nil && own < uint64(len(list)) {
		err = fmt.Errorf("the query names %d documents, of which %d exist: %w", len(list), own, ErrNoDocument)
	}
	return err
}

func (c *Collection[T]) limitPrefetch(list []*qdrant.PrefetchQuery, ids map[ID]bool) error {
	for _, p := range list {
		p.Filter = c.withinRaw(p.GetFilter())
		err := c.limitPart(p, ids)
		if err == nil {
			err = c.limitPrefetch(p.GetPrefetch(), ids)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// limitPart collects the ids in a query, whose vectors could be those of others.
func (c *Collection[T]) limitPart(part interface {
	GetQuery() *qdrant.Query
	GetParams() *qdrant.SearchParams
	GetLookupFrom() *qdrant.LookupLocation
}, ids map[ID]bool,
) error {
	if part.GetLookupFrom() != nil {
		return invalidf("LookupFrom is not allowed in a collection limited to a tenant")
	}
	if corpus := part.GetParams().GetIdf(); corpus != nil {
		corpus.Corpus = c.withinRaw(corpus.GetCorpus())
	}
	var wrong error
	queryInputs(part.GetQuery(), func(_ string, input *qdrant.VectorInput) {
		if input.GetId() == nil {
			return
		}
		id, err := codec.IDFromProto(input.GetId())
		if err != nil {
			wrong = invalidf("%w", err)
			return
		}
		ids[id] = true
	})
	return wrong
}

// owns reports whether a stored payload is the tenant's.
func (c *Collection[T]) owns(payload map[string]*qdrant.Value) bool {
	return c.tenant == nil || proto.Equal(payload[c.tenant.field], c.tenant.value)
}

// appendDocument encodes a document, which must be the tenant's.
func (c *Collection[T]) appendDocument(to *codec.Codec[T], batch *codec.Batch, document *T) error {
	if c.tenant != nil {
		if err := to.Has(document, c.tenant.field, c.tenant.value); err != nil {
			return err
		}
	}
	return to.Append(batch, document)
}

// noTexts returns an error if the whole payload cannot change without the vectors.
func (c *Collection[T]) noTexts() error {
	if c.schema.Texts("") {
		return invalidf("documents of type %s have BM25 vectors, which change only with the whole document: use Upsert", c.schema.Type)
	}
	return nil
}

// partial returns payload fields to set, or the whole payload. It keeps the tenant.
func (c *Collection[T]) partial(fields map[string]any, all bool) (map[string]*qdrant.Value, error) {
	payload, err := c.codec.Partial(fields)
	if err != nil {
		return nil, invalidf("%w", err)
	}
	if all {
		if err := c.noTexts(); err != nil {
			return nil, err
		}
	}
	if c.tenant == nil {
		return payload, nil
	}
	if given, there := payload[c.tenant.field]; there && !proto.Equal(given, c.tenant.value) {
		return nil, invalidf("%s is the tenant and cannot change", c.tenant.field)
	}
	if all {
		payload[c.tenant.field] = c.tenant.value
	}
	return payload, nil
}

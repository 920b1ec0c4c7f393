package vector

import (
	"errors"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// Selection selects the documents of a change: Points, or a Filter.
type Selection interface {
	selector() (*qdrant.PointsSelector, error)
}

type pointsSelection []ID

// Points selects documents by their ids.
func Points(ids ...ID) Selection { return pointsSelection(ids) }

func (s pointsSelection) selector() (*qdrant.PointsSelector, error) {
	if len(s) == 0 {
		return nil, invalidf("no points are selected")
	}
	return qdrant.NewPointsSelectorIDs(protoIDs(s)), nil
}

// selector makes Filter a Selection. The zero Filter would select every point, which is usually a mistake, so it is
// refused. Everything selects every point.
func (f Filter) selector() (*qdrant.PointsSelector, error) {
	condition, err := f.Proto()
	switch {
	case err != nil:
		return nil, err
	case condition == nil:
		return nil, invalidf("the filter has no condition and would select every point; if this is intended, use Everything()")
	}
	return qdrant.NewPointsSelectorFilter(condition), nil
}

func (c *Collection[T]) selector(which Selection) (*qdrant.PointsSelector, error) {
	if c.misuse != nil {
		return nil, c.misuse
	}
	if which == nil {
		return nil, invalidf("no points are selected")
	}
	if pointer, is := which.(*Filter); is && pointer != nil {
		which = *pointer
	}
	if filter, is := which.(Filter); is {
		if err := c.fits(usedBy(filter.proto())); err != nil {
			return nil, err
		}
	}
	selector, err := which.selector()
	if err != nil || c.tenant == nil && !c.hasSeveralKeys() {
		return selector, err
	}
	switch which := which.(type) {
	case Filter:
		return qdrant.NewPointsSelectorFilter(c.within(which).proto()), nil
	case pointsSelection:
		return qdrant.NewPointsSelectorFilter(c.within(IDs(which...)).proto()), nil
	default:
		return nil, invalidf("a %T does not select documents", which)
	}
}

// deletable returns an error for payload fields that cannot be deleted.
func (c *Collection[T]) deletable(fields []string) error {
	for _, field := range fields {
		name := codec.FirstName(field)
		if c.tenant != nil && name == c.tenant.field {
			return invalidf("%s is the tenant and cannot be deleted", name)
		}
		if err := c.schema.Changeable(name); err != nil {
			return invalidf("%w", err)
		}
	}
	return c.fits(usedFields{names: fields})
}

// filter returns the filter for the raw API. All of its fields must be in the schema.
func (c *Collection[T]) filter(f Filter) (*qdrant.Filter, error) {
	if err := errors.Join(c.misuse, f.err, c.fits(usedBy(f.proto()))); err != nil {
		return nil, err
	}
	return c.within(f).proto(), nil
}

func (c *Collection[T]) hasVectors(names []string) error {
	for _, name := range names {
		if _, there := c.schema.Vector(name); !there && !c.schema.AnyVectors {
			return invalidf("there is no vector %q in the schema", name)
		}
	}
	return nil
}

func protoIDs(ids []ID) []*qdrant.PointId {
	list := make([]*qdrant.PointId, len(ids))
	for i, id := range ids {
		list[i] = id.Proto()
	}
	return list
}

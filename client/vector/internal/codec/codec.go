package codec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
)

// Codec stores documents of type T as points and reads them back. It is immutable and safe for concurrent use.
type Codec[T any] struct {
	plan *plan
}

// Of returns the codec of T, a struct. It reads the tags once for each type. The error names type and field: "type
// Article: field Foo (chan int): cannot be stored".
func Of[T any]() (*Codec[T], error) {
	p, err := planOf(reflect.TypeFor[T]())
	if err != nil {
		return nil, err
	}
	return &Codec[T]{plan: p}, nil
}

// Schema returns the schema in the tags, with the sizes from Sized. The caller may change its slices.
func (c *Codec[T]) Schema() Schema {
	s := c.plan.schema
	s.Vectors, s.Indexes = slices.Clone(s.Vectors), slices.Clone(s.Indexes)
	return s
}

// Sized returns the codec with the dimensions of vectors by name ("" is the unnamed one), for vectors whose tag does
// not declare them. Append then refuses other sizes. Names that T does not have apply only to a map with the tag
// vectors. 0 leaves a size open.
func (c *Codec[T]) Sized(sizes map[string]int) *Codec[T] { return &Codec[T]{plan: c.plan.sized(sizes)} }

// Append encodes the document and adds it to the batch. An error is a *FieldError and leaves the batch unchanged.
// Append does not keep the document. (In a loop, use one variable declared before the loop for all documents: the
// address of a loop variable would make each of them an allocation.)
func (c *Codec[T]) Append(b *Batch, doc *T) error { return c.append(b, doc, c.plan.put) }

// AppendVectors adds only the id and the vectors of the document to the batch, for Batch.Vectors. It ignores the
// payload, and leaves out empty vectors regardless of their tags. A document without vectors is an error. Otherwise
// it behaves like Append.
func (c *Codec[T]) AppendVectors(b *Batch, doc *T) error {
	return c.append(b, doc, c.plan.putOnlyVectors)
}

func (c *Codec[T]) append(b *Batch, doc *T, put func([]byte, ID, reflect.Value) ([]byte, error)) error {
	v := reflect.ValueOf(doc).Elem()
	id, err := c.plan.identify(v)
	if err != nil {
		return err
	}
	mark := b.begin()
	if b.buf, err = put(b.buf, id, v); err != nil {
		b.abandon(mark)
		return failed(id, err)
	}
	b.finish(mark, id)
	return nil
}

// Decode converts a point into a document. nil payload or vectors were not requested. It overwrites all of *into:
// fields that the point lacks or has as null become zero. It ignores payload keys that T does not have, unless T has
// a map with the tag payload. Dense vectors share the memory of the response. An error is a *FieldError; *into is
// then only partly written.
func (c *Codec[T]) Decode(id *qdrant.PointId, payload map[string]*qdrant.Value, vectors *qdrant.VectorsOutput, into *T) error {
	key, err := IDFromProto(id)
	if err != nil {
		return &FieldError{NoID: true, Field: "id", Reason: err.Error()}
	}
	v := reflect.ValueOf(into).Elem()
	v.SetZero()
	if err := c.plan.get(key, payload, vectors, v); err != nil {
		return failed(key, err)
	}
	return nil
}

// ID returns the id of the document. The error is a *FieldError.
func (c *Codec[T]) ID(doc *T) (ID, error) { return c.plan.identify(reflect.ValueOf(doc).Elem()) }

// Partial returns a payload of some of the fields, by their stored names, for Client.SetPayload. Each must be a field
// of T (or T must have a map with the tag payload) with a value that Decode could store in the field. Paths are
// refused even if a map could hold them: the server would store one as a name, which filters by that path never find.
// The error names the field.
func (c *Codec[T]) Partial(fields map[string]any) (map[string]*qdrant.Value, error) {
	values, err := Payload(fields)
	if err != nil {
		return nil, err
	}
	o := c.plan.payload
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if err := plainName(name); err != nil {
			return nil, fmt.Errorf(
				"%w; to set a nested field, set the whole object that contains it, or use SetPayloadPoints.Key of the raw API", err)
		}
		i, known := o.names[name]
		if !known && o.rest == nil {
			return nil, c.plan.unknown(name)
		}
		if !known {
			continue
		}
		if err := c.plan.schema.Changeable(name); err != nil {
			return nil, err
		}
		s := o.members[i].shape
		if err := s.take(values[name], reflect.New(s.typ).Elem()); err != nil {
			return nil, under(err, name)
		}
	}
	return values, nil
}

// Field returns an error unless a payload path can exist in documents of type T: "lang", "address.city",
// "items[].price", "items[0].price". The error describes a path that is not valid (see CheckPath), or names the
// nearest path that can exist.
func (c *Codec[T]) Field(path string) error { return c.plan.check(path) }

// Has returns a *FieldError unless a payload field of the document, which is not nested, has the given value.
func (c *Codec[T]) Has(doc *T, field string, value *qdrant.Value) error {
	v := reflect.ValueOf(doc).Elem()
	id, err := c.plan.identify(v)
	if err != nil {
		return err
	}
	i, there := c.plan.payload.names[field]
	if !there {
		return c.plan.unknown(field)
	}
	m := &c.plan.payload.members[i]
	encoded, err := m.shape.put(nil, m.of(v), 0)
	if err != nil {
		return failed(id, under(err, field))
	}
	has := &qdrant.Value{}
	if err := proto.Unmarshal(encoded, has); err != nil {
		return fmt.Errorf("reading an encoded payload back: %w", err)
	}
	if !proto.Equal(has, value) {
		return failed(id, under(faultf("%#v instead of %#v", jsonvalue.Of(has), jsonvalue.Of(value)), field))
	}
	return nil
}

// Kinds returns the kinds of payload index that the values at a path can have, the usual one first. A value can only be
// compared with what one of these indexes finds. The result is nil if the type does not determine the values, and empty
// for an object.
func (c *Codec[T]) Kinds(path string) []qdrant.FieldType { return c.plan.kinds(path) }

// Payload returns any struct or map as a payload, by the rules for payload fields of a document. The tags id, vector,
// payload and vectors are not allowed in it. nil is an empty payload.
func Payload(v any) (map[string]*qdrant.Value, error) {
	value, err := Value(v)
	if err != nil {
		return nil, err
	}
	switch kind := value.GetKind().(type) {
	case *qdrant.Value_NullValue:
		return map[string]*qdrant.Value{}, nil
	case *qdrant.Value_StructValue:
		if kind.StructValue.GetFields() == nil {
			return map[string]*qdrant.Value{}, nil
		}
		return kind.StructValue.GetFields(), nil
	default:
		return nil, fmt.Errorf("a payload must be a struct or a map, not a %T", v)
	}
}

// Value returns any value as a payload value, by the rules for payload fields of a document. The error names the
// field inside it.
func Value(v any) (*qdrant.Value, error) {
	encoded, err := putAny(nil, v, 0)
	if err != nil {
		return nil, asFault(err)
	}
	value := &qdrant.Value{}
	if err := proto.Unmarshal(encoded, value); err != nil {
		return nil, fmt.Errorf("reading an encoded payload back: %w", err)
	}
	return value, nil
}

// identify is the document's id.
func (p *plan) identify(v reflect.Value) (ID, error) {
	id, err := p.idOf(at(v, p.id))
	if err != nil {
		return ID{}, &FieldError{NoID: true, Field: "id", Reason: err.Error()}
	}
	return id, nil
}

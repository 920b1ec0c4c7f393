package wal

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// operation is an entry without its values (lib/shard/src/operations). The server has resolved each filter to ids.
type operation struct {
	Upsert *points `cbor:"upsert_points"`
	Delete *struct {
		IDs []pointID `cbor:"ids"`
	} `cbor:"delete_points"`
	UpdateVectors *points `cbor:"update_vectors"`
	DeleteVectors *struct {
		_     struct{} `cbor:",toarray"`
		Of    selection
		Names []string
	} `cbor:"delete_vectors"`

	SetPayload       *selection `cbor:"set_payload"`
	OverwritePayload *selection `cbor:"overwrite_payload"`
	DeletePayload    *selection `cbor:"delete_payload"`
	ClearPayload     *selection `cbor:"clear_payload"`

	CreateIndex  *skipped `cbor:"create_index"`
	DeleteIndex  *skipped `cbor:"delete_index"`
	CreateVector *skipped `cbor:"create_vector_name"`
	DeleteVector *skipped `cbor:"delete_vector_name"`
}

func decodeOperation(entry []byte) (o operation, err error) {
	if err := decoding.Unmarshal(entry, &o); err != nil {
		return o, fmt.Errorf("%w: an entry has an unknown format: %w", ErrCut, err)
	}
	return o, nil
}

func (o operation) payloadUpdate() *selection {
	return cmp.Or(o.SetPayload, o.OverwritePayload, o.DeletePayload, o.ClearPayload)
}

type selection struct {
	Points []pointID `cbor:"points"`
}

type points struct {
	Batch struct {
		IDs     []pointID       `cbor:"ids"`
		Vectors byName[[]Shape] `cbor:"vectors"`
	} `cbor:"batch"`
	List []struct {
		ID      pointID       `cbor:"id"`
		Vectors byName[Shape] `cbor:"vector"`
	} `cbor:"points"`
}

func (p *points) ids() []pointID {
	ids := p.Batch.IDs
	for _, point := range p.List {
		ids = append(ids, point.ID)
	}
	return ids
}

// whyRefused returns why the server has refused one of the vectors, or "".
func (p *points) whyRefused(schema Schema) (why string) {
	for name, shapes := range p.Batch.Vectors {
		why = cmp.Or(why, schema.whyRefused(name, shapes...))
	}
	for _, point := range p.List {
		for name, shape := range point.Vectors {
			why = cmp.Or(why, schema.whyRefused(name, shape))
		}
	}
	return why
}

// refusedWhole reports whether the server has refused the only point before it changed anything, and a replay does too. The
// server checks sizes first, but finds a vector of another kind only while it stores the point. A replay removes the vectors
// with unknown names, and applies the rest.
func (p *points) refusedWhole(schema Schema) bool {
	if len(p.Batch.IDs)+len(p.List) != 1 {
		return false
	}
	vectors := byName[Shape]{}
	for name, shapes := range p.Batch.Vectors {
		for _, shape := range shapes {
			vectors[name] = shape
		}
	}
	for _, point := range p.List {
		vectors = point.Vectors
	}
	for name, got := range vectors {
		if want, known := schema[name]; known && got.Size != want.Size {
			return true
		}
	}
	return false
}

// Schema has the vectors of a collection by name.
type Schema map[string]Shape

// Shape is the kind and the size of a vector.
type Shape struct {
	Sparse, Multi bool
	Size          int
}

func (s Schema) whyRefused(name string, shapes ...Shape) string {
	want, known := s[name]
	if !known {
		return fmt.Sprintf("a client has written to the unknown vector %q", name)
	}
	for _, got := range shapes {
		got.Multi = got.Multi || want.Multi // the server takes a dense vector as a multivector of one
		if got != want {
			return fmt.Sprintf("a client has written a vector %q of another kind or size", name)
		}
	}
	return ""
}

// The major types of CBOR, which are the first three bits of an item.
const (
	typeBytes = 2
	typeText  = 3
	typeArray = 4
	typeMap   = 5
)

func typeOf(item []byte) byte { return item[0] >> 5 }

// UnmarshalCBOR reads the shape of a vector.
func (s *Shape) UnmarshalCBOR(item []byte) error {
	if typeOf(item) == typeMap {
		*s = Shape{Sparse: true}
		return nil
	}
	var first [1]cbor.RawMessage
	if err := decoding.Unmarshal(item, &first); err != nil {
		return err
	}
	s.Multi = len(first[0]) > 0 && typeOf(first[0]) == typeArray
	if s.Multi {
		item = first[0]
	}
	var values []float32
	err := decoding.Unmarshal(item, &values)
	s.Size = len(values)
	return err
}

// byName gives a vector without a name the name "".
type byName[T any] map[string]T

func (v *byName[T]) UnmarshalCBOR(item []byte) error {
	if typeOf(item) == typeMap {
		return decoding.Unmarshal(item, (*map[string]T)(v))
	}
	var unnamed T
	err := decoding.Unmarshal(item, &unnamed)
	*v = byName[T]{"": unnamed}
	return err
}

// pointID is a number, or the bytes of a UUID.
type pointID clusterapi.PointID

func (id *pointID) UnmarshalCBOR(item []byte) error {
	switch typeOf(item) {
	case typeText:
		return decoding.Unmarshal(item, &id.UUID)
	case typeBytes:
		var b [16]byte
		err := decoding.Unmarshal(item, &b)
		id.UUID = formatUUID(b)
		return err
	default:
		return decoding.Unmarshal(item, &id.Num)
	}
}

func formatUUID(b [16]byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

func (id *pointID) MarshalCBOR() ([]byte, error) {
	if id.UUID == "" {
		return cbor.Marshal(id.Num)
	}
	raw, err := hex.DecodeString(strings.ReplaceAll(id.UUID, "-", ""))
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(raw)
}

type skipped struct{}

func (*skipped) UnmarshalCBOR([]byte) error { return nil }

package compare

import (
	"bytes"
	"encoding/json"
	"maps"
	"math"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Relative tolerances. A receiver normalizes a cosine vector again, which can change the last bit of a float16. The
// server may change the last bit of a number in a payload whenever it parses it.
const (
	vectorTolerance  = 2e-3
	payloadTolerance = 1e-14
	// leastFloat16 is the smallest normal float16. Below it, the step between two values no longer shrinks.
	leastFloat16 = 1.0 / (1 << 14)
)

// SamePoint reports whether two replicas hold the same; nil is a point that a replica lacks.
func SamePoint(a, b *clusterapi.Point) bool {
	if a == nil || b == nil {
		return a == b
	}
	return sameVector(a.Vector, b.Vector) && maps.EqualFunc(a.Payload, b.Payload, sameField)
}

func sameVector(a, b json.RawMessage) bool {
	return tolerance{vectorTolerance, leastFloat16}.sameJSON(a, b)
}

func sameField(a, b json.RawMessage) bool {
	return tolerance{relative: payloadTolerance}.sameJSON(a, b)
}

// tolerance is by how much two fractions may differ, relative to the larger one or to the floor.
type tolerance struct{ relative, floor float64 }

// sameJSON ignores the order of members, which differs between replicas.
func (t tolerance) sameJSON(a, b json.RawMessage) bool {
	return bytes.Equal(a, b) || t.same(decode(a), decode(b))
}

func decode(text json.RawMessage) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // it is a part of a valid answer, or empty
	return value
}

func (t tolerance) same(a, b any) bool {
	switch a := a.(type) {
	case map[string]any:
		b, is := b.(map[string]any)
		return is && maps.EqualFunc(a, b, t.same)
	case []any:
		b, is := b.([]any)
		return is && slices.EqualFunc(a, b, t.same)
	case json.Number:
		b, is := b.(json.Number)
		return is && (a == b || t.near(a, b))
	default:
		return a == b
	}
}

// near is exact for integers, such as the indices of a sparse vector. Peers send each other those above int64 as floats.
func (t tolerance) near(a, b json.Number) bool {
	i, aErr := a.Int64()
	j, bErr := b.Int64()
	if aErr == nil && bErr == nil {
		return i == j
	}
	x, aErr := a.Float64()
	y, bErr := b.Float64()
	return aErr == nil && bErr == nil && math.Abs(x-y) <= t.relative*max(math.Abs(x), math.Abs(y), t.floor)
}

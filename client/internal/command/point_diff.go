package command

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// differenceKind says what the destination has of a point.
type differenceKind string

const (
	missingPoint differenceKind = "missing"
	changedPoint differenceKind = "changed"
	surplusPoint differenceKind = "surplus"
)

type difference struct {
	ID       vector.ID      `json:"id"`
	ShardKey any            `json:"shard_key,omitempty"`
	Kind     differenceKind `json:"kind"`
}

func (d difference) String() string {
	if d.ShardKey == nil {
		return fmt.Sprintf("point %s is %s", d.ID, d.Kind)
	}
	return fmt.Sprintf("point %s of shard key %v is %s", d.ID, d.ShardKey, d.Kind)
}

// tally counts differences, and keeps the first as examples.
type tally struct {
	Missing  int64    `json:"missing"`
	Changed  int64    `json:"changed"`
	Surplus  int64    `json:"surplus"`
	Examples []string `json:"examples,omitempty"`
}

func (t *tally) add(d difference) {
	switch d.Kind {
	case missingPoint:
		t.Missing++
	case changedPoint:
		t.Changed++
	case surplusPoint:
		t.Surplus++
	}
	const mostExamples = 5
	if len(t.Examples) < mostExamples {
		t.Examples = append(t.Examples, d.String())
	}
}

func (t tally) total() int64 { return t.Missing + t.Changed + t.Surplus }

func (t tally) examples() string { return "for example, " + strings.Join(t.Examples, ", ") }

// identified is a point, or what stands for one.
type identified interface{ pointID() vector.ID }

func (d document) pointID() vector.ID { return d.ID }

// orderedReader looks at one point of a sequence whose ids must rise. Otherwise a point would seem surplus that is not.
type orderedReader[P identified] struct {
	next  func() (P, error, bool)
	point P
	has   bool
	err   error
}

func (r *orderedReader[P]) advance() {
	before, had := r.point.pointID(), r.has
	r.point, r.err, r.has = r.next()
	areBothRead := had && r.has && r.err == nil
	if areBothRead && r.point.pointID().Compare(before) <= 0 {
		r.err = fmt.Errorf("the server returns point %s after %s, and not in the order of the ids", r.point.pointID(), before)
	}
}

// diffPoints merges two sequences in the order of their ids, and reports each difference. It stops at the first error.
func diffPoints[P identified](source, destination iter.Seq2[P, error], same func(original, copied P) bool, report func(difference) error) error {
	nextOfSource, stopSource := iter.Pull2(source)
	defer stopSource()
	nextOfDestination, stopDestination := iter.Pull2(destination)
	defer stopDestination()
	from := &orderedReader[P]{next: nextOfSource}
	to := &orderedReader[P]{next: nextOfDestination}
	from.advance()
	to.advance()
	for from.has || to.has {
		if from.err != nil {
			return fmt.Errorf("at the source: %w", from.err)
		}
		if to.err != nil {
			return fmt.Errorf("at the destination: %w", to.err)
		}
		found := takeLowest(from, to, same)
		if found.Kind == "" {
			continue
		}
		if err := report(found); err != nil {
			return err
		}
	}
	return nil
}

// takeLowest moves both sides behind their lowest id. The result has no kind if that point is equal.
func takeLowest[P identified](from, to *orderedReader[P], same func(original, copied P) bool) difference {
	original, copied := from.point, to.point
	order := original.pointID().Compare(copied.pointID())
	switch {
	case !to.has || from.has && order < 0:
		from.advance()
		return difference{ID: original.pointID(), Kind: missingPoint}
	case !from.has || order > 0:
		to.advance()
		return difference{ID: copied.pointID(), Kind: surplusPoint}
	}
	from.advance()
	to.advance()
	if same(original, copied) {
		return difference{}
	}
	return difference{ID: original.pointID(), Kind: changedPoint}
}

func samePointIn(dense map[string]*qdrant.VectorParams) func(original, copied document) bool {
	return func(original, copied document) bool { return samePoint(original, copied, dense) }
}

func samePoint(original, copied document, dense map[string]*qdrant.VectorParams) bool {
	if len(original.Vectors) != len(copied.Vectors) {
		return false
	}
	for name, v := range original.Vectors {
		if !sameStoredVector(v, copied.Vectors[name], roundingOf(dense[name])) {
			return false
		}
	}
	return maps.EqualFunc(original.Payload, copied.Payload, samePayloadValue)
}

// samePayloadValue allows for the last bits of a fraction, which the server may change whenever it parses one.
func samePayloadValue(original, copied any) bool {
	switch a := original.(type) {
	case float64:
		b, is := copied.(float64)
		return is && math.Abs(a-b) <= 1e-15*math.Abs(a)
	case []any:
		b, is := copied.([]any)
		return is && slices.EqualFunc(a, b, samePayloadValue)
	case map[string]any:
		b, is := copied.(map[string]any)
		return is && maps.EqualFunc(a, b, samePayloadValue)
	}
	return reflect.DeepEqual(original, copied)
}

// roundingOf returns by which share a number may change when the server normalizes a vector once more.
func roundingOf(params *qdrant.VectorParams) float64 {
	switch {
	case !normalizes(params):
		return 0
	case params.GetDatatype() == qdrant.Datatype_Float16:
		return 2e-3
	}
	return 1e-5
}

func sameStoredVector(original, copied any, rounding float64) bool {
	sameNumbers := func(a, b []float32) bool {
		return slices.Equal(a, b) || slices.EqualFunc(a, b, func(x, y float32) bool { return math.Abs(float64(x-y)) <= rounding*math.Abs(float64(x)) })
	}
	switch a := original.(type) {
	case []float32:
		b, _ := copied.([]float32)
		return sameNumbers(a, b)
	case [][]float32:
		b, _ := copied.([][]float32)
		return slices.EqualFunc(a, b, sameNumbers)
	}
	return reflect.DeepEqual(original, copied)
}

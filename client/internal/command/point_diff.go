package command

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"reflect"
	"slices"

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
	id   vector.ID
	kind differenceKind
}

// tally counts differences, and keeps the first as examples.
type tally struct {
	Missing  int64    `json:"missing"`
	Changed  int64    `json:"changed"`
	Surplus  int64    `json:"surplus"`
	Examples []string `json:"examples,omitempty"`
}

func (t *tally) add(d difference, shardKey any) {
	switch d.kind {
	case missingPoint:
		t.Missing++
	case changedPoint:
		t.Changed++
	case surplusPoint:
		t.Surplus++
	}
	const mostExamples = 5
	if len(t.Examples) == mostExamples {
		return
	}
	point := "point " + d.id.String()
	if shardKey != nil {
		point += fmt.Sprintf(" of shard key %v", shardKey)
	}
	t.Examples = append(t.Examples, fmt.Sprintf("%s is %s", point, d.kind))
}

// orderedReader looks at one point of a sequence whose ids must rise. Otherwise a point would seem surplus that is not.
type orderedReader struct {
	next  func() (document, error, bool)
	point document
	has   bool
	err   error
}

func (r *orderedReader) advance() {
	before, had := r.point.ID, r.has
	r.point, r.err, r.has = r.next()
	areBothRead := had && r.has && r.err == nil
	if areBothRead && r.point.ID.Compare(before) <= 0 {
		r.err = fmt.Errorf("the server returns point %s after %s, and not in the order of the ids", r.point.ID, before)
	}
}

// diffPoints merges two sequences in the order of their ids, and reports each difference. It stops at the first error.
func diffPoints(source, destination documents, dense map[string]*qdrant.VectorParams, report func(difference) error) error {
	nextOfSource, stopSource := iter.Pull2(source)
	defer stopSource()
	nextOfDestination, stopDestination := iter.Pull2(destination)
	defer stopDestination()
	from := &orderedReader{next: nextOfSource}
	to := &orderedReader{next: nextOfDestination}
	from.advance()
	to.advance()
	for from.has || to.has {
		if from.err != nil {
			return fmt.Errorf("at the source: %w", from.err)
		}
		if to.err != nil {
			return fmt.Errorf("at the destination: %w", to.err)
		}
		found := takeLowest(from, to, dense)
		if found.kind == "" {
			continue
		}
		if err := report(found); err != nil {
			return err
		}
	}
	return nil
}

// takeLowest moves both sides behind their lowest id. The result has no kind if that point is equal.
func takeLowest(from, to *orderedReader, dense map[string]*qdrant.VectorParams) difference {
	original, copied := from.point, to.point
	order := original.ID.Compare(copied.ID)
	switch {
	case !to.has || from.has && order < 0:
		from.advance()
		return difference{original.ID, missingPoint}
	case !from.has || order > 0:
		to.advance()
		return difference{copied.ID, surplusPoint}
	}
	from.advance()
	to.advance()
	if samePoint(original, copied, dense) {
		return difference{}
	}
	return difference{original.ID, changedPoint}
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
		return slices.EqualFunc(a, b, func(x, y float32) bool { return math.Abs(float64(x-y)) <= rounding*math.Abs(float64(x)) })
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

package compare

import (
	"encoding/json"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// part is what one update can change alone: a field of the payload, or a vector.
type part struct {
	name   string
	vector bool
}

func (p part) same(a, b json.RawMessage) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	if p.vector {
		return sameVector(a, b)
	}
	return sameField(a, b)
}

// partsOf returns the value of each part in each version, which is nil in a version that lacks it.
func partsOf(versions []*clusterapi.Point) map[part][]json.RawMessage {
	parts := map[part][]json.RawMessage{}
	set := func(p part, version int, value json.RawMessage) {
		if parts[p] == nil {
			parts[p] = make([]json.RawMessage, len(versions))
		}
		parts[p][version] = value
	}
	for i, point := range versions {
		for name, value := range point.Payload {
			set(part{name: name}, i, value)
		}
		var vectors map[string]json.RawMessage
		if json.Unmarshal(point.Vector, &vectors) != nil {
			vectors = map[string]json.RawMessage{"": point.Vector}
		}
		for name, value := range vectors {
			set(part{name: name, vector: true}, i, value)
		}
	}
	return parts
}

// partStillDiffers reports whether the replicas differed in a part of a point that none of them has changed since. A replica
// that has missed an update applies the later ones, so a point that is being written can differ for good.
func partStillDiffers(was, now []*clusterapi.Point) bool {
	if len(now) != len(was) || slices.Contains(was, nil) || slices.Contains(now, nil) {
		return false
	}
	present := partsOf(now)
	for p, values := range partsOf(was) {
		differed := slices.ContainsFunc(values[1:], func(value json.RawMessage) bool { return !p.same(values[0], value) })
		if differed && slices.EqualFunc(values, present[p], p.same) {
			return true
		}
	}
	return false
}

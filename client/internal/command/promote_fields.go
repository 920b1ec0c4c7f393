package command

import (
	"fmt"
	"maps"
	"slices"
)

// fieldCounts has the number of points with each type of a payload field, by the path of the field.
type fieldCounts map[string]map[string]int

func countFields(sample []document) fieldCounts {
	counts := fieldCounts{}
	for _, one := range sample {
		counts.add("", one.Payload)
	}
	return counts
}

func (c fieldCounts) add(prefix string, object map[string]any) {
	for name, value := range object {
		path := prefix + name
		if value == nil {
			continue
		}
		if c[path] == nil {
			c[path] = map[string]int{}
		}
		c[path][jsonType(value)]++
		if inner, is := value.(map[string]any); is {
			c.add(path+".", inner)
		}
	}
}

// commonest returns the most frequent type of a field, and the number of points with it.
func (c fieldCounts) commonest(path string) (kind string, points int) {
	for _, candidate := range slices.Sorted(maps.Keys(c[path])) {
		if c[path][candidate] > points {
			kind = candidate
			points = c[path][candidate]
		}
	}
	return kind, points
}

func jsonType(value any) string {
	switch value.(type) {
	case string:
		return "text"
	case int64, float64:
		return "a number"
	case bool:
		return "a boolean"
	case []any:
		return "a list"
	}
	return "an object"
}

// compareFields names each field that most points in use have, and that is gone or has another type.
func compareFields(inUse, next []document) (notes []string) {
	if len(next) == 0 {
		return nil // the check of the count reports that
	}
	before, after := countFields(inUse), countFields(next)
	for _, path := range slices.Sorted(maps.Keys(before)) {
		was, points := before.commonest(path)
		is, _ := after.commonest(path)
		switch {
		case 2*points <= len(inUse) || is == was:
		case is == "":
			notes = append(notes, fmt.Sprintf("the payload field %s is missing in the first %d points", path, len(next)))
		default:
			notes = append(notes, fmt.Sprintf("the payload field %s is %s instead of %s", path, is, was))
		}
	}
	return notes
}

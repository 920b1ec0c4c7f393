// Package fieldsample reads a payload field in some points, and derives the filters that try the links of its index.
package fieldsample

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// pathPart is a quoted name, an index of a list, or a plain name (lib/segment/src/json_path/parse.rs).
var pathPart = regexp.MustCompile(`"[^"]*"|\[\d*\]|[^.\[]+`)

// Root returns the first name of a path, as a selector of the payload takes it.
func Root(path string) string { return pathPart.FindString(path) }

// Values returns what a payload has at a path. It enters every list on the way, so it may find more than a filter does.
// A list at the end gives its elements, and a null there gives nothing.
func Values(payload map[string]any, path string) (values []any) {
	values = []any{payload}
	for _, part := range pathPart.FindAllString(path, -1) {
		if part[0] != '[' {
			values = members(values, strings.Trim(part, `"`))
		}
	}
	return Elements(values)
}

// Elements replaces each list by its elements, as indexes and filters do.
func Elements(values []any) (elements []any) {
	for _, value := range values {
		if list, is := value.([]any); is {
			elements = append(elements, list...)
		} else {
			elements = append(elements, value)
		}
	}
	return elements
}

func members(values []any, name string) (found []any) {
	for _, value := range values {
		switch value := value.(type) {
		case []any:
			found = append(found, members(value, name)...)
		case map[string]any:
			if value[name] != nil {
				found = append(found, value[name])
			}
		}
	}
	return found
}

// Condition is one of a filter of Qdrant's REST API.
type Condition = map[string]any

// shares are those of the points at which a filter finds the fewest right hits in a graph without its links. A server scans
// smaller ones, and larger ones leave the graph connected.
var shares = []float64{0.05, 0.1, 0.2}

// Conditions returns up to three for a field with an index of a type, such as keyword. The payloads are those of random points.
// An integer index gets matches, so pass float for one that has only ranges.
func Conditions(field, indexType string, payloads []map[string]any) []Condition {
	var values []any
	for _, payload := range payloads {
		values = append(values, Values(payload, field)...)
	}
	switch indexType {
	case "float":
		return ranges(field, sortedNumbers(values), len(payloads))
	case "datetime":
		return ranges(field, slices.Sorted(slices.Values(only[string](values))), len(payloads))
	case "geo":
		return bands(field, sortedNumbers(members(values, "lat")), len(payloads))
	case "text":
		return matches(field, "text", wordsOf(only[string](values)), len(payloads))
	}
	return matches(field, "value", slices.DeleteFunc(values, func(v any) bool { return !fits(indexType, v) }), len(payloads))
}

func fits(indexType string, value any) bool {
	switch value := value.(type) {
	case string:
		return value != "" && (indexType == "keyword" || indexType == "uuid")
	case bool:
		return indexType == "bool"
	}
	_, err := strconv.ParseInt(fmt.Sprint(value), 10, 64)
	return err == nil && indexType == "integer"
}

func only[T any](values []any) (typed []T) {
	for _, value := range values {
		if one, is := value.(T); is {
			typed = append(typed, one)
		}
	}
	return typed
}

func sortedNumbers(values []any) (numbers []float64) {
	for _, value := range values {
		_, isText := value.(string)
		if number, err := strconv.ParseFloat(fmt.Sprint(value), 64); err == nil && !isText {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	return numbers
}

func wordsOf(texts []string) (words []any) {
	for _, text := range texts {
		for _, word := range slices.Compact(slices.Sorted(strings.FieldsSeq(text))) {
			words = append(words, word)
		}
	}
	return words
}

// matches takes the values whose frequencies are nearest to the shares.
func matches(field, kind string, values []any, points int) (conditions []Condition) {
	counts := map[any]int{}
	for _, value := range values {
		counts[value]++
	}
	distinct := slices.SortedFunc(maps.Keys(counts), func(a, b any) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	if len(distinct) == 0 {
		return nil
	}
	var taken []any
	for _, share := range shares {
		distance := func(value any) float64 { return math.Abs(math.Log(float64(counts[value]) / float64(points) / share)) }
		nearest := slices.MinFunc(distinct, func(a, b any) int { return cmp.Compare(distance(a), distance(b)) })
		if !slices.Contains(taken, nearest) {
			taken = append(taken, nearest)
			conditions = append(conditions, Condition{"key": field, "match": map[string]any{kind: nearest}})
		}
	}
	return conditions
}

// windows returns the bounds of each share, around the median.
func windows[T cmp.Ordered](sorted []T, points int) (bounds [][2]T) {
	if len(sorted) == 0 {
		return nil
	}
	for _, share := range shares {
		half, middle := int(share*float64(points)/2), len(sorted)/2
		bounds = append(bounds, [2]T{sorted[max(0, middle-half)], sorted[min(len(sorted)-1, middle+half)]})
	}
	return slices.Compact(bounds)
}

func ranges[T cmp.Ordered](field string, sorted []T, points int) (conditions []Condition) {
	for _, w := range windows(sorted, points) {
		conditions = append(conditions, Condition{"key": field, "range": map[string]any{"gte": w[0], "lte": w[1]}})
	}
	return conditions
}

// bands go round the earth between two latitudes.
func bands(field string, latitudes []float64, points int) (conditions []Condition) {
	for _, w := range windows(latitudes, points) {
		conditions = append(conditions, Condition{"key": field, "geo_bounding_box": map[string]any{
			"top_left": map[string]any{"lat": w[1], "lon": -180}, "bottom_right": map[string]any{"lat": w[0], "lon": 180},
		}})
	}
	return conditions
}

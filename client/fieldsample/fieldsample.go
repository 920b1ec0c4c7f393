// Package fieldsample derives the filters that try the links of a field's index from some payloads.
package fieldsample

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
)

// Condition is one of a filter of Qdrant's REST API.
type Condition = map[string]any

// shares are those of the points at which a filter finds the fewest right hits in a graph without its links. A server scans
// smaller ones, and larger ones leave the graph connected.
var shares = []float64{0.05, 0.1, 0.2}

// Conditions returns up to three for a field with an index of a type, such as keyword. The payloads are those of random points.
// An integer index gets matches, so pass float for one that has only ranges.
func Conditions(field, indexType string, payloads []map[string]any) []Condition {
	var values []any
	path := payloadpath.Parse(field)
	for _, payload := range payloads {
		values = append(values, Elements(path.Values(payload))...)
	}
	switch indexType {
	case "float":
		return ranges(field, sortedNumbers(values), len(payloads))
	case "datetime":
		return ranges(field, slices.Sorted(slices.Values(only[string](values))), len(payloads))
	case "geo":
		var latitudes []any
		for _, place := range only[map[string]any](values) {
			latitudes = append(latitudes, place["lat"])
		}
		return bands(field, sortedNumbers(latitudes), len(payloads))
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

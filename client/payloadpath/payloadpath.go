// Package payloadpath finds the values of a field in a payload, as Qdrant does (lib/segment/src/json_path).
package payloadpath

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// key is one of a path, with or without quotes.
const key = `"[^"\\]*"|[^.\[\]"\\]+`

var (
	wholePattern = regexp.MustCompile(`^(` + key + `)(\.(` + key + `)|\[\d*\])*$`)
	stepPattern  = regexp.MustCompile(key + `|\[\d*\]`)
)

// Path leads to the values of a field, such as a.b, a[0].b or a[].b. Each step is a key in quotes, an index in brackets, or
// AnyElement.
type Path []string

// AnyElement is the step to all elements of an array.
const AnyElement = "[]"

// Valid reports whether a field has the form of a path.
func Valid(field string) bool { return wholePattern.MatchString(field) }

// Parse returns the steps of a valid field.
func Parse(field string) Path {
	steps := stepPattern.FindAllString(field, -1)
	for i, step := range steps {
		if !entersArray(step) {
			steps[i] = `"` + strings.Trim(step, `"`) + `"`
		}
	}
	return steps
}

// FirstKey returns the first key of a field as it is written there.
func FirstKey(field string) string { return stepPattern.FindString(field) }

func entersArray(step string) bool { return strings.HasPrefix(step, "[") }

// Selector returns the part of the payload to ask for: the path up to its first array.
func (p Path) Selector() string {
	if i := slices.IndexFunc(p, entersArray); i >= 0 {
		p = p[:i]
	}
	return strings.Join(p, ".")
}

// NarrowSelector is Selector without the other fields of the elements. The server selects no single element of an array.
func (p Path) NarrowSelector() string {
	var selector strings.Builder
	for _, step := range p {
		if entersArray(step) {
			selector.WriteString(AnyElement)
		} else {
			selector.WriteString("." + step)
		}
	}
	return strings.TrimPrefix(selector.String(), ".")
}

// Values returns what the path leads to, without nulls.
func (p Path) Values(payload map[string]any) []any {
	return slices.DeleteFunc(p.All(payload), func(value any) bool { return value == nil })
}

// All is Values with the nulls.
func (p Path) All(payload map[string]any) []any {
	found := []any{payload}
	for _, step := range p {
		var next []any
		for _, value := range found {
			next = append(next, Children(value, step)...)
		}
		found = next
	}
	return found
}

// Children returns the values that one step leads to. A key does not enter an array.
func Children(value any, step string) []any {
	if !entersArray(step) {
		object, _ := value.(map[string]any)
		if child, found := object[strings.Trim(step, `"`)]; found {
			return []any{child}
		}
		return nil
	}
	array, _ := value.([]any)
	if step == AnyElement {
		return array
	}
	i, err := strconv.Atoi(strings.Trim(step, "[]"))
	if err != nil || i >= len(array) {
		return nil
	}
	return array[i : i+1]
}

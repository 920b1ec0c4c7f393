package expiry

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file decides by its payload whether a point belongs to a subject. A filter of the server cannot do that: it tells
// 42 from 42.0, and what it matches depends on the field's index.

var (
	decimalPattern = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?$`)
	uuidPattern    = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)
)

// form is a value without its spelling, so that equal values have the same form.
type form struct{ kind, text string }

// maxExactFloat is the number from which on a float stands for several integers.
const maxExactFloat = 1 << 53

func numberForm(number string) form {
	if !strings.ContainsAny(number, ".eE") {
		return form{"number", number}
	}
	value, _ := strconv.ParseFloat(number, 64) // it is a number of JSON, and one out of range becomes infinite
	text := strconv.FormatFloat(value, 'f', -1, 64)
	if math.Abs(value) >= maxExactFloat {
		return form{"rounded number", text}
	}
	return form{"number", text}
}

func textForm(text string) form {
	if uuidPattern.MatchString(text) {
		return form{"text", strings.ToLower(text)}
	}
	return form{"text", text}
}

// formsOf returns the form of a stored value, or those of the elements of an array.
func formsOf(value any) (forms []form) {
	switch value := value.(type) {
	case string:
		return []form{textForm(value)}
	case bool:
		return []form{textForm(strconv.FormatBool(value))}
	case json.Number:
		return []form{numberForm(value.String())}
	case []any:
		for _, element := range value {
			forms = append(forms, formsOf(element)...)
		}
	}
	return forms
}

// condition is one FIELD=VALUE.
type condition struct {
	path  payloadpath.Path
	forms []form
}

// subject has the conditions of an erasure. In rounded, they also accept the float that an integer is rounded to.
type subject struct{ exact, rounded []condition }

func newSubject(where map[string]string) (s subject) {
	for _, field := range slices.Sorted(maps.Keys(where)) {
		text := where[field]
		exact := []form{textForm(text)}
		var rounded []form
		if decimalPattern.MatchString(text) {
			exact = append(exact, numberForm(text))
			rounded = append(rounded, numberForm(text+"e0"))
		}
		s.exact = append(s.exact, condition{payloadpath.Parse(field), exact})
		s.rounded = append(s.rounded, condition{payloadpath.Parse(field), slices.Concat(exact, rounded)})
	}
	return s
}

// meets reports whether a value meets all conditions. Those that lead through one array must hold for one element.
func meets(value any, conditions []condition) bool {
	byStep := map[string][]condition{}
	for _, c := range conditions {
		if len(c.path) > 0 {
			byStep[c.path[0]] = append(byStep[c.path[0]], condition{c.path[1:], c.forms})
			continue
		}
		if !slices.ContainsFunc(formsOf(value), func(f form) bool { return slices.Contains(c.forms, f) }) {
			return false
		}
	}
	for step, rest := range byStep {
		if !slices.ContainsFunc(payloadpath.Children(value, step), func(child any) bool { return meets(child, rest) }) {
			return false
		}
	}
	return true
}

// verdict says whose a point is. A higher one overrules a lower one.
type verdict int

const (
	ofAnother verdict = iota
	// undecidable is for a float that the subject's integer rounds to, as other integers do.
	undecidable
	ofSubject
)

func (s subject) judge(payload any) verdict {
	switch {
	case meets(payload, s.exact):
		return ofSubject
	case meets(payload, s.rounded):
		return undecidable
	default:
		return ofAnother
	}
}

// matcher judges points for many subjects at once, so that a replay reads a collection only once. It is keyed by field.
type matcher map[string]*watchedField

type watchedField struct {
	path payloadpath.Path
	// subjects has each subject under the forms of its first condition.
	subjects map[form][]subject
	// seen is true once a point had the field.
	seen bool
}

func newMatcher(erasures []Erasure) matcher {
	m := matcher{}
	for _, e := range erasures {
		fields := slices.Sorted(maps.Keys(e.Where))
		for _, field := range fields {
			if m[field] == nil {
				m[field] = &watchedField{path: payloadpath.Parse(field), subjects: map[form][]subject{}}
			}
		}
		s, first := newSubject(e.Where), m[fields[0]]
		for _, f := range s.rounded[0].forms {
			first.subjects[f] = append(first.subjects[f], s)
		}
	}
	return m
}

// selectors returns the parts of the payload that judge needs.
func (m matcher) selectors() (list []string) {
	for _, field := range m {
		list = append(list, field.path.Selector())
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func (m matcher) judge(point clusterapi.Point) (verdict, error) {
	payload := map[string]any{}
	for key, encoded := range point.Payload {
		decoder := json.NewDecoder(bytes.NewReader(encoded))
		decoder.UseNumber()
		var value any
		if err := decoder.Decode(&value); err != nil {
			return ofAnother, fmt.Errorf("decoding field %s of point %s: %w", key, point.ID, err)
		}
		payload[key] = value
	}
	result := ofAnother
	for _, field := range m {
		values := field.path.All(payload)
		field.seen = field.seen || len(values) > 0
		for _, f := range formsOf(values) {
			for _, s := range field.subjects[f] {
				result = max(result, s.judge(payload))
			}
		}
	}
	return result, nil
}

// unseen returns the fields that no point has had so far, and that have no index.
func (m matcher) unseen(indexes clusterapi.Object) (fields []string) {
	for _, name := range slices.Sorted(maps.Keys(m)) {
		if !m[name].seen && indexes[name] == nil {
			fields = append(fields, name)
		}
	}
	return fields
}

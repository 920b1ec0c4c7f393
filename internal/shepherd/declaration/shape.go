package declaration

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/bounds"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// shape describes a value of a declaration, because the server answers 200 to a key that it does not know. It is data, so
// that the chart's template qdrant.declarations.check can apply the same rules. The zero value accepts everything.
type shape struct {
	Kind kind `json:"kind,omitempty"`
	// Known has the keys of a map or the types of an index, and Nested the shapes of those that have one.
	Known  []string         `json:"known,omitempty"`
	Nested map[string]shape `json:"nested,omitempty"`
	// Each is the shape of the entries of a map with any names.
	Each *shape `json:"each,omitempty"`
	// Pattern matches the whole text of a scalar, and Advice says the same in words.
	Pattern string `json:"pattern,omitempty"`
	Advice  string `json:"advice,omitempty"`
	// Most is the largest number, unless it is 0.
	Most float64 `json:"most,omitempty"`
	// Required is a key that a new collection needs. Only the chart warns of it: an existing collection has a value.
	Required string `json:"required,omitempty"`
	// valid is the compiled Pattern.
	valid *regexp.Regexp
	// setting is true if only CheckSettings looks at the value.
	setting bool
}

type kind string

const (
	kindScalar kind = "scalar"
	kindKeys   kind = "keys"
	kindNamed  kind = "named"
	// kindVectors is one vector, or several by name.
	kindVectors kind = "vectors"
	// kindIndex is a type of payload index, or a map with the type and its keys.
	kindIndex kind = "index"
	// kindQuantization is Disabled, or a map with at most one method.
	kindQuantization kind = "quantization"
)

// keys accepts a map with the leaves, which are separated by spaces, and the nested keys.
func keys(leaves string, nested map[string]shape) shape {
	known := append(strings.Fields(leaves), slices.Sorted(maps.Keys(nested))...)
	return shape{Kind: kindKeys, Known: known, Nested: nested}
}

// named accepts a map with any names.
func named(each shape) shape { return shape{Kind: kindNamed, Each: &each} }

// scalar is for the values whose refusal by the server names no key.
func scalar(pattern, advice string) shape {
	whole := "^(" + pattern + ")$"
	return shape{Kind: kindScalar, Pattern: whole, Advice: advice, valid: regexp.MustCompile(whole)}
}

// setting is a scalar whose fault leaves the declaration valid, so that its retention goes on.
func setting(pattern, advice string) shape {
	s := scalar(pattern, advice)
	s.setting = true
	return s
}

// upTo is a setting with a whole number. The chart needs its bounds as data.
func upTo(most int, s shape) shape {
	s.Most, s.Advice, s.setting = float64(most), fmt.Sprintf("%s, at most %d", s.Advice, most), true
	return s
}

// oneOf is a setting that has one of the words, which are separated by spaces.
func oneOf(words string) shape {
	return setting(strings.ReplaceAll(words, " ", "|"), "one of "+strings.ReplaceAll(words, " ", ", "))
}

func (s shape) as(k kind) shape {
	s.Kind = k
	return s
}

func (s shape) requiring(key string) shape {
	s.Required = key
	return s
}

// ChartRules returns the shapes of a collection's config and indexes as JSON, from which the chart takes its warnings.
func ChartRules() ([]byte, error) {
	text, err := json.Marshal(map[string]shape{"config": configKeys, "indexes": named(indexKeys)})
	return append(text, '\n'), err
}

// CheckSettings returns an error if the config has a value that the server refuses or cannot apply, or several methods of
// quantization.
func (c Collection) CheckSettings() error {
	if err := (checker{settings: true}).check(configKeys, "config", map[string]any(c.Config)); err != nil {
		return err
	}
	text, _ := json.Marshal(c.Config) // it was JSON before
	if err := bounds.CheckJSON(text); err != nil {
		return fmt.Errorf("config.%w", err)
	}
	return nil
}

// checker returns the first fault of a value, in the order of the keys.
type checker struct{ settings bool }

func (c checker) check(s shape, path string, value any) error {
	switch s.Kind {
	case kindScalar:
		return c.checkScalar(s, path, value)
	case kindKeys, kindNamed:
		return c.checkMembers(s, path, value)
	case kindVectors:
		if collectionconfig.DeclaresUnnamed(value) {
			return c.check(*s.Each, path, value)
		}
		return c.checkMembers(s, path, value)
	case kindIndex:
		params := collectionconfig.Index(value)
		ofType, known := s.Nested[fmt.Sprint(params["type"])]
		if !known {
			return fmt.Errorf("%s: has no known type; use one of %s", path, strings.Join(s.Known, ", "))
		}
		return c.check(ofType, path, params)
	case kindQuantization:
		return c.checkQuantization(s, path, value)
	}
	return nil
}

func (c checker) checkScalar(s shape, path string, value any) error {
	if s.setting && !c.settings {
		return nil
	}
	number, _ := strconv.ParseFloat(fmt.Sprint(value), 64)
	if !s.valid.MatchString(fmt.Sprint(value)) || s.Most > 0 && number > s.Most {
		return fmt.Errorf("%s: is %v; set %s", path, value, s.Advice)
	}
	return nil
}

func (c checker) checkQuantization(s shape, path string, value any) error {
	if value == collectionconfig.QuantizationOff {
		return nil
	}
	methods, isMap := value.(map[string]any)
	if !isMap {
		return fmt.Errorf("%s: is %v; set a map, or Disabled", path, value)
	}
	if c.settings && len(methods) > 1 {
		names := strings.Join(slices.Sorted(maps.Keys(methods)), " and ")
		return fmt.Errorf("%s: the server uses only one method, and there are %s; set all but one to null", path, names)
	}
	return c.checkMembers(s, path, value)
}

func (c checker) checkMembers(s shape, path string, value any) error {
	object, isMap := value.(map[string]any)
	if !isMap {
		return fmt.Errorf("%s: is %v; set a map", path, value)
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		member := s.Nested[key]
		if s.Each != nil {
			member = *s.Each
		} else if !slices.Contains(s.Known, key) {
			return fmt.Errorf("%s.%s: is no known key; use one of %s", path, key, strings.Join(s.Known, ", "))
		}
		if err := c.check(member, path+"."+key, object[key]); err != nil {
			return err
		}
	}
	return nil
}

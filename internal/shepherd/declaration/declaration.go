// Package declaration reads the collections, aliases, tokens and objectives of a values file.
package declaration

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// File has the declarations by name.
type File struct {
	Collections Section[Collection]
	Aliases     Section[Alias]
	Tokens      Section[Token]
	Objectives  Section[Objectives]
}

// Section keeps wrong declarations apart, so that they hold up no other.
type Section[T any] struct {
	Valid   map[string]T
	Invalid map[string]error
	// written has all declarations as the file has them, without nulls.
	written map[string]any
}

// Names returns the names of the valid declarations, sorted.
func (s Section[T]) Names() []string { return slices.Sorted(maps.Keys(s.Valid)) }

// Has reports whether a name is declared, even wrongly.
func (s Section[T]) Has(name string) bool {
	_, valid := s.Valid[name]
	return valid || s.Invalid[name] != nil
}

// Empty reports whether nothing is declared.
func (s Section[T]) Empty() bool { return len(s.Valid)+len(s.Invalid) == 0 }

// Errors returns what is wrong, sorted by name.
func (s Section[T]) Errors() (list []error) {
	for _, name := range slices.Sorted(maps.Keys(s.Invalid)) {
		list = append(list, s.Invalid[name])
	}
	return list
}

// Collection declares a collection.
type Collection struct {
	// Config is the body of Qdrant's request to create it.
	Config clusterapi.Object `json:"config"`
	// Indexes has a type or the parameters of each payload index, by field.
	Indexes      clusterapi.Object `json:"indexes"`
	AllowRebuild bool              `json:"allowRebuild"`
	Retention    *Retention        `json:"retention"`
}

// Alias declares an alias. A movable one is created, and then left to others.
type Alias struct {
	Collection string `json:"collection"`
	Movable    bool   `json:"movable"`
	// Retention applies to the collection that the alias points to at the time of a run.
	Retention *Retention `json:"retention"`
}

// Token declares the access of one application.
type Token struct {
	// Collections has one of Rights for each collection or alias.
	Collections map[string]string `json:"collections"`
	Lifetime    string            `json:"lifetime"`
	Revision    int               `json:"revision"`
	Namespace   string            `json:"namespace"`
}

// Rights are the words for access to a collection, the least first.
var Rights = []string{"read", "write", "manage"}

// minLifetime leaves the kubelet time to update a mounted token between its renewal and its expiry.
const minLifetime = 10 * time.Minute

// Life returns the lifetime of the token; 0 if it never expires.
func (t Token) Life() (time.Duration, error) {
	if t.Lifetime == "never" {
		return 0, nil
	}
	life, err := model.ParseDuration(cmp.Or(t.Lifetime, "30d"))
	if err != nil || time.Duration(life) < minLifetime {
		return 0, fmt.Errorf("lifetime: is %q; set never, or a duration of at least 10m", t.Lifetime)
	}
	return time.Duration(life), nil
}

// Parse reads YAML or JSON. It ignores the chart's other values.
func Parse(text []byte) (File, error) {
	var values struct {
		Collections, Aliases clusterapi.Object
		Auth                 struct{ Tokens clusterapi.Object }
		SLO                  struct{ Collections clusterapi.Object }
	}
	text, err := toJSON(text)
	if err != nil {
		return File{}, err
	}
	if json.Unmarshal(text, &values) != nil {
		return File{}, errors.New("collections, aliases, auth.tokens and slo.collections must each be a map by name")
	}
	return File{
		Collections: section[Collection]("collections", values.Collections, collectionKeys),
		Aliases:     section[Alias]("aliases", values.Aliases, keys("collection movable", map[string]shape{"retention": retentionKeys})),
		Tokens:      section[Token]("auth.tokens", values.Auth.Tokens, keys("collections lifetime revision namespace", nil)),
		Objectives:  section[Objectives]("slo.collections", values.SLO.Collections, keys("availability latency recall ef vector filter", nil)),
	}, nil
}

func section[T interface{ validate(name string) error }](path string, entries map[string]any, form shape) Section[T] {
	s := Section[T]{Valid: map[string]T{}, Invalid: map[string]error{}, written: entries}
	dropNulls(entries)
	for name, entry := range entries {
		var one T
		text, _ := json.Marshal(entry) // it was JSON before
		if err := (checker{}).check(form, path+"."+name, entry); err != nil {
			s.Invalid[name] = err
		} else if err := json.Unmarshal(text, &one); err != nil {
			s.Invalid[name] = fmt.Errorf("%s.%s: %w", path, name, explain(err))
		} else if err := one.validate(name); err != nil {
			s.Invalid[name] = fmt.Errorf("%s.%s: %w", path, name, err)
		} else {
			s.Valid[name] = one
		}
	}
	return s
}

// explain replaces the terms of Go in an error of the decoder.
func explain(err error) error {
	if wrong, is := errors.AsType[*json.UnmarshalTypeError](err); is {
		return fmt.Errorf("%s: is a %s; set a %s", wrong.Field, wrong.Value, wrong.Type.Kind())
	}
	return fmt.Errorf("retention.keep: %w; set a duration such as 90d", err) // the only field with a parser
}

// dropNulls removes the keys that are null, which means "not set" in values.
func dropNulls(object map[string]any) {
	for key, value := range object {
		switch value := value.(type) {
		case nil:
			delete(object, key)
		case map[string]any:
			dropNulls(value)
		}
	}
}

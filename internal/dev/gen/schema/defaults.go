package schema

import (
	"fmt"
	"slices"
	"strings"
)

// fallback is a key as the template qdrant.values.fill reads it.
type fallback struct {
	Keys     map[string]fallback `json:"keys,omitempty"`
	Default  any                 `json:"default,omitempty"`
	Nullable bool                `json:"nullable,omitempty"`
	// Entries is true for a map from which a null removes an entry.
	Entries      bool `json:"entries,omitempty"`
	EmptyIsUnset bool `json:"emptyIsUnset,omitempty"`
}

func fallbacks(keys []*Key) map[string]fallback {
	all := map[string]fallback{}
	for _, k := range keys {
		name := k.Path[strings.LastIndex(k.Path, ".")+1:]
		if k.Closed {
			all[name] = fallback{Keys: fallbacks(k.children)}
		} else {
			all[name] = fallback{
				Default:      k.Default,
				Nullable:     k.Default != nil && slices.Contains(k.JSONTypes, "null"),
				Entries:      slices.Contains([]string{"labels", "annotations", "strings"}, k.Type),
				EmptyIsUnset: k.emptyIsUnset,
			}
		}
	}
	return all
}

// Defaults returns the defaults for the templates, which cannot read values.yaml. Each top-level key has a line.
func (v *Values) Defaults() ([]byte, error) {
	all := fallbacks(v.keys)
	var lines []string
	for _, k := range v.keys {
		text, err := encode(all[k.Path])
		if err != nil {
			return nil, fmt.Errorf("encoding the default of %s: %w", k.Path, err)
		}
		lines = append(lines, fmt.Sprintf("%q: %s", k.Path, text))
	}
	return []byte("{\n" + strings.Join(lines, ",\n") + "\n}\n"), nil
}

package preflight

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

// Values are values of the chart, as Helm reads them from files.
type Values map[string]any

// ReadValues merges files in their order.
func ReadValues(files ...string) (Values, error) {
	merged := Values{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("reading values: %w", err)
		}
		var values Values
		if err := yaml.Unmarshal(text, &values); err != nil {
			return nil, fmt.Errorf("reading the values in %s: %w", file, err)
		}
		merged = helmvalues.Merge(merged, values)
	}
	return merged, nil
}

// IgnoredParts names what ReadValues drops from the files, as Helm does.
func IgnoredParts(files ...string) (warnings []string) {
	for _, file := range files {
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() { // a pipe cannot be read twice
			continue
		}
		text, _ := os.ReadFile(file) // ReadValues reports the error
		for _, part := range helmvalues.Ignored(text) {
			warnings = append(warnings, file+": "+part)
		}
	}
	return warnings
}

func nested(path string, value any) map[string]any {
	key, rest, more := strings.Cut(path, ".")
	if more {
		value = nested(rest, value)
	}
	return map[string]any{key: value}
}

// Leaves returns each value that is no map as JSON, by its path.
func (v Values) Leaves() map[string]string {
	leaves := map[string]string{}
	for key, value := range v {
		section, isMap := value.(map[string]any)
		if !isMap {
			text, _ := json.Marshal(value) // It was read from YAML, or is a literal of this package.
			leaves[key] = string(text)
		}
		for path, text := range Values(section).Leaves() {
			leaves[key+"."+path] = text
		}
	}
	return leaves
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// withoutNulls returns a copy without the keys that are null, which mean that a value is not set.
func withoutNulls(values map[string]any) map[string]any {
	kept := map[string]any{}
	for key, value := range values {
		if section, isMap := value.(map[string]any); isMap {
			value = withoutNulls(section)
		}
		if value != nil {
			kept[key] = value
		}
	}
	return kept
}

// withoutEmptyTexts returns a copy without each "" that has a default, which the chart takes for it.
func withoutEmptyTexts(values, defaults map[string]any) map[string]any {
	kept := maps.Clone(values)
	for key, fallback := range defaults {
		section, isMap := values[key].(map[string]any)
		below, _ := fallback.(map[string]any)
		if isMap {
			kept[key] = withoutEmptyTexts(section, below)
		}
		if values[key] == "" {
			delete(kept, key)
		}
	}
	return kept
}

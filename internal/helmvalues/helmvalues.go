// Package helmvalues treats values as Helm does, without importing Helm.
package helmvalues

import (
	"bytes"
	"fmt"
	"maps"

	"go.yaml.in/yaml/v3"
)

// Merge merges as Helm merges files: maps key by key, and anything else as a whole, also null. It changes neither argument.
func Merge(base, over map[string]any) map[string]any {
	merged := map[string]any{}
	maps.Copy(merged, base)
	for key, value := range over {
		below, belowIsMap := merged[key].(map[string]any)
		above, aboveIsMap := value.(map[string]any)
		if belowIsMap && aboveIsMap {
			value = Merge(below, above)
		}
		merged[key] = value
	}
	return merged
}

// Ignored names the parts of a values file that Helm 3 drops in silence. Errors of syntax are left to the reader.
func Ignored(text []byte) (parts []string) {
	documents := yaml.NewDecoder(bytes.NewReader(text))
	for first := true; ; first = false {
		var document yaml.Node
		if documents.Decode(&document) != nil {
			return parts
		}
		content := document.Content[0]
		if first {
			parts = repeatedKeys(content, "")
		} else if content.Tag != "!!null" {
			parts = append(parts, fmt.Sprintf("line %d begins another document, which is ignored; merge it into the first", content.Line))
		}
	}
}

func repeatedKeys(node *yaml.Node, path string) (found []string) {
	if node.Kind != yaml.MappingNode {
		for _, item := range node.Content {
			found = append(found, repeatedKeys(item, path)...)
		}
		return found
	}
	lines := map[string]int{}
	for i := 0; i < len(node.Content); i += 2 {
		key := node.Content[i]
		if earlier, seen := lines[key.Value]; seen && key.Tag != "!!merge" {
			found = append(found, fmt.Sprintf("%s is in lines %d and %d, and the first is ignored; merge them", path+key.Value, earlier, key.Line))
		}
		lines[key.Value] = key.Line
		found = append(found, repeatedKeys(node.Content[i+1], path+key.Value+".")...)
	}
	return found
}

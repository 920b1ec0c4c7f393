package declaration

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	syntax "go.yaml.in/yaml/v3"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

// This file reads values files as Helm does.

// Merge lays a values file over the result of an earlier Merge, or over nil, and returns JSON for Parse. As with Helm's
// -f, maps are merged, and every other value replaces the earlier one, also null.
func Merge(merged, text []byte) ([]byte, error) {
	values := map[string]any{}
	for _, layer := range [][]byte{merged, text} {
		asJSON, err := toJSON(layer)
		if err != nil {
			return nil, err
		}
		var over clusterapi.Object
		if json.Unmarshal(asJSON, &over) != nil {
			return nil, errors.New("it is no map of values")
		}
		values = helmvalues.Merge(values, over)
	}
	return json.Marshal(values)
}

// secondDocument matches content on both sides of a separator. The parser would ignore the second part.
var secondDocument = regexp.MustCompile(`(?ms)^[\w{"].*^---.*^[\w{"]`)

func toJSON(text []byte) ([]byte, error) {
	if secondDocument.Match(text) {
		return nil, errors.New("it has several YAML documents; merge them into one")
	}
	asJSON, err := yaml.YAMLToJSON(text)
	if err != nil {
		return nil, err
	}
	if json.Valid(text) {
		return asJSON, nil // all its keys are quoted
	}
	var document syntax.Node
	if err := syntax.Unmarshal(text, &document); err != nil {
		return nil, err
	}
	return asJSON, checkNames(&document, "")
}

var (
	aboveDeclarations = regexp.MustCompile(`^(\.auth|\.slo)?$`)
	inDeclarations    = regexp.MustCompile(`^\.(collections|aliases|auth\.tokens|slo\.collections)($|\.)`)
)

// checkNames refuses a key in the declarations that YAML turns into another text, as it does with no and 007. Taking it as
// it is written would give the same file another meaning here than in the chart.
func checkNames(node *syntax.Node, path string) error {
	if !aboveDeclarations.MatchString(path) && !inDeclarations.MatchString(path) {
		return nil
	}
	if node.Kind == syntax.MappingNode {
		return checkEntries(node, path)
	}
	if node.Kind == syntax.AliasNode {
		return checkNames(node.Alias, path)
	}
	for _, child := range node.Content {
		if err := checkNames(child, path); err != nil {
			return err
		}
	}
	return nil
}

func checkEntries(mapping *syntax.Node, path string) error {
	seen := map[string]bool{}
	for i := 0; i < len(mapping.Content); i += 2 {
		key, value := mapping.Content[i], mapping.Content[i+1]
		if key.Kind == syntax.AliasNode {
			key = key.Alias
		}
		below := path + "." + key.Value
		if key.Tag == "!!merge" {
			below = path
		}
		declares := aboveDeclarations.MatchString(below) || inDeclarations.MatchString(below)
		if declares && seen[key.Value] && key.Tag != "!!merge" {
			return fmt.Errorf("line %d: %s is there twice, and YAML drops the first; merge them", key.Line, below[1:])
		}
		seen[key.Value] = true
		if read := readName(key); read != key.Value && inDeclarations.MatchString(path) {
			return fmt.Errorf("line %d: %s: YAML reads this name as %s; write %q", key.Line, below[1:], read, key.Value)
		}
		if err := checkNames(value, below); err != nil {
			return err
		}
	}
	return nil
}

// readName returns what Helm's parser makes of a key.
func readName(key *syntax.Node) string {
	quotedOrTagged := key.Style != 0
	var entry map[string]int
	if quotedOrTagged || yaml.Unmarshal([]byte(key.Value+": 0"), &entry) != nil {
		return key.Value
	}
	for name := range entry {
		return name
	}
	return key.Value
}

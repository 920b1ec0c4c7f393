package schema

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// ParseChart parses the values of a chart. Its schema also accepts the keys in files/official-values.yaml. The templates
// refuse them, because a schema has no message that could name the key of this chart.
func ParseChart(directory string) (*Values, error) {
	path := filepath.Join(directory, "values.yaml")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading chart values: %w", err)
	}
	values, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("reading %s:\n%w", path, err)
	}
	table, err := os.ReadFile(filepath.Join(directory, "files", "official-values.yaml"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var remedies map[string]string
	if err := yaml.UnmarshalStrict(table, &remedies); err != nil {
		return nil, fmt.Errorf("reading the values of the official chart: %w", err)
	}
	values.official = slices.Sorted(maps.Keys(remedies))
	return values, nil
}

var officialKey = &node{Description: "A value of the official chart. The chart refuses it, and names its own.", Deprecated: true}

func (n *node) acceptOfficial(path string) error {
	name, rest, deeper := strings.Cut(path, ".")
	own := n.Properties[name]
	switch {
	case n.Properties == nil || deeper && own == nil:
		return errors.New("this chart has no such section")
	case deeper:
		return own.acceptOfficial(rest)
	case own != nil && own != officialKey:
		return errors.New("this chart has the same key")
	}
	n.Properties[name] = officialKey
	return nil
}

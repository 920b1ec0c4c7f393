// Package profiles merges values files into one, as Helm does, and keeps their comments.
package profiles

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Merge returns one file in which later profiles win. The comment of a value goes with it. Of the header of each profile, which
// is the comment in its first lines, only the list of requirements is kept, after the given header.
func Merge(header string, profiles ...[]byte) ([]byte, error) {
	out := bytes.NewBufferString(header)
	merged := &yaml.Node{Kind: yaml.MappingNode}
	for _, profile := range profiles {
		requirements, body := splitHeader(string(profile))
		out.WriteString(requirements)
		var document yaml.Node
		if err := yaml.Unmarshal([]byte(body), &document); err != nil {
			return nil, fmt.Errorf("reading a profile: %w", err)
		}
		if len(document.Content) != 1 || document.Content[0].Kind != yaml.MappingNode {
			return nil, errors.New("reading a profile: it is no map of values")
		}
		overlay(merged, document.Content[0])
	}
	for section := range slices.Chunk(merged.Content, 2) {
		out.WriteString("\n")
		encoder := yaml.NewEncoder(out)
		encoder.SetIndent(2)
		if err := errors.Join(encoder.Encode(&yaml.Node{Kind: yaml.MappingNode, Content: section}), encoder.Close()); err != nil {
			return nil, fmt.Errorf("writing %s: %w", section[0].Value, err)
		}
	}
	return out.Bytes(), nil
}

var (
	header      = regexp.MustCompile(`^(#.*\n)*`)
	requirement = regexp.MustCompile(`(?m)^# - .*\n`)
)

func splitHeader(profile string) (requirements, body string) {
	comment := header.FindString(profile)
	return strings.Join(requirement.FindAllString(comment, -1), ""), profile[len(comment):]
}

// overlay changes a map. Its content has keys and values in turn.
func overlay(base, over *yaml.Node) {
	for entry := range slices.Chunk(over.Content, 2) {
		key, value := entry[0], entry[1]
		i := indexOf(base, key.Value)
		switch {
		case i < 0:
			base.Content = append(base.Content, key, value)
		case value.Tag == "!!null": // as with Helm, the chart's default applies again
			base.Content = slices.Delete(base.Content, i, i+2)
		case value.Kind == yaml.MappingNode && base.Content[i+1].Kind == yaml.MappingNode:
			base.Content[i].HeadComment = strings.TrimSpace(base.Content[i].HeadComment + "\n" + key.HeadComment)
			overlay(base.Content[i+1], value)
		default:
			base.Content[i], base.Content[i+1] = key, value
		}
	}
}

func indexOf(mapping *yaml.Node, key string) int {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}

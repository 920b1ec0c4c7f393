package schema

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// node is the part of JSON Schema draft-07 that values need. A union is one node with several types: each keyword
// applies only to values of its own type, so anyOf, whose error messages hide the key, is not needed.
type node struct {
	Schema               string           `json:"$schema,omitempty"`
	Description          string           `json:"description,omitempty"`
	Type                 types            `json:"type,omitempty"`
	Enum                 []any            `json:"enum,omitempty"`
	Pattern              string           `json:"pattern,omitempty"`
	Minimum              json.Number      `json:"minimum,omitempty"`
	Maximum              json.Number      `json:"maximum,omitempty"`
	MaxLength            int              `json:"maxLength,omitempty"`
	Items                *node            `json:"items,omitempty"`
	AdditionalProperties any              `json:"additionalProperties,omitempty"` // false or *node
	PatternProperties    map[string]*node `json:"patternProperties,omitempty"`
	Required             []string         `json:"required,omitempty"`
	Properties           map[string]*node `json:"properties,omitempty"`
	AllOf                []*node          `json:"allOf,omitempty"`
	Default              json.RawMessage  `json:"default,omitempty"`
	Deprecated           bool             `json:"deprecated,omitempty"` // draft-07 ignores it; editors and our documents' tests do not
}

// types is encoded as a string if it has one element.
type types []string

// MarshalJSON implements json.Marshaler.
func (t types) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return json.Marshal(t[0])
	}
	return json.Marshal([]string(t))
}

const (
	// As k8s.io/apimachinery/pkg/api/resource parses them, without a sign: no value is negative.
	quantityPattern = `^([0-9]+(\.[0-9]*)?|\.[0-9]+)` + quantitySuffix + `?$`
	sizePattern     = `^(0*[1-9][0-9]*(\.[0-9]*)?|0*\.0*[1-9][0-9]*)` + quantitySuffix + `?$`
	// An API server calculates for hours on an exponent of six digits.
	quantitySuffix = `(Ki|Mi|Gi|Ti|Pi|Ei|n|u|m|k|M|G|T|P|E|[eE][+-]?[0-9]{1,2})`
	// One unit, which Go and Prometheus know too, except that Go has no days: qdrant.seconds in the chart converts all.
	// Five digits of days are the longest time that Go can hold.
	durationPattern = `^[1-9][0-9]{0,4}(s|m|h|d)$`
	percentPattern  = `^[0-9]+%$`

	// As k8s.io/apimachinery/pkg/util/validation checks them, without the lengths.
	subdomain     = `[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*`
	qualifiedPart = `[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?`

	namePattern          = `^` + subdomain + `$`
	hostnamePattern      = `^(\*\.)?` + subdomain + `$`
	entryPattern         = `^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$`
	qualifiedNamePattern = `^(` + subdomain + `/)?` + qualifiedPart + `$`
	labelValuePattern    = `^(` + qualifiedPart + `)?$`
	// What a container can request. Everything but Kubernetes' own resources has a domain.
	resourcePattern = `^(cpu|memory|ephemeral-storage|hugepages-[1-9][0-9]{0,3}[KMG]i|` + subdomain + `/` + qualifiedPart + `)$`

	maxNameLength = 253
	// The name of an extended resource must also be valid in a quota (IsExtendedResourceName in Kubernetes).
	maxResourcePrefix = maxNameLength - len("requests.")
	maxInt32          = "2147483647"
)

// schedulePattern has no ranges, because no pattern can tell whether one ends before it begins.
var schedulePattern = func() string {
	var fields []string
	for _, number := range []string{`[1-5]?[0-9]`, `1?[0-9]|2[0-3]`, `[1-9]|[12][0-9]|3[01]`, `[1-9]|1[0-2]`, `[0-6]`} {
		fields = append(fields, fmt.Sprintf(`(\*|\*/[1-9][0-9]?|(%s)(,(%[1]s))*)`, number))
	}
	return "^" + strings.Join(fields, " ") + "$"
}()

// cidrPattern matches a network of either IP family, such as 10.0.0.0/8 and 2001:db8::/32.
var cidrPattern = func() string {
	const (
		byte8 = `(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])`
		group = `[0-9a-fA-F]{1,4}`
	)
	ipv4 := byte8 + `(\.` + byte8 + `){3}/(3[0-2]|[12]?[0-9])`
	// Eight groups, or fewer with one :: in their place.
	addresses := []string{`(` + group + `:){7}` + group, `(` + group + `:){1,7}:`, `:(:` + group + `){1,7}`, `::`}
	for before := 1; before <= 6; before++ {
		addresses = append(addresses, fmt.Sprintf(`(%s:){%d}(:%s){1,%d}`, group, before, group, 7-before))
	}
	return `^(` + ipv4 + `|(` + strings.Join(addresses, "|") + `)/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$`
}()

// namedType returns a new schema for one word of the type language.
func namedType(name string) (*node, error) {
	if elem, ok := strings.CutPrefix(name, "[]"); ok {
		items, err := namedType(elem)
		return &node{Type: types{"array"}, Items: items}, err
	}
	if elem, ok := strings.CutPrefix(name, "map[string]"); ok {
		values, err := namedType(elem)
		return &node{Type: types{"object"}, AdditionalProperties: values}, err
	}
	text := func(pattern string) *node { return &node{Type: types{"string"}, Pattern: pattern} }
	bounded := func(pattern string) *node {
		return &node{Type: types{"string"}, Pattern: pattern, MaxLength: maxNameLength}
	}
	// Not by propertyNames, whose violations Helm reports at a wrong place.
	named := func(names string, maxPrefix int, values *node) *node {
		// One pattern cannot check both the form and the length of the prefix.
		length := &node{PatternProperties: map[string]*node{fmt.Sprintf(`^[^/]{0,%d}(/|$)`, maxPrefix): {}}, AdditionalProperties: false}
		return &node{Type: types{"object"}, PatternProperties: map[string]*node{names: values}, AdditionalProperties: false, AllOf: []*node{length}}
	}
	switch name {
	case "string", "number", "boolean", "null", "object":
		return &node{Type: types{name}}, nil
	case "integer":
		return &node{Type: types{"integer"}, Maximum: maxInt32}, nil
	case "int64":
		return &node{Type: types{"integer"}}, nil
	case "quantity":
		return &node{Type: types{"string", "number"}, Pattern: quantityPattern, Minimum: "0"}, nil
	case "size":
		return &node{Type: types{"string", "number"}, Pattern: sizePattern, Minimum: "1"}, nil
	case "amounts":
		amount := &node{Type: types{"string", "number", "null"}, Pattern: quantityPattern, Minimum: "0"}
		return named(resourcePattern, maxResourcePrefix, amount), nil
	case "autoAmounts":
		amount := &node{Type: types{"string", "number", "null"}, Pattern: "^auto$|" + quantityPattern, Minimum: "0"}
		return named(resourcePattern, maxResourcePrefix, amount), nil
	case "quantization":
		return &node{Type: types{"object"}, AllOf: []*node{quantization()}}, nil
	case "collections", "aliases", "tokens", "objectives", "strings":
		return declarations()[name], nil
	case "serverConfig":
		return &node{Type: types{"object"}, AllOf: []*node{serverConfig()}}, nil
	case "duration":
		return text(durationPattern), nil
	case "anyDuration":
		return text(`^(0|([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d|w|y))+)$`), nil
	case "port":
		return &node{Type: types{"integer"}, Minimum: "1", Maximum: "65535"}, nil
	case "intOrPercent":
		return &node{Type: types{"integer", "string"}, Pattern: percentPattern, Minimum: "0", Maximum: maxInt32}, nil
	case "name":
		return bounded(namePattern), nil
	case "nameOrEmpty":
		return bounded(`^(` + subdomain + `)?$`), nil
	case "hostname":
		return bounded(hostnamePattern), nil
	case "entry":
		return bounded(entryPattern), nil
	case "qualifiedName":
		return bounded(qualifiedNamePattern), nil
	case "schedule":
		return text(schedulePattern), nil
	case "cidr":
		return text(cidrPattern), nil
	case "labels":
		return named(qualifiedNamePattern, maxNameLength, &node{Type: types{"string", "null"}, Pattern: labelValuePattern}), nil
	case "annotations":
		// Unlike labels, they can have capitals in the prefix.
		return named(`^(`+strings.ReplaceAll(subdomain, "a-z", "A-Za-z")+`/)?`+qualifiedPart+`$`, maxNameLength, &node{Type: types{"string", "null"}}), nil
	}
	return nil, fmt.Errorf("@type: unknown type %q", name)
}

// typeSchema returns the schema of a union such as "quantity|null".
func typeSchema(union string) (*node, error) {
	sum := &node{}
	for name := range strings.SplitSeq(union, "|") {
		branch, err := namedType(strings.TrimSpace(name))
		if err != nil {
			return nil, err
		}
		if err := sum.union(branch); err != nil {
			return nil, fmt.Errorf("@type: %q: %w", union, err)
		}
	}
	return sum, nil
}

// union adds a branch. Two branches must not accept the same type, because the keywords of both would apply to its
// values. Lists are an exception: their element types are combined.
func (n *node) union(branch *node) error {
	if n.Items != nil && branch.Items != nil {
		return n.Items.union(branch.Items)
	}
	for _, t := range branch.Type {
		if slices.ContainsFunc(n.Type, func(have string) bool { return overlap(have, t) }) {
			return fmt.Errorf("two branches accept the JSON type %s", t)
		}
	}
	n.Type = append(n.Type, branch.Type...)
	if branch.Pattern != "" {
		n.Pattern = branch.Pattern
	}
	if branch.Minimum != "" {
		n.Minimum = branch.Minimum
	}
	if branch.Maximum != "" {
		n.Maximum = branch.Maximum
	}
	if branch.MaxLength != 0 {
		n.MaxLength = branch.MaxLength
	}
	if branch.Items != nil {
		n.Items = branch.Items
	}
	if branch.AdditionalProperties != nil {
		n.AdditionalProperties, n.PatternProperties = branch.AdditionalProperties, branch.PatternProperties
	}
	n.AllOf = append(n.AllOf, branch.AllOf...)
	return nil
}

func overlap(a, b string) bool {
	numeric := func(t string) bool { return t == "integer" || t == "number" }
	return a == b || numeric(a) && numeric(b)
}

// branch returns the schema for values of the given types: n itself or the schema of its elements.
func (n *node) branch(jsonTypes ...string) *node {
	for _, t := range jsonTypes {
		if slices.Contains(n.Type, t) {
			return n
		}
	}
	if n.Items != nil {
		return n.Items.branch(jsonTypes...)
	}
	if values, ok := n.AdditionalProperties.(*node); ok {
		return values.branch(jsonTypes...)
	}
	return nil
}

// acceptEmpty lets a schema of text accept "", and reports whether it did not before.
func (n *node) acceptEmpty() (changed bool) {
	if !slices.Contains(n.Type, "string") {
		return false
	}
	if n.Enum != nil && !slices.Contains(n.Enum, "") {
		n.Enum = append(n.Enum, "")
		changed = true
	}
	if matches, err := regexp.MatchString(n.Pattern, ""); err == nil && !matches {
		n.Pattern += "|^$"
		changed = true
	}
	return changed
}

// closed returns the schema of an object that has the given keys and no others.
func closed(keys []*Key) *node {
	n := &node{Type: types{"object"}, AdditionalProperties: false, Properties: map[string]*node{}}
	for _, k := range keys {
		name := k.Path[strings.LastIndex(k.Path, ".")+1:]
		n.Properties[name] = k.schema
		for _, former := range k.Former {
			if !strings.Contains(former, ".") {
				n.Properties[former] = deprecated(former)
			}
		}
		// The templates fill in other keys that are missing.
		if k.notes.text["required"] != "" {
			n.Required = append(n.Required, name)
		}
	}
	slices.Sort(n.Required)
	return n
}

// Schema returns the JSON Schema, its properties in alphabetical order.
func (v *Values) Schema() ([]byte, error) {
	root := closed(v.keys)
	for _, path := range v.official {
		if err := root.acceptOfficial(path); err != nil {
			return nil, fmt.Errorf("accepting the official chart's %s: %w", path, err)
		}
	}
	root.Schema = "http://json-schema.org/draft-07/schema#"
	text, err := encode(root)
	if err != nil {
		return nil, fmt.Errorf("encoding the schema: %w", err)
	}
	var out bytes.Buffer
	if err := json.Indent(&out, text, "", "  "); err != nil {
		return nil, fmt.Errorf("indenting the schema: %w", err)
	}
	out.WriteByte('\n')
	return out.Bytes(), nil
}

// encode encodes JSON for people, without escaping < and &.
func encode(v any) ([]byte, error) {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(out.Bytes()), err
}

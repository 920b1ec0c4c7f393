// Package schema generates the JSON Schema and the reference table of a Helm chart from the comments of its
// values.yaml, so that the file, Helm's validation and the README always agree.
//
// Every key has a comment block directly above it, at its own indentation:
//
//	# -- A sentence that says what the key does.
//	# Any further prose.
//	# @type: integer|null
//	# @min: 1
//	replicationFactor: null
//
// The "# -- " line is required. Annotations are optional, one per line, and come last:
//
//	@type:    what is accepted, a union separated by "|". Without it the type is that of the default.
//	@default: what the table shows in place of the literal default.
//	@enum:    the strings accepted, separated by commas; "" is the empty string.
//	@pattern: a regular expression for strings.
//	@min:     the least number.
//	@max:     the largest number.
//	@former:  only for a closed object: keys that it had in earlier versions, separated by commas. The schema accepts
//	          them, and the chart maps them. /NAME is a key at the top level.
//	@required: why null is refused. Otherwise the chart takes the default for it.
//
// Types are string, integer (32 bits), int64, number, boolean, null and object (any keys); []T is a list of T, and
// map[string]T a map whose values are T. The elements of []T|[]U may be mixed. Types with the rules of Kubernetes are
//
//	quantity, size:       an amount such as 500m or 10Gi; a size is not 0.
//	amounts:              requests or limits of a container: quantities, or null, by resource.
//	autoAmounts:          amounts, which can also be "auto".
//	port, intOrPercent:   as in a Service and in a PodDisruptionBudget.
//	name:                 the name of an object.
//	nameOrEmpty:          a name, or "".
//	hostname:             a DNS name, which can begin with "*.".
//	entry:                a key in a Secret or ConfigMap.
//	qualifiedName:        the key of a label, and names of that form.
//	labels, annotations:  a map of them. A null removes an entry.
//	strings:              a map of any strings, likewise.
//	cidr:                 a network, such as 10.0.0.0/8.
//	schedule:             the schedule of a CronJob, with numbers, lists and */N.
//
// quantization and serverConfig are objects in Qdrant's configuration syntax. collections, aliases and tokens are the
// declarations of these names.
//
// A duration is a whole number of one unit: 30s, 5m, 24h, 90d. An anyDuration can also be 1m30s, 500ms or 0.
//
// An annotation about strings or numbers holds for that branch of a union, or else for the elements of its list or map.
// Where null is in the union, it stays allowed.
//
// A map that isn't empty and has no @type is a closed object: its keys are documented one by one and no others are
// accepted. Nothing can be inferred from an empty map, a list or null, so those need a @type.
//
// A key of text whose pattern or words exclude "" accepts it all the same, and the chart takes the default for it.
//
// A line "##@ Name" at the left margin starts a section of the table with the top-level key that follows it.
package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	yamlnode "go.yaml.in/yaml/v3"
	"sigs.k8s.io/yaml"
)

// Key is one key of a values file, with the content of its comment.
type Key struct {
	// Path is the dotted path, as templates write it after ".Values.".
	Path string
	// Line is the line of the key in the file.
	Line int
	// Type is the @type annotation or the inferred type; "object" for a closed object.
	Type string
	// JSONTypes are the types of JSON Schema that Type accepts.
	JSONTypes []string
	// Closed is true for an object whose keys are declared. Those keys are separate entries of the list.
	Closed bool
	// Former are the paths of keys that a closed object had in earlier versions.
	Former []string
	// Default is the value in the file as Helm reads it; numbers are json.Number.
	Default any
	// Section is the "##@" heading above the key.
	Section string
	// Description is the comment without its annotations, on one line.
	Description string

	notes    annotations
	schema   *node
	children []*Key
	// emptyIsUnset is true if "" has no meaning of its own.
	emptyIsUnset bool
}

// Mistyped returns a value of a type that the key does not accept. No type accepts all of text, true and a list.
func (k Key) Mistyped() any {
	for _, wrong := range []struct {
		jsonType string
		value    any
	}{{"string", "mistyped"}, {"boolean", true}, {"array", []any{}}} {
		if !slices.Contains(k.JSONTypes, wrong.jsonType) {
			return wrong.value
		}
	}
	return nil
}

// Values is a parsed and valid values file.
type Values struct {
	keys []*Key
	// official has the paths of the official chart's values.
	official []string
}

// Keys parses a values file and returns every key that it declares, in the order of the file, closed objects before
// their keys.
func Keys(values []byte) ([]Key, error) {
	v, err := Parse(values)
	if err != nil {
		return nil, err
	}
	var all []Key
	v.walk(func(k *Key) { all = append(all, *k) })
	return all, nil
}

// Parse parses a values file. The error lists all mistakes in its comments, and all defaults that they do not allow.
func Parse(values []byte) (*Values, error) {
	var document yamlnode.Node
	if err := yamlnode.Unmarshal(values, &document); err != nil {
		return nil, fmt.Errorf("parsing YAML: %w", err)
	}
	if len(document.Content) != 1 || document.Content[0].Kind != yamlnode.MappingNode {
		return nil, errors.New("parsing YAML: the document is not a map")
	}
	// Nodes have lines and order. The values come from Helm's parser, which follows YAML 1.1 instead of 1.2: for
	// Helm, off is a boolean.
	var defaults map[string]any
	err := yaml.UnmarshalStrict(values, &defaults, func(d *json.Decoder) *json.Decoder {
		d.UseNumber()
		return d
	})
	if err != nil {
		return nil, fmt.Errorf("parsing YAML: %w", err)
	}

	p := &parser{lines: strings.Split(string(values), "\n")}
	v := &Values{keys: p.keys("", document.Content[0], defaults)}
	p.sections(v.keys)
	if err := errors.Join(p.errs...); err != nil {
		return nil, err
	}
	return v, v.checkDefaults(defaults)
}

func (v *Values) walk(visit func(*Key)) {
	var descend func([]*Key)
	descend = func(keys []*Key) {
		for _, k := range keys {
			visit(k)
			descend(k.children)
		}
	}
	descend(v.keys)
}

// checkDefaults validates the file against its own schema: a default that the schema refuses would fail every
// installation that doesn't override it.
func (v *Values) checkDefaults(defaults map[string]any) error {
	text, err := v.Schema()
	if err != nil {
		return err
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return fmt.Errorf("reading back the schema: %w", err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("values.schema.json", document); err != nil {
		return fmt.Errorf("reading back the schema: %w", err)
	}
	compiled, err := compiler.Compile("values.schema.json")
	if err != nil {
		return fmt.Errorf("compiling the schema: %w", err)
	}
	if err := compiled.Validate(defaults); err != nil {
		return fmt.Errorf("checking the defaults: %w", err)
	}
	return nil
}

// parser collects errors instead of stopping, so that one run reports all of them.
type parser struct {
	lines []string
	errs  []error
}

func (p *parser) errorf(line int, path, format string, args ...any) {
	p.errs = append(p.errs, fmt.Errorf("line %d: %s: %w", line, path, fmt.Errorf(format, args...)))
}

// keys reads the keys of one map, and those of closed objects in it.
func (p *parser) keys(parent string, m *yamlnode.Node, defaults map[string]any) []*Key {
	var keys []*Key
	for i := 0; i+1 < len(m.Content); i += 2 {
		name, value := m.Content[i], m.Content[i+1]
		path := name.Value
		if parent != "" {
			path = parent + "." + name.Value
		}
		if strings.Contains(name.Value, ".") {
			p.errorf(name.Line, path, "a declared key can't have a dot in its name, because templates could not use it")
			continue
		}
		def, ok := defaults[name.Value]
		if !ok {
			p.errorf(name.Line, path, "Helm reads this key under another name: quote on, off, yes and no, and write out what << merges")
			continue
		}
		for value.Kind == yamlnode.AliasNode {
			value = value.Alias
		}
		k := &Key{Path: path, Line: name.Line, Default: def}
		p.comment(k, name)
		p.describeType(k, value)
		keys = append(keys, k)
	}
	return keys
}

// describeType sets the type that the key accepts.
func (p *parser) describeType(k *Key, value *yamlnode.Node) {
	k.Type = k.notes.text["type"]
	if k.Type == "" {
		if m, ok := k.Default.(map[string]any); ok && len(m) > 0 {
			p.closedObject(k, value, m)
			return
		}
		k.Type = inferType(value, k.Default)
	}
	if k.Type == "" {
		p.errorf(k.Line, k.Path, "the type can't be inferred from an empty map, a list or null: add a line %q", "# @type: …")
		return
	}
	if k.notes.former() != nil {
		p.errorf(k.Line, k.Path, "@former is only for an object whose keys are documented one by one")
	}
	schema, err := typeSchema(k.Type)
	if err != nil {
		p.errorf(k.Line, k.Path, "%w", err)
		return
	}
	if err := k.notes.constrain(schema); err != nil {
		p.errorf(k.Line, k.Path, "%w", err)
		return
	}
	k.emptyIsUnset = schema.acceptEmpty()
	schema.Description = k.Description
	schema.Default, err = encode(k.Default)
	if err != nil {
		p.errorf(k.Line, k.Path, "encoding the default: %w", err)
	}
	k.schema, k.JSONTypes = schema, schema.Type
}

func (p *parser) closedObject(k *Key, value *yamlnode.Node, defaults map[string]any) {
	for _, note := range slices.Sorted(maps.Keys(k.notes.text)) {
		if note != "former" {
			p.errorf(k.Line, k.Path, "@%s has no meaning for an object whose keys are documented one by one", note)
		}
	}
	k.Type, k.JSONTypes, k.Closed = "object", []string{"object"}, true
	k.children = p.keys(k.Path, value, defaults)
	k.schema = closed(k.children)
	k.schema.Description = k.Description
	for _, name := range k.notes.former() {
		if top, is := strings.CutPrefix(name, "/"); is {
			k.Former = append(k.Former, top)
			continue
		}
		if k.schema.Properties[name] != nil {
			p.errorf(k.Line, k.Path, "@former: the key %q is still there", name)
			continue
		}
		k.Former = append(k.Former, k.Path+"."+name)
		k.schema.Properties[name] = deprecated(k.Path + "." + name)
	}
}

// inferType returns the type of a scalar, or "". The tag distinguishes 1.0 from 1, which JSON does not.
func inferType(value *yamlnode.Node, def any) string {
	switch def.(type) {
	case string:
		return "string"
	case bool:
		return "boolean"
	case json.Number:
		if value.ShortTag() == "!!int" {
			return "integer"
		}
		return "number"
	}
	return ""
}

// sections sets the "##@" heading of every key.
func (p *parser) sections(keys []*Key) {
	section, line, empty := "", 0, false
	for i, text := range append(p.lines, sectionMark) {
		if name, ok := strings.CutPrefix(text, sectionMark); ok {
			if empty {
				p.errorf(line, section, "a section without keys")
			}
			section, line, empty = strings.TrimSpace(name), i+1, true
		}
		if len(keys) > 0 && keys[0].Line == i+1 {
			(&Values{keys: keys[:1]}).walk(func(k *Key) { k.Section = section })
			keys, empty = keys[1:], false
		}
	}
}

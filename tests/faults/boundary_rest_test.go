//go:build linux

package faults

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"strings"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file says over REST what a message of gRPC says.

// restNames has the fields that REST names differently.
var restNames = map[protoreflect.Name]string{
	"vectors_config": "vectors", "sparse_vectors_config": "sparse_vectors", "turboquant": "turbo",
	"field_index_params": "field_schema", "field_type": "field_schema", "dense_config": "dense", "sparse_config": "sparse",
	"deprecated_max_optimization_threads": "max_optimization_threads",
}

// wrappers are the messages that REST replaces by their only field.
var wrappers = regexp.MustCompile(`^(VectorsConfig(Diff)?|VectorParams(Diff)?Map|SparseVectorConfig|MaxOptimizationThreads|ShardKey|Value|ListValue|` +
	`StrictMode(Sparse|Multivector)Config|BinaryQuantizationQueryEncoding|PayloadIndexParams|StemmingAlgorithm)$`)

// typed are the messages whose name REST has in a field "type".
var typed = regexp.MustCompile(`^(Keyword|Integer|Float|Geo|Text|Bool|Datetime|Uuid)IndexParams$|^(Snowball)Params$`)

var wordStart = regexp.MustCompile(`([a-z])([A-Z])`)

// overREST returns the path and the body. The names in braces in a path are fields of the message.
func overREST(path string, message proto.Message) (string, map[string]any) {
	body := jsonOf(message.ProtoReflect()).(map[string]any)
	for _, name := range []string{"collection_name", "vector_name", "field_name"} {
		text, _ := body[name].(string)
		if strings.Contains(path, "{"+name+"}") {
			path = strings.Replace(path, "{"+name+"}", url.PathEscape(text), 1)
			delete(body, name)
		}
	}
	query := url.Values{}
	for _, name := range []string{"timeout", "wait", "ordering"} {
		if value, set := body[name]; set {
			query.Set(name, fmt.Sprint(value))
			delete(body, name)
		}
	}
	if inner, is := body["request"].(map[string]any); is {
		delete(body, "request")
		maps.Copy(body, inner)
	}
	return path + "?" + query.Encode(), body
}

func jsonOf(m protoreflect.Message) any {
	kind, object := string(m.Descriptor().Name()), map[string]any{}
	var last any
	for field, value := range m.Range {
		last = jsonOfField(field, value)
		name := cmp.Or(restNames[field.Name()], string(field.Name()))
		if kind == "StrictModeConfig" {
			name = string(field.Name())
		}
		object[name] = last
	}
	if wrappers.MatchString(kind) {
		return last
	}
	if match := typed.FindStringSubmatch(kind); match != nil {
		object["type"] = strings.ToLower(match[1] + match[2])
	}
	if diff, is := m.Interface().(*qdrant.QuantizationConfigDiff); is && diff.GetDisabled() != nil {
		return "Disabled"
	}
	return object
}

func jsonOfField(field protoreflect.FieldDescriptor, value protoreflect.Value) any {
	switch {
	case field.IsMap():
		object := map[string]any{}
		for key, entry := range value.Map().Range {
			object[key.String()] = jsonOf(entry.Message())
		}
		return object
	case field.IsList():
		var list []any
		for i := range value.List().Len() {
			list = append(list, jsonOfOne(field, value.List().Get(i)))
		}
		return list
	}
	return jsonOfOne(field, value)
}

func jsonOfOne(field protoreflect.FieldDescriptor, value protoreflect.Value) any {
	if field.Message() != nil {
		return jsonOf(value.Message())
	}
	if field.Enum() == nil {
		return value.Interface()
	}
	named := field.Enum().Values().ByNumber(value.Enum())
	switch kind := field.Enum().Name(); {
	case named == nil || kind == "NullValue":
		return nil
	case kind == "Distance" || kind == "ReplicaState":
		return named.Name()
	}
	return strings.ToLower(wordStart.ReplaceAllString(strings.TrimPrefix(string(named.Name()), "FieldType"), "${1}_$2"))
}

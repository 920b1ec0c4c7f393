package collections

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// difference is a declared field that has another value on the server.
type difference struct {
	path       []string
	have, want any
}

func (d difference) String() string {
	have, _ := json.Marshal(d.have) // both were JSON before
	want, _ := json.Marshal(d.want)
	return fmt.Sprintf("%s from %s to %s", strings.ReplaceAll(strings.Join(d.path, "."), "..", "."), have, want)
}

// omittedDefaults are the values that the server does not report.
var omittedDefaults = map[string]any{"sharding_method": "auto", "max_optimization_threads": "auto", "datatype": "float32", "modifier": "none"}

// diff compares the declared fields only.
func diff(have, want any, path ...string) (list []difference) {
	wanted, nested := want.(map[string]any)
	if had, is := have.(map[string]any); nested && (is || len(wanted) > 0) {
		for _, key := range slices.Sorted(maps.Keys(wanted)) {
			list = append(list, diff(had[key], wanted[key], append(slices.Clone(path), key)...)...)
		}
		return list
	}
	if have == nil && len(path) > 0 {
		have = omittedDefaults[path[len(path)-1]]
	}
	if slices.Contains(path, "stopwords") {
		have, want = asSet(have), asSet(want)
	}
	// An empty map says nothing, unless it is a sparse vector or a kind of quantization.
	saysNothing := nested && (len(path) < 2 || !slices.Contains([]string{"sparse_vectors", "quantization_config"}, path[len(path)-2]))
	if saysNothing || reflect.DeepEqual(asFloat(have), asFloat(want)) {
		return nil
	}
	return []difference{{path, have, want}}
}

// asSet ignores the order of a list, which the server sorts.
func asSet(value any) any {
	if list, is := value.([]any); is {
		return slices.SortedFunc(slices.Values(list), func(a, b any) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	}
	return value
}

// asFloat makes 1 and 1.0 equal.
func asFloat(value any) any {
	if number, is := value.(json.Number); is {
		if f, err := number.Float64(); err == nil {
			return f
		}
	}
	return value
}

// asDeclared returns the configuration that the server reports in the form of a request to create the collection.
func asDeclared(config clusterapi.Object) map[string]any {
	flat := maps.Clone(config)
	maps.Copy(flat, config.Child("params"))
	flat["optimizers_config"] = config["optimizer_config"]
	return withVectorNames(flat)
}

// withVectorNames gives an unnamed vector the name "", as an update does.
func withVectorNames(config map[string]any) map[string]any {
	config = maps.Clone(config)
	if declaration.Unnamed(config["vectors"]) {
		config["vectors"] = map[string]any{"": config["vectors"]}
	}
	return config
}

func get(value any, path []string) any {
	for _, key := range path {
		object, _ := value.(map[string]any)
		value = object[key]
	}
	return value
}

func set(object clusterapi.Object, path []string, value any) {
	for _, key := range path[:len(path)-1] {
		if object[key] == nil {
			object[key] = map[string]any{}
		}
		object = object.Child(key)
	}
	object[path[len(path)-1]] = value
}

// overlay returns the declared value with the fields that only the server has.
func overlay(have, want any) any {
	had, _ := have.(map[string]any)
	wanted, nested := want.(map[string]any)
	if had == nil || !nested {
		return want
	}
	merged := maps.Clone(had)
	for key, value := range wanted {
		merged[key] = overlay(had[key], value)
	}
	return merged
}

package collectionconfig

import (
	"fmt"
	"maps"
	"slices"
)

// AddedVector is a named vector that is declared, and that the collection lacks.
type AddedVector struct {
	Name string
	// Request adds it. Its other settings need an update afterwards.
	Request object
}

// AddVectors returns the named vectors to add, and the configuration that the server reports once they are there.
func AddVectors(reported, declared object) (added []AddedVector, after object, err error) {
	want := canonical(declared)
	dense := withDefaults(DenseVectors(reported), nil)
	for _, name := range missingNames(dense, want.Child("vectors")) {
		request := pick(want.Child("vectors").Child(name), fixedVectorFields...)
		if request["size"] == nil || request["distance"] == nil {
			return nil, nil, fmt.Errorf("the collection has no vector %s; declare its size and distance to add it", name)
		}
		added = append(added, AddedVector{name, object{"dense": request}})
		dense[name] = request
	}
	sparse := withDefaults(reported.Child("params").Child("sparse_vectors"), nil)
	for _, name := range missingNames(sparse, want.Child("sparse_vectors")) {
		vector := want.Child("sparse_vectors").Child(name)
		modifier, index := pick(vector, "modifier"), pick(vector.Child("index"), "datatype")
		added = append(added, AddedVector{name, object{"sparse": withDefaults(modifier, index)}})
		sparse[name] = with(modifier, "index", index)
	}
	after = withSetting(reported, "params", "vectors", dense)
	return added, withSetting(after, "params", "sparse_vectors", sparse), nil
}

// missingNames leaves out the unnamed vector, which no request adds.
func missingNames(have, want object) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(want)), func(name string) bool { return name == "" || have[name] != nil })
}

func pick(o object, fields ...string) map[string]any {
	picked := withDefaults(o, nil)
	maps.DeleteFunc(picked, func(field string, _ any) bool { return !slices.Contains(fields, field) })
	return picked
}

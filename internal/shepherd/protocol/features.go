package protocol

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Keys of the ConfigMap for the declarations in the values. Each holds a JSON list.
const (
	// KeyCollections has the names of the declared collections that tend has seen.
	KeyCollections = "collections.v1"
	// KeyAliases has ALIAS/COLLECTION for each declared alias that has pointed to its collection, or that a promotion
	// has left as it is.
	KeyAliases = "aliases.v1"
	// KeyNotesPrefix and the name of a feature is the key with its Notes.
	KeyNotesPrefix = "notes.v1."
)

// SetList stores a list under a key, or removes the key if the list is empty.
func SetList[T string | Note](data map[string]string, key string, list []T) {
	delete(data, key)
	if len(list) > 0 {
		text, _ := json.Marshal(list) // it has only texts
		data[key] = string(text)
	}
}

// List is the inverse of SetList.
func List[T string | Note](data map[string]string, key string) (list []T, err error) {
	if err := json.Unmarshal([]byte(cmp.Or(data[key], "[]")), &list); err != nil {
		return nil, fmt.Errorf("reading key %s of shepherd's ConfigMap: %w; correct or remove it", key, err)
	}
	return list, nil
}

// FeatureNotes returns the notes of all features.
func FeatureNotes(data map[string]string) (notes []Note) {
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if strings.HasPrefix(key, KeyNotesPrefix) {
			list, _ := List[Note](data, key) // its feature writes it again
			notes = append(notes, list...)
		}
	}
	return notes
}

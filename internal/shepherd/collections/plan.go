// Package collections brings collections, their payload indexes and aliases to what is declared. It deletes nothing.
package collections

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// change is one request to the server.
type change struct {
	text string
	// field names the payload index that body describes. Without it, body is an update of the collection.
	field string
	body  clusterapi.Object
	// recreatesOptimizers is true if the change brings deleted points back during an optimization (qdrant#10364).
	recreatesOptimizers bool
}

// plan returns the changes that bring an existing collection to its declaration. If one is refused, it returns none.
func plan(want declaration.Collection, live clusterapi.Definition) ([]change, error) {
	var changes []change
	for _, field := range slices.Sorted(maps.Keys(want.Indexes)) {
		have, index := declaration.Index(live.Indexes[field]), declaration.Index(want.Indexes[field])
		switch differences := diff(have, index, "indexes", field); {
		case have == nil:
			changes = append(changes, change{text: fmt.Sprintf("create the %s index of %s", index["type"], field), field: field, body: index})
		case len(differences) == 0:
		case !want.AllowRebuild:
			return nil, needsRebuild(differences[0])
		default:
			if have["type"] == index["type"] {
				index = declaration.Index(overlay(have, index))
			}
			changes = append(changes, change{text: "change " + differences[0].String(), field: field, body: index})
		}
	}
	update, err := planUpdate(asDeclared(live.Config), withVectorNames(want.Config), want.AllowRebuild)
	if err != nil {
		return nil, err
	}
	if len(update.body) > 0 {
		changes = append(changes, update)
	}
	return changes, nil
}

func planUpdate(have, want map[string]any, allowRebuild bool) (change, error) {
	update := change{body: clusterapi.Object{}}
	var texts []string
	for _, d := range diff(have, want) {
		section := d.path[0]
		switch {
		case immutable(have, d.path):
			return change{}, fmt.Errorf("an update cannot change %s; declare the current value, or declare a new collection and fill it with vector copy", d)
		case rebuilds(d.path) && !allowRebuild:
			return change{}, needsRebuild(d)
		}
		path := replacedWhole(d.path)
		value := overlay(get(have, path), get(want, path))
		if slices.Contains([]string{"replication_factor", "write_consistency_factor", "on_disk_payload", "payload"}, section) {
			path = append([]string{"params"}, path...)
		}
		set(update.body, path, value)
		update.recreatesOptimizers = update.recreatesOptimizers || section != "metadata" && section != "strict_mode_config"
		texts = append(texts, d.String())
	}
	update.text = "change " + strings.Join(texts, ", ")
	return update, nil
}

func needsRebuild(d difference) error {
	return fmt.Errorf("changing %s rebuilds the collection's segments or indexes; set allowRebuild: true", d)
}

// immutable reports whether the server would answer 200 to an update of a field, and ignore it.
func immutable(have map[string]any, path []string) bool {
	switch path[0] {
	case "vectors":
		return get(have, path[:2]) == nil || slices.Contains([]string{"size", "distance", "datatype", "multivector_config"}, path[2])
	case "sparse_vectors":
		return get(have, path[:2]) == nil
	}
	return slices.Contains([]string{"shard_number", "sharding_method", "wal_config"}, path[0])
}

func rebuilds(path []string) bool {
	return slices.Contains([]string{"vectors", "hnsw_config", "quantization_config", "on_disk_payload", "payload"}, path[0]) ||
		path[0] == "sparse_vectors" && path[2] == "index"
}

// replacedWhole returns the part of a path below which the server replaces an object instead of merging it.
func replacedWhole(path []string) []string {
	if path[0] == "metadata" || path[0] == "strict_mode_config" {
		return path[:min(2, len(path))]
	}
	if i := slices.Index(path, "quantization_config"); i >= 0 {
		return path[:min(i+2, len(path))]
	}
	return path
}

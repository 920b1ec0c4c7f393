package searchtuning

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file is about the indexes that an earlier version of tend has added unasked. They stay, because programs may rely on them.

// unaccepted returns the type of each such index that nobody has deleted, replaced or accepted.
func unaccepted(described clusterapi.Description) map[string]string {
	var added map[string]string
	text, _ := collectionconfig.Metadata(described.Config)[marks.AddedIndexes].(string)
	_ = json.Unmarshal([]byte(text), &added) // any other value names none
	indexes := described.Indexes()
	maps.DeleteFunc(added, func(field, indexType string) bool {
		params := maps.Clone(collectionconfig.Index(indexes[field]))
		maps.DeleteFunc(params, func(_ string, value any) bool { return value == nil }) // the server lists some unset ones
		isTends := params != nil && reflect.DeepEqual(params, map[string]any(schemas[indexType]))
		return !isTends || marks.Has(described.Config, marks.AcceptedIndexKey(field))
	})
	return added
}

// AddedIndexes returns a warning for each index that tend has added, until it is deleted or accepted.
func AddedIndexes(ctx context.Context, peer *clusterapi.Client) (warnings []string, err error) {
	var names []string
	err = peer.EachConfig(ctx, func(name string, config clusterapi.Object) {
		if marks.Has(config, marks.AddedIndexes) && marks.CheckWritable(config) == nil {
			names = append(names, name)
		}
	})
	slices.Sort(names)
	for _, name := range names {
		described, failed := peer.Describe(ctx, name)
		err = errors.Join(err, failed)
		added := unaccepted(described)
		for _, field := range slices.Sorted(maps.Keys(added)) {
			warnings = append(warnings, fmt.Sprintf("an earlier tend has added the %s index of %q to collection %s, which can change what filters match: "+
				"delete it (docs/operations/search-tuning.md#indexes-that-tend-has-added), or run shepherd %s",
				added[field], field, name, commandLine("accept-index", name, "--field="+field)))
		}
	}
	return warnings, err
}

// AcceptIndex ends the warning of an index, and returns what can match differently with it.
func (c Changer) AcceptIndex(ctx context.Context, name, field string, described clusterapi.Description) ([]string, error) {
	indexType, found := unaccepted(described)[field]
	if !found {
		return nil, fmt.Errorf("accepting the index of %q of collection %s: tend has not added it, or it is accepted already; shepherd status lists the others", field, name)
	}
	if err := marks.CheckWritable(described.Config); err != nil {
		return nil, fmt.Errorf("changing collection %s: %w", name, err)
	}
	return differences(field, indexType), c.update(ctx, name, collectionconfig.MetadataUpdate(clusterapi.Object{marks.AcceptedIndexKey(field): true}))
}

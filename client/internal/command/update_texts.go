package command

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// embeddedFields has the payload field that each vector is computed from, or "" if its model does not record that.
type embeddedFields map[string]string

func embeddedFieldsOf(info vector.Info) embeddedFields {
	fields := embeddedFields{}
	for name := range vectorconfig.Dense(info.Raw) {
		model, _ := info.Model(name) // what cannot be read is not recorded
		if model == nil {
			continue
		}
		fields[name] = model.TextField
		if model.BM25Vector != "" {
			fields[model.BM25Vector] = model.TextField
		}
	}
	return fields
}

// textsWithoutVector returns the embedded fields that an update sets without their vectors, by vector.
func (f embeddedFields) textsWithoutVector(update document) map[string]string {
	found := map[string]string{}
	for name, embedded := range f {
		for field, value := range update.Payload {
			isText := value != nil && strings.EqualFold(field, embedded) // as --embed finds its column
			if isText && update.Vectors[name] == nil {
				found[name] = field
			}
		}
	}
	return found
}

// check refuses an update that would leave a stored vector beside another text than its own.
func (f embeddedFields) check(stored, update document) error {
	for name, field := range f.textsWithoutVector(update) {
		changes := stored.Payload[field] != nil && !reflect.DeepEqual(stored.Payload[field], update.Payload[field])
		if changes && stored.Vectors[name] != nil {
			return fmt.Errorf("the field %s changes, and the vector %q would stay that of the old text: compute it with --embed %[1]s, or keep it with --overwrite", field, name)
		}
	}
	return nil
}

// onlyCurrentVectors marks the documents of an update that change an embedded text, but not its vector.
func (d *destination) onlyCurrentVectors(ctx context.Context, all documents, skip int) documents {
	fields := embeddedFieldsOf(d.info)
	if !d.update || d.overwrite || len(fields) == 0 {
		return all
	}
	return d.marked(all, func(chunk []document, row int) error {
		sent := min(len(chunk), max(0, skip-row))
		return d.markStale(ctx, fields, chunk[sent:], row+sent)
	})
}

func (d *destination) markStale(ctx context.Context, fields embeddedFields, chunk []document, row int) error {
	for name, field := range fields {
		if field == "" && len(chunk) > 0 && chunk[0].Vectors[name] == nil {
			d.s.noteOnce("WARNING: collection %s does not record which field its vector %q is computed from; if that field changes, add --embed", d.name, name)
		}
	}
	suspects := slices.DeleteFunc(slices.Clone(chunk), func(one document) bool { return len(fields.textsWithoutVector(one)) == 0 })
	for key, byID := range d.byShardKey(suspects, nil) {
		stored, err := ofShardKey(d.c, key).Get(ctx, slices.Collect(maps.Keys(byID))...)
		if err != nil {
			return err
		}
		for _, old := range stored {
			fields.markUpdatesOf(old, key, chunk, row)
		}
	}
	return nil
}

func (f embeddedFields) markUpdatesOf(stored document, shardKey any, chunk []document, row int) {
	for i, one := range chunk {
		isUpdate := one.ID == stored.ID && (shardKey == nil || shardKey == one.shardKey)
		if !isUpdate || one.invalid != nil {
			continue
		}
		if err := f.check(stored, one); err != nil {
			chunk[i].invalid = rowError(row+i, one, err)
		}
	}
}

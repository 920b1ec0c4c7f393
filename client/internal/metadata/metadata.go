// Package metadata keeps versioned records in the metadata of a collection. The server replaces each key by itself, so
// records with different keys can be written concurrently.
package metadata

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
)

// version is that of all records.
const version = 1

// The kinds of records.
const (
	Tuning = "search_tuning"
	Model  = "embedding_model"
	Metric = "custom_metric"
)

// Deferral is the key of the mark of a load that has delayed the index.
const Deferral = "indexing_deferred"

// Migration is the key of the record of a collection that vector migrate has created.
const Migration = "migrated_from"

// The keys of a copy within a cluster: its record, and the marks that it has been verified, and has had an alias.
const (
	Copy         = "copied_from"
	CopyVerified = "copy_verified"
	CopyPromoted = "copy_promoted"
)

// TenantFilter is the key of the mark of a copy that gets require_tenant_filter when it is complete.
const TenantFilter = "tenant_filter_postponed"

// Key returns the key of a kind of record about one vector.
func Key(kind, vector string) string {
	if vector == "" {
		return kind
	}
	return kind + ":" + vector
}

// Read returns the record with a key, or nil if there is none.
func Read[T any](info *qdrant.CollectionInfo, key string) (*T, error) {
	value := info.GetConfig().GetMetadata()[key]
	if value == nil {
		return nil, nil
	}
	fields, _ := jsonvalue.Of(value).(map[string]any)
	if fields["version"] != int64(version) {
		return nil, fmt.Errorf("the metadata %s has the version %v instead of %d: use the client that wrote it", key, fields["version"], version)
	}
	record := new(T)
	text, err := json.Marshal(fields)
	if err == nil {
		err = json.Unmarshal(text, record)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the metadata %s: %w", key, err)
	}
	return record, nil
}

// Write stores a struct as a record. collection may be an alias.
func Write(ctx context.Context, client *qdrant.Client, collection, key string, record any) error {
	value, err := Encode(record)
	if err != nil {
		return err
	}
	if err := client.UpdateCollection(ctx, &qdrant.UpdateCollection{CollectionName: collection, Metadata: map[string]*qdrant.Value{key: value}}); err != nil {
		return fmt.Errorf("writing the metadata %s of collection %s: %w", key, collection, err)
	}
	return nil
}

// Encode returns a struct as a record.
func Encode(record any) (*qdrant.Value, error) {
	text, err := json.Marshal(record)
	if err != nil {
		return nil, err
	}
	parsed, err := jsonvalue.Parse(text)
	if err != nil {
		return nil, err
	}
	value, err := qdrant.NewValue(parsed)
	if err != nil {
		return nil, err
	}
	value.GetStructValue().Fields["version"] = qdrant.NewValueInt(version)
	return value, nil
}

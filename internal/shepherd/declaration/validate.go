package declaration

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/bounds"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

var (
	positive = scalar("[1-9][0-9]*", "a whole number above 0")
	count    = scalar("[0-9]+", "a whole number")
	// unpinned is the memory of vectors and payloads.
	unpinned = oneOf("cold cached")
)

// The keys of CreateCollection and PayloadSchemaParams in Qdrant's OpenAPI description.
var (
	hnswKeys = keys("m ef_construct full_scan_threshold max_indexing_threads on_disk memory payload_m inline_storage", map[string]shape{
		"indexing_algorithm": oneOf("auto hnsw"), "indexing_effort": oneOf("low medium high xhigh"),
	})
	quantizationKeys = keys("", map[string]shape{
		"scalar":  method(map[string]shape{"type": oneOf("int8"), "quantile": setting(`0\.[5-9][0-9]*|1`, "0.5 to 1")}).requiring("type"),
		"product": method(map[string]shape{"compression": oneOf("x4 x8 x16 x32 x64")}).requiring("compression"),
		"binary": method(map[string]shape{
			"encoding": oneOf("one_bit two_bits one_and_half_bits"), "query_encoding": oneOf("default binary scalar4bits scalar8bits"),
		}),
		"turbo": method(map[string]shape{"bits": oneOf("bits1 bits1_5 bits2 bits4 bits8")}),
	}).as(kindQuantization)
	vectorKeys = keys("on_disk datatype", map[string]shape{
		"size": positive, "distance": scalar("Cosine|Dot|Euclid|Manhattan", "Cosine, Dot, Euclid or Manhattan"),
		"hnsw_config": hnswKeys, "quantization_config": quantizationKeys, "multivector_config": keys("comparator", nil),
		"memory": unpinned,
	})
	configKeys = keys("sharding_method on_disk_payload metadata read_fan_out_factor read_fan_out_delay_ms", map[string]shape{
		"shard_number": positive, "replication_factor": positive, "write_consistency_factor": positive,
		"vectors": named(vectorKeys).as(kindVectors), "hnsw_config": hnswKeys, "quantization_config": quantizationKeys,
		"sparse_vectors":     named(keys("modifier", map[string]shape{"index": keys("full_scan_threshold on_disk memory datatype", nil)})),
		"payload":            keys("", map[string]shape{"memory": unpinned}),
		"id_tracker":         keys("", map[string]shape{"memory": oneOf("cold cached pinned")}),
		"rescoring_strategy": oneOf("auto by_segment by_shard"),
		"wal_config": keys("", map[string]shape{
			"wal_capacity_mb": upTo(bounds.MaxLogMB, positive), "wal_segments_ahead": upTo(bounds.MaxSegments, count),
			"wal_retain_closed": setting("[1-9][0-9]*", positive.Advice),
		}),
		"optimizers_config": keys(`deleted_threshold vacuum_min_vector_number max_segment_size memmap_threshold
			indexing_threshold flush_interval_sec max_optimization_threads prevent_unoptimized`, map[string]shape{
			"default_segment_number": upTo(bounds.MaxSegments, count),
		}),
		"strict_mode_config": keys(`enabled max_query_limit max_timeout unindexed_filtering_retrieve unindexed_filtering_update
			search_max_hnsw_ef search_allow_exact search_max_oversampling upsert_max_batchsize search_max_batchsize read_rate_limit
			write_rate_limit max_collection_vector_size_bytes max_collection_payload_size_bytes max_points_count filter_max_conditions
			condition_max_size max_payload_index_count max_resident_memory_percent require_tenant_filter`, map[string]shape{
			"multivector_config": named(keys("max_vectors", nil)), "sparse_config": named(keys("max_length", nil)),
		}),
	})
	indexKeys = index(map[string]string{
		"keyword": "is_tenant prefix", "uuid": "is_tenant", "integer": "lookup range is_principal", "float": "is_principal", "datetime": "is_principal",
		"geo": "", "bool": "", "text": "tokenizer min_token_len max_token_len lowercase ascii_folding phrase_matching stopwords stemmer scoring",
	})
	collectionKeys = keys("allowRebuild", map[string]shape{
		"config": configKeys, "indexes": named(indexKeys), "retention": retentionKeys,
	})
)

// method returns the shape of a method of quantization that has these keys of its own.
func method(own map[string]shape) shape {
	own["always_ram"] = oneOf("true false")
	own["memory"] = oneOf("cold cached pinned")
	return keys("", own)
}

// index returns the shape of a payload index, given the keys that each type has of its own.
func index(types map[string]string) shape {
	nested := map[string]shape{}
	for name, own := range types {
		nested[name] = keys("type on_disk memory enable_hnsw nested "+own, nil)
	}
	return keys("", nested).as(kindIndex)
}

var errReserved = fmt.Errorf("the name %s is reserved for shepherd; choose another", marks.TokenCollection)

func (c Collection) validate(name string) error {
	if name == marks.TokenCollection {
		return errReserved
	}
	if err := bounds.CheckName(name); err != nil {
		return err
	}
	return c.validateRetention()
}

func (a Alias) validate(name string) error {
	switch {
	case name == marks.TokenCollection || a.Collection == marks.TokenCollection:
		return errReserved
	case a.Collection == "":
		return errors.New("collection: is missing; name the collection of the alias")
	case a.Retention != nil:
		return a.Retention.validate()
	}
	return nil
}

func (t Token) validate(string) error {
	if len(t.Collections) == 0 {
		return errors.New("collections: is empty; name a collection, or remove the token")
	}
	for _, name := range slices.Sorted(maps.Keys(t.Collections)) {
		switch right := t.Collections[name]; {
		case name == marks.TokenCollection:
			return errReserved
		case strings.Contains(name, "*"):
			return fmt.Errorf("collections.%s: Qdrant has no wildcards; name each collection", name)
		case !slices.Contains(Rights, right):
			return fmt.Errorf("collections.%s: is %q; set one of %s", name, right, strings.Join(Rights, ", "))
		}
	}
	_, err := t.Life()
	return err
}

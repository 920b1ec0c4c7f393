package command_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

func (d declaring) converges(t *testing.T, file string) {
	t.Helper()
	d.run(t, 2, file, "apply", "--plan")
	d.run(t, 0, file, "apply")
	assert.Equal(t, "The cluster matches the file.\n", d.run(t, 0, file, "apply", "--plan"), file)
}

func TestASecondValueIsNotDropped(t *testing.T) {
	t.Parallel()
	d := declaring{cluster: &qdrantprocess.Cluster{}}
	assert.Contains(t, d.run(t, 2, "{}", "expire", "--collection=a", "--collection=b"), "it takes one value")
	assert.Contains(t, d.run(t, 2, "", "erase", "--replay=a", "--replay=b"), "it takes one value")
}

func TestApplyChangesWhatTheServerCan(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	options := qdrantprocess.Options{Single: true, Env: []string{"QDRANT__STORAGE__COLLECTION__QUANTIZATION__SCALAR__TYPE=int8"}}
	cluster := qdrantprocess.Start(t, 1, options)
	d := declaring{busytest.Server{URL: cluster.Servers[0].URL()}, cluster}
	const vector = "{size: 2, distance: Dot}"

	t.Run("several files", func(t *testing.T) {
		first := filepath.Join(t.TempDir(), "first, with a comma.yaml")
		require.NoError(t, os.WriteFile(first, []byte("collections: {first: {config: {vectors: "+vector+"}}, removed: {}}"), 0o600))
		out := d.run(t, 0, "collections: {first: {indexes: {a: bool}}, removed: null}", "apply", "-f", first, "-f", "-")
		assert.Equal(t, "collection first: create\ncollection first: create the bool index of a\n", out)
	})
	t.Run("named vectors", func(t *testing.T) {
		d.Call(t, "PUT", "/collections/first/points?wait=true", `{"points": [{"id": 1, "vector": [1, 2]}]}`)
		d.converges(t, "collections: {first: {config: {sparse_vectors: {bm25: {modifier: idf}}}}}")
		d.converges(t, "collections: {first: {allowRebuild: true, config: {vectors: {b: {size: 3, distance: Dot, on_disk: true}}}}}")
		d.run(t, 0, "collections: {first: {config: {vectors: "+vector+"}}}", "apply", "--plan")
		d.Call(t, "PUT", "/collections/first/points/vectors?wait=true", `{"points": [{"id": 1, "vector": {"b": [1, 2, 3]}}]}`)
		assert.Contains(t, d.Call(t, "GET", "/collections/first/points/1", ""), "[1.0,2.0]")
	})
	t.Run("no quantization", func(t *testing.T) {
		d.converges(t, "collections: {exact: {config: {vectors: "+vector+", quantization_config: Disabled}}}")
		assert.Contains(t, d.Call(t, "GET", "/collections/first", ""), "int8")
		d.converges(t, "collections: {first: {allowRebuild: true, config: {quantization_config: Disabled}}}")
		d.converges(t, "collections: {exact: {allowRebuild: true, config: {vectors: {quantization_config: {binary: {}}}}}}")
		d.converges(t, "collections: {exact: {allowRebuild: true, config: {vectors: {quantization_config: {binary: null}}}}}")
		for _, name := range []string{"first", "exact"} {
			assert.NotRegexp(t, "int8|binary", d.Call(t, "GET", "/collections/"+name, ""))
		}
	})
	t.Run("defaults and synonyms", func(t *testing.T) {
		d.converges(t, "collections: {exact: {indexes: {k: keyword, t: text, de: {type: text, stopwords: de, stemmer: {type: snowball, language: de}}}}}")
		d.run(t, 0, `collections: {exact: {
  config: {vectors: {on_disk: false, memory: cached}, hnsw_config: {on_disk: false, memory: cached}, payload: {memory: cold}},
  indexes: {k: {type: keyword, is_tenant: false, on_disk: false}, t: {type: text, lowercase: true, tokenizer: word}}}}`, "apply", "--plan")
	})
	t.Run("an alias that is gone", func(t *testing.T) {
		const file = "aliases: {products: {collection: first, movable: true}}"
		d.converges(t, file)
		d.Call(t, "POST", "/collections/aliases", `{"actions": [{"create_alias": {"alias_name": "products", "collection_name": "exact"}}]}`)
		d.Call(t, "DELETE", "/collections/exact", "")
		assert.Contains(t, d.run(t, 1, file, "apply"), "it has existed and is gone")
		assert.NotContains(t, d.Call(t, "GET", "/aliases", ""), "products")
		d.run(t, 0, file, "apply", "--recreate-alias", "products")
		assert.Contains(t, d.Call(t, "GET", "/aliases", ""), "products")
	})
}

func TestApplySaysThatAFactorHasMadeNoReplicas(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	d := newDeclaring(t, 2)
	file := func(name, factors string) string {
		return "collections: {" + name + ": {config: {vectors: {}, shard_number: 1, " + factors + "}}}"
	}
	d.converges(t, file("c", "replication_factor: 1"))
	const missing = "warning: collections.c: 1 of 1 shards have fewer than 2 replicas"
	assert.Contains(t, d.run(t, 0, file("c", "replication_factor: 2"), "apply"), missing)
	assert.Contains(t, d.run(t, 2, file("c", "replication_factor: 2"), "apply", "--plan"), missing)

	out := d.run(t, 0, file("d", "replication_factor: 5, write_consistency_factor: 6"), "apply")
	assert.Contains(t, out, "5 replicas need as many peers, and the cluster has 2")
	assert.Contains(t, out, "6 replicas cannot acknowledge a write")
	assert.NotContains(t, out, "fewer than")
}

func TestADeclarationGetsItsWriteConsistencyFactorAtCreation(t *testing.T) {
	t.Parallel()
	defaults := []string{"QDRANT__STORAGE__COLLECTION__REPLICATION_FACTOR=3", "QDRANT__STORAGE__COLLECTION__WRITE_CONSISTENCY_FACTOR=2"}
	cluster := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true, Env: defaults})
	d := declaring{busytest.Server{URL: cluster.Servers[0].URL()}, cluster}
	declare := func(name, fields string) string {
		return "collections: {" + name + ": {config: {vectors: {}, " + fields + "}}}"
	}
	for _, c := range []struct{ name, fields, flag, want string }{
		{"inherits", "", "0", "2"},
		{"one", "replication_factor: 1", "0", "1"},
		{"two", "replication_factor: 2", "0", "1"},
		{"three", "replication_factor: 3", "0", "2"},
		{"its-own", "replication_factor: 3, write_consistency_factor: 1", "2", "1"},
		{"two-of-the-values", "replication_factor: 2", "2", "2"},
		{"one-of-the-values", "replication_factor: 3", "1", "1"},
	} {
		d.run(t, 0, declare(c.name, c.fields), "apply", "--write-consistency-factor", c.flag)
		assert.Contains(t, d.Call(t, "GET", "/collections/"+c.name, ""), `"write_consistency_factor":`+c.want, c.name)
	}

	d.run(t, 0, declare("one-of-the-values", "replication_factor: 3"), "apply", "--plan")
	d.run(t, 0, declare("two", "replication_factor: 3"), "apply")
	assert.Contains(t, d.Call(t, "GET", "/collections/two", ""), `"replication_factor":3,"write_consistency_factor":1`)
}

package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// generator writes the JSON of random collections and points.
type generator struct{ *rand.Rand }

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) value(depth int) string {
	switch kind := g.IntN(6); {
	case kind == 0 && depth < 3:
		return "[" + g.value(depth+1) + "," + g.value(depth+1) + "]"
	case kind == 2 && g.IntN(100) == 0:
		return g.pick(strconv.Quote(strings.Repeat("long ", 60_000)), strings.Repeat("[", 90)+strings.Repeat("]", 90), "["+strings.Repeat("7,", 20_000)+"7]")
	case kind == 1 && depth < 3:
		return g.object(depth+1, "a", "b.c")
	}
	return g.pick(`null`, `true`, `false`, `0`, `3`, `3.0`, `-0.25`, `1e300`, `9223372036854775807`, `""`, `"7"`, `"é\n\"<"`, `[]`, `[1,2]`, `{}`)
}

func (g generator) object(depth int, names ...string) string {
	var members []string
	for _, name := range names {
		if g.IntN(3) > 0 {
			members = append(members, strconv.Quote(name)+":"+g.value(depth))
		}
	}
	return "{" + strings.Join(members, ",") + "}"
}

// vectorKinds has the configurations of vectors, and how a point has each of them. N is a number.
var vectorKinds = []struct {
	config  string
	vectors []string
}{
	{`"vectors": {"size": 2, "distance": "Cosine"}`, []string{`"": [N.1, -N]`}},
	{`"vectors": {"a": {"size": 2, "distance": "Dot", "datatype": "float16"}}, "sparse_vectors": {"s": {"modifier": "idf"}, "e": {}}`,
		[]string{`"a": [N.1, N]`, `"s": {"indices": [N, 4294967295], "values": [0.1, N]}`, `"e": {"indices": [], "values": []}`}},
	{`"vectors": {"a": {"size": 1, "distance": "Manhattan", "datatype": "uint8"}, "b": {"size": 2, "distance": "Euclid", "on_disk": true}}`, []string{`"a": [N]`, `"b": [1e-N, N]`}},
	{`"vectors": {"size": 1, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}`, []string{`"": [[N], [0.5], [1]]`}},
	{`"sparse_vectors": {"s": {}}`, []string{`"s": {"indices": [N], "values": [1]}`}},
}

func (g generator) points(vectors []string) string {
	var points []string
	for i := range 25 {
		id, payload := g.pick(fmt.Sprint(i), fmt.Sprint(math.MaxUint64-uint64(i)), strconv.Quote(vector.NameID(fmt.Sprint(i)).String())), g.object(0, "id", "vector", "payload", "$qdrant", "", "a,\"b", "-", "n")
		if i%5 == 4 {
			name := fmt.Sprint("doc-", i)
			id, payload = strconv.Quote(vector.NameID(name).String()), fmt.Sprintf(`{"id": %q, "zero": 0, "no": false, "empty": "", "list": [0, %d]}`, name, i)
		}
		some := slices.DeleteFunc(slices.Clone(vectors), func(string) bool { return g.IntN(4) == 0 })
		points = append(points, fmt.Sprintf(`{"id": %s, "payload": %s, "vector": {%s}}`, id, payload, strings.ReplaceAll(strings.Join(some, ","), "N", fmt.Sprint(1+g.IntN(30)))))
	}
	return strings.Join(points, ",")
}

// dump reads a collection over REST, which shares nothing with the code under test.
func (s realServer) dump(name string, keys ...string) []any {
	info := s.rest("GET", "/collections/"+name, "")
	config := info["config"].(map[string]any)
	// The place of the payload has two spellings.
	delete(config["params"].(map[string]any), "payload")
	if records, has := config["metadata"].(map[string]any); has {
		delete(records, "copied_from")
	}
	all := []any{config, slices.Sorted(maps.Keys(info["payload_schema"].(map[string]any))), s.rest("GET", "/collections/"+name+"/cluster", "")["shard_count"]}
	for _, key := range keys {
		for offset := []byte("0"); string(offset) != "null"; {
			page := s.rest("POST", "/collections/"+name+"/points/scroll", fmt.Sprintf(`{"with_vector": true, "limit": 7, "shard_key": %s, "offset": %s}`, key, offset))
			all = append(all, page["points"].([]any)...)
			offset, _ = json.Marshal(page["next_page_offset"])
		}
	}
	return all
}

// TestExportAndLoadGiveTheSameCollection: for random collections under a tight strict mode, so do JSON lines, Parquet
// and copy.
func TestExportAndLoadGiveTheSameCollection(t *testing.T) {
	s, seeds := startServer(t, "QDRANT__STORAGE__OPTIMIZERS__DEFAULT_SEGMENT_NUMBER=1"), 4*len(vectorKinds)
	s.env = map[string]string{"QDRANT_PROFILE": "production"}
	if testing.Short() {
		seeds = len(vectorKinds)
	}
	for seed := range seeds {
		g, kind, keys, sharding := generator{rand.New(rand.NewPCG(uint64(seed), 0))}, vectorKinds[seed%len(vectorKinds)], []string{"null"}, "auto"
		maxTimeout := 15
		if seed%2 == 1 {
			keys, sharding = []string{`7`, `"7"`}, "custom"
			maxTimeout = 75 // shard keys can be on several peers, so a lower one is raised
		}
		s.rest("PUT", "/collections/a", fmt.Sprintf(`{%s, "sharding_method": %q, "hnsw_config": {"m": 9}, "metadata": {"n": 1}, "strict_mode_config": {"enabled": true,
			"max_query_limit": 7, "max_timeout": %d, "upsert_max_batchsize": 25, "search_allow_exact": false, "unindexed_filtering_retrieve": false}}`, kind.config, sharding, maxTimeout))
		for i, key := range keys {
			if sharding == "custom" {
				s.rest("PUT", "/collections/a/shards", fmt.Sprintf(`{"shard_key": %s, "shards_number": %d}`, key, i+1))
			}
			s.rest("PUT", "/collections/a/points?wait=true", fmt.Sprintf(`{"shard_key": %s, "points": [%s]}`, key, g.points(kind.vectors)))
		}
		s.rest("PUT", "/collections/a/index?wait=true", `{"field_name": "n", "field_schema": "integer"}`)
		want := s.dump("a", keys...)
		require.Len(t, want, 3+25*len(keys))
		for _, way := range []string{"export a a.jsonl; load a.jsonl --collection b; load a.jsonl --collection b", "export a a.parquet; load a.parquet --collection b", "copy a b"} {
			for line := range strings.SplitSeq(way, ";") {
				assert.NotContains(t, s.line(line), "WARNING")
			}
			require.Equal(t, want, s.dump("b", keys...), "seed %d: %s", seed, way)
			s.rest("DELETE", "/collections/b", "")
		}
		s.rest("DELETE", "/collections/a", "")
	}
}

func writeText(t *testing.T, path, text string) {
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func TestALoadReplacesNothingUnasked(t *testing.T) {
	s := startServer(t)
	rows := randomVectors(4, 2)
	writeFBin(t, "part_0.fbin", rows[:2])
	writeFBin(t, "part_1.fbin", rows[2:])
	assert.Contains(t, s.line("load part_0.fbin --collection parts"), "cosine normalizes")
	assert.Contains(t, s.line("load part_0.fbin --collection parts"), "2 stored points were replaced")
	s.refuses("load part_1.fbin --collection parts", "another file.*--first-id.*--overwrite")
	assert.Contains(t, s.line("load part_*.fbin --collection parts"), "has 4 points")
	assert.Contains(t, s.line("load part_1.fbin --collection parts --first-id 4"), "has 6 points")
	s.line("load part_1.fbin --collection parts --overwrite")
	s.refuses("load part_1.fbin --collection parts --payload title", "has no columns")

	s.rest("PUT", "/collections/two", `{"vectors": {"a": {"size": 1, "distance": "Dot"}, "b": {"size": 1, "distance": "Dot", "datatype": "uint8"}}}`)
	writeText(t, "a.csv", "id,vector,x\n1,[1.5],a")
	writeText(t, "b.csv", "id,vector,y\n2,[3],c\n1,[2],b")
	holds := func(want string) {
		t.Helper()
		points, err := json.Marshal(s.dump("two", "null")[3:])
		require.NoError(t, err)
		assert.JSONEq(t, want, string(points))
	}
	s.refuses("load a.csv --collection two --vector-name b --progress-file refused", "1.5, which the datatype uint8 cannot hold")
	s.line("load a.csv --collection two --vector-name a")
	s.refuses("load b.csv --collection two --vector-name b", `point 1 has the vector "a".*--update.*--overwrite`)
	holds(`[{"id": 1, "vector": {"a": [1.5]}, "payload": {"x": "a"}}]`)
	s.line("load b.csv --collection two --vector-name b --update")
	const second = `{"id": 2, "vector": {"b": [3]}, "payload": {"y": "c"}}`
	holds(`[{"id": 1, "vector": {"a": [1.5], "b": [2]}, "payload": {"x": "a", "y": "b"}}, ` + second + `]`)

	assert.Contains(t, s.line("export two a.jsonl --vector-name a"), `the vectors ["b"] are left out`)
	s.refuses("export two a.jsonl --payload titel", "no point has the field titel")
	assert.Contains(t, s.line("load a.jsonl --collection one"), "loaded 1 rows", "the failed export has left the file")
	s.refuses("load a.jsonl --collection one --vector-column typo", `names the column "vector"`)
	writeText(t, "a.jsonl", `{"id": 5, "vector": [1]}`+"\n"+`{"id": 1, "$qdrant": {}}`)
	s.refuses("load a.jsonl --collection one", `point 1 has the vector "a"`)
	s.line("export two both.jsonl")
	s.refuses("load both.jsonl --collection two --vector-name b --update", "--vector-name")
	s.refuses("copy one two", `has the vector "b"`)
	s.refuses("copy two one", `no dense vector "b"`)
	s.line("load a.csv --collection two --vector-name a --overwrite")
	holds(`[{"id": 1, "vector": {"a": [1.5]}, "payload": {"x": "a"}}, ` + second + `]`)

	s.in = s.does("export", "parts", "-", "--format", "parquet")
	assert.Contains(t, s.line("load - --collection piped --shard-key eu"), "has 6 points")
	assert.Contains(t, s.line("export piped -"), `"shard_key":"eu"`)
	assert.NoFileExists(t, "-")

	// The rows of a deleted shard key are loaded again, although another key has their ids.
	writeText(t, "us.csv", "id,vector\n1,[1 2]\n2,[1]")
	s.refuses("load us.csv --collection piped --shard-key us", "1 rows are loaded")
	s.refuses("load us.csv --collection piped --shard-key us --update", "belongs to another load")
	s.rest("POST", "/collections/piped/shards/delete", `{"shard_key": "us"}`)
	writeText(t, "us.csv", "id,vector\n1,[1 2]\n2,[1 3]")
	assert.Contains(t, s.line("load us.csv --collection piped --shard-key us --continue"), "has 8 points")
}

// The files of testdata/export-v1 are stored formats: rows, settings, the record of a model, and an unfinished export.
func TestAStoredExportLoads(t *testing.T) {
	fixture, err := filepath.Abs("testdata/export-v1")
	require.NoError(t, err)
	s := startServer(t)
	require.NoError(t, os.CopyFS(".", os.DirFS(fixture)))
	s.line("load docs.jsonl --collection docs")
	assert.Regexp(t, `(?s)of key eu.*vector text +2 dimensions, euclid.*vector words +sparse.*index lang`, s.line("inspect docs"))
	s.refuses("query docs --text question --embed-model other", `embedded with the model "small"`)
	checkpoint, err := os.ReadFile("again.jsonl.progress")
	require.NoError(t, err)
	writeText(t, "again.jsonl.progress", strings.Replace(string(checkpoint), "TARGET", s.target, 1))
	assert.Contains(t, s.line("export docs again.jsonl"), "continuing at row 1")
	want, _ := os.ReadFile("docs.jsonl")
	got, err := os.ReadFile("again.jsonl")
	require.NoError(t, err)
	assert.Equal(t, string(want), string(got))
}

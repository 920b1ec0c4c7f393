package command

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vector/tune"
)

func TestAColumnKeepsItsType(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", "id,vector,zip,n,d\n1,[1 2],01067,1,31.12.2024\n")
	writeText(t, "b.csv", "id,vector,zip,n\n2,[1 3],10115,2\n")
	assert.Regexp(t, `(?s)guessed the types zip:text \(a leading zero.*datetime index of field d cannot read`, s.line("load a.csv --collection c --index d:datetime"))
	assert.NotContains(t, s.line("load b.csv --collection c"), "guessed")
	for filter, want := range map[string]string{"zip=10115": "1", "zip=01067": "1", "zip!=01067": "1", `zip="10115"`: "1", "n=2": "1", "n>0": "2"} {
		assert.Equal(t, want+"\n", s.does("query", "c", "--count", "--filter", filter), filter)
	}
	s.line("load b.csv --collection d --index zip:keyword --type n:text")
	assert.Contains(t, s.line("query d --id 2"), `{"n":"2","zip":"10115"}`)
	writeText(t, "z.csv", "id,vector,n\n3,[1 3],007\n")
	s.refuses("load z.csv --collection c", "not of the type integer.*--type n:text")

	writeText(t, "u.csv", "id,t\n2,new\n9,none\n")
	s.refuses("load u.csv --collection c --update", `id 9.*no such point`)
	assert.Contains(t, s.line("query c --with-vectors --filter t=new"), `"t":"new","zip":"10115"}  {"":[0.3`)
}

func TestAFlagOverridesTheTypeOfAnIndex(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", "id,vector,n\n1,[1 2],7\n")
	assert.Contains(t, s.line("load a.csv --collection c --index n:keyword --type n:integer"), "keyword index of field n cannot read")
	assert.Contains(t, s.line("query c --id 1"), `{"n":7}`)
}

func TestThousandsAreNoDecimalsInALaterLoad(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "first.csv", "id,vector,n\n1,[1 2],7\n")
	s.line("load first.csv --collection stored")
	s.line("load first.csv --collection indexed --index n:float")
	for _, later := range []string{"id\tvector\tn\n2\t[1 2]\t1.200\n3\t[1 2]\t950\n", "id;vector;n\n2;[1 2];1.234\n", "id\tvector\tn\n2\t[1 2]\t1.234\n3\t[1 2]\t2,5\n"} {
		writeText(t, "later.csv", later)
		s.refuses("load later.csv --collection stored", "may separate thousands.*--type n:float")
		s.refuses("load later.csv --collection indexed", "may separate thousands")
	}
	s.line("load later.csv --collection stored --type n:float")
	assert.Contains(t, s.line("query stored --id 2"), `{"n":1.234}`)
	writeText(t, "decimals.csv", "id,vector,n\n4,[1 2],1.200\n5,[1 2],950\n6,[1 2],0.5\n")
	s.line("load decimals.csv --collection indexed")
	assert.Contains(t, s.line("query indexed --id 4"), `{"n":1.2}`)
}

func TestLargeRowsOfAnExportLoad(t *testing.T) {
	long, err := filepath.Abs("../vectorfile/testdata/cases/long-text.jsonl.zst")
	require.NoError(t, err)
	s := startInProcess(t)
	s.line("load --collection long", long)
	s.line("export long long.parquet")
	assert.NotContains(t, textOfFile(t, "long.parquet.collection.json"), "max_row_mib")
	s.line("load long.parquet --collection again")
	want := s.does("query", "long", "--id", "1", "--output", "json")
	assert.Greater(t, len(want), 260_000)
	assert.Equal(t, want, s.does("query", "again", "--id", "1", "--output", "json"))

	// The estimate takes each brace for an object, so this row is above the limit without being large.
	writeText(t, "a.jsonl", `{"id":1,"vector":[1,2],"text":"`+strings.Repeat("{", 700_000)+`"}`)
	s.line("load a.jsonl --collection a --max-row-mib 512")
	s.line("export a out.jsonl")
	s.refuses("load out.jsonl --collection b --max-row-mib 256", "limit of 256 MiB")
	assert.Regexp(t, "(?s)has 1 points.*let a row take", s.line("load out.jsonl --collection b"))
}

func TestACopyIntoTheAliasKeepsTheWayBack(t *testing.T) {
	s := startInProcess(t)
	writeLines(t, "rows.jsonl", randomVectors(5, 4))
	s.line("load rows.jsonl --collection a")
	s.line("copy a v1 --alias live")
	s.line("copy a v2 --alias live")
	s.refuses("copy a live --alias live", "alias live points to collection v2")
	s.line("copy a live --alias live --update")
	assert.Equal(t, map[string]string{"live": "v2", "live_previous": "v1"}, s.aliases())
}

func TestQueriesThatTieThroughoutAreCounted(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", "id,vector\n1,[1 0]\n2,[1 0]\n3,[1 0]\n4,[1 0]\n5,[0 1]\n")
	s.line("load a.csv --collection c")
	tuner, err := tune.New(t.Context(), s.db, "c", tune.Options{Limit: 2, Queries: [][]float32{{1, 0}, {0, 1}}})
	require.NoError(t, err)
	measured, err := tuner.Measure(t.Context())
	require.NoError(t, err)
	assert.Equal(t, 2, measured.Queries)
	assert.Equal(t, 1, measured.Tied)
}

func TestBadRowsAreSkippedAndLoadAfterRepair(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", "id,vector,t\n1,[1 x],a\n2,[1 2],b\n3,[1],c\n2,[1 3],d\n5,[1 4],e,f\n6,[1 5],g\n")
	s.refuses("load a.csv --collection c --skip-bad-rows 2", "(?s)more than 2 rows.*a.csv, line 5.*--allow-duplicates")
	assert.Regexp(t, "(?s)has 2 points.*continuing at row 3.*skipped 4 bad rows", s.line("load a.csv --collection c --skip-bad-rows 4"))
	const skipped = "a.csv.c.skipped.jsonl"
	s.line("load a.csv --collection c --skip-bad-rows 4")
	lines := textOfFile(t, skipped)
	assert.Equal(t, 4, strings.Count(lines, "\n"), "a repeated load adds no row twice")
	s.refuses("load "+skipped+" --collection c --skip-bad-rows 1 --bad-rows-file "+skipped, "is being loaded")
	writeText(t, skipped, strings.NewReplacer("[1 x]", "[1 9]", "[1]", "[1,8]", `"id":2`, `"id":4`, `"$unread":"5,[1 4],e,f",`, "").Replace(lines))
	assert.Contains(t, s.line("load "+skipped+" --collection c"), "has 6 points")
}

func TestPromoteComparesWithTheCollectionInUse(t *testing.T) {
	s := startInProcess(t)
	writeLines(t, "rows.jsonl", randomVectors(20, 4))
	writeLines(t, "zeros.jsonl", append(randomVectors(19, 4), make([]float32, 4)))
	writeLines(t, "wide.jsonl", randomVectors(20, 6))
	s.line("load rows.jsonl --collection v1 --index lang:keyword")
	s.line("promote v1 --alias docs")
	for name, c := range map[string]struct{ load, refusal string }{
		"bare":  {"rows.jsonl", "payload index lang:keyword is missing"},
		"named": {"rows.jsonl --index lang:keyword --vector-name a", `vector "" is missing`},
		"dot":   {"rows.jsonl --index lang:keyword --distance dot", `\(dot\) instead of`},
		"wide":  {"wide.jsonl --index lang:keyword", `6 dimensions \(cosine\) instead of 4`},
		"zeros": {"zeros.jsonl --index lang:keyword", "1 of 20 random vectors are zero"},
	} {
		s.line("load " + c.load + " --collection " + name)
		s.refuses("promote "+name+" --alias docs", c.refusal)
		assert.Equal(t, "v1", s.aliases()["docs"])
	}
	require.NoError(t, s.db.SaveModel(t.Context(), "dot", "", vector.Model{Name: "other"}))
	assert.Contains(t, s.line("promote dot --alias docs"), "because it is of another model")
	s.line("promote bare --alias docs --allow-changes")
	s.line("copy bare v3 --alias docs")
	assert.Contains(t, s.line("rollback --alias docs"), "points to bare instead of v3")

	assert.Equal(t, []string{"the shard key eu is missing"}, otherLosses(schema{shardKeys: []any{"eu"}}, schema{shardKeys: []any{nil}}))
	assert.Contains(t, degenerate([][]float32{{1}, {1}, {1}, {2}}, qdrant.Distance_Dot), "equal")
	assert.Contains(t, degenerate([][]float32{{1}, {float32(math.NaN())}, {float32(math.Inf(1))}}, qdrant.Distance_Dot), "2 of 3 random vectors have NaN")
	assert.False(t, (&verifyOptions{}).judgeRecall(tune.Measurement{Recall: 1, Queries: 3, Tied: 2}, false).Passed)
}

// TestAProviderWithHabits uses an endpoint like Azure's, which answers only once four requests are under way.
func TestAProviderWithHabits(t *testing.T) {
	s := startInProcess(t)
	s.env = map[string]string{"VECTOR_EMBED_API_KEY": "sesame"}
	var together sync.WaitGroup
	together.Add(4)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct {
			Input []string
			Kind  string
		}
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
		assert.Equal(t, "v7 sesame", r.URL.Query().Get("api-version")+" "+r.Header.Get("Api-Key"))
		assert.Equal(t, request.Input[0] == "question", request.Kind == "query")
		if request.Input[0] == "wait" {
			together.Done()
			together.Wait()
		}
		var data []any
		for _, text := range request.Input {
			data = append(data, map[string]any{"embedding": []int{1, min(len(text), 900)}})
		}
		assert.NoError(t, writeJSON(w, map[string]any{"data": data}))
	}))
	t.Cleanup(server.Close)
	writeText(t, "a.csv", "text\n"+strings.Repeat("wait\n", 4)+strings.Repeat("long ", 300))
	said := s.line(`load a.csv --collection c --number --embed text --embed-model m --embed-batch 1 --embed-fields {"kind":"document"}`,
		"--embed-query-fields", `{"kind":"query"}`, "--embed-url", server.URL+"?api-version=v7&code=secret")
	assert.Contains(t, said, "truncates the text of point 4")
	s.line("query c --text question --embed-url " + server.URL)
	s.line("export c c.jsonl")
	assert.NotRegexp(t, "secret|sesame", textOfFile(t, "c.jsonl.collection.json"))
	s.refuses(`load a.csv --collection d --embed text --embed-fields {"api_key":"x"}`, "must hold no key")

	texts := "text\n"
	for i := range 30 {
		texts += fmt.Sprintf("same %d\n", 10+i)
	}
	writeText(t, "same.csv", texts)
	s.refuses("load same.csv --collection c --number --first-id 9 --embed text --embed-url "+server.URL, "same vector for different texts")
}

func TestHybridSearchTenantsAndLargePoints(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIP: slow; run: make test-all")
	}
	s, e := startServer(t), startEndpoint(t)
	pages := "id,text\n"
	for i := range 40 {
		pages += fmt.Sprintf("%d,the manual of the pump XK%d\n", i, 7000+i)
	}
	writeText(t, "pages.csv", pages)
	s.line("load pages.csv --collection pages --embed text --bm25 --embed-model m --embed-url " + e.url)
	s.line("copy pages again --embed text")
	assert.NotContains(t, s.line("query again --text XK7017 --limit 3 --no-bm25"), "XK7017")
	assert.Contains(t, s.line("query again --text XK7017 --limit 3"), "XK7017")

	s.rest("PUT", "/collections/tenants", `{"vectors": {"size": 8, "distance": "Cosine"}, "hnsw_config": {"m": 0, "payload_m": 16}}`)
	writeLines(t, "rows.jsonl", randomVectors(1500, 8))
	s.line("load rows.jsonl --collection tenants --index lang:keyword")
	s.line("promote tenants --alias t --sample 20 --filter lang=en")
	assert.NotContains(t, s.line("inspect tenants"), "switched off")

	const key = "18446744073709551615"
	s.rest("PUT", "/collections/a", `{"vectors": {"size": 128, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}, "sharding_method": "custom", "metadata": {"n": 1}}`)
	s.rest("PUT", "/collections/a/shards", `{"shard_key": `+key+`}`)
	multi, err := json.Marshal(randomVectors(1030, 128))
	require.NoError(t, err)
	s.rest("PUT", "/collections/a/points?wait=true", fmt.Sprintf(`{"shard_key": %s, "points": [{"id": 1, "vector": %s, "payload": {"deep": %s1%s}}]}`,
		key, multi, strings.Repeat(`{"a":`, 98), strings.Repeat("}", 98)))
	s.line("export a a.parquet")
	file, err := os.Stat("a.parquet")
	require.NoError(t, err)
	assert.Less(t, file.Size(), int64(1030*128*4*3/2))
	s.line("load a.parquet --collection b")
	assert.Equal(t, s.dump("a", key), s.dump("b", key))
}

func TestTheOtherClusterHasItsOwnTLS(t *testing.T) {
	first := &vector.TLSFiles{Authorities: "first"}
	for line, want := range map[string]*vector.TLSFiles{
		"": first, "--to-tls=false": nil, "--to-tls": {}, "--to-ca other": {Authorities: "other"}, "--to-server-name q": {ServerName: "q"},
	} {
		c, flags := &copying{}, commandline.Of(pflag.NewFlagSet("copy", pflag.ContinueOnError))
		c.define(flags)
		require.NoError(t, flags.Parse(strings.Fields(line)))
		assert.Equal(t, want, c.otherTLS(flags, first), line)
	}
}

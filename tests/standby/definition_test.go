package standby_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/showcase"
)

func TestOneCollectionAndItsHalts(t *testing.T) {
	t.Parallel()
	p := follow(t, startRegion(t, 1), startRegion(t, 1))
	p.from.create(t, "c", 1, 1)
	p.catchUp(t, "c")
	whole := p.collection("c").Bytes
	assert.Equal(t, 300, must(p.to.api.Collection(t.Context(), "c"))(t).IndexedVectors, "the graph comes along")
	require.ErrorContains(t, standby.Open(t.Context(), p.Standby), "not promoted")

	p.forget()
	p.catchUp(t, "c")
	assert.Zero(t, p.collection("c").Bytes, "without a change")
	p.from.write(t, "c", 299, 2)
	p.from.Call(t, "POST", "/collections/c/points/delete?wait=true", `{"points": [1, 2, 3]}`)
	p.catchUp(t, "c")
	assert.Less(t, p.collection("c").Bytes, whole/50, "only the two points are sent")

	halts := func(why string, points int, named ...string) {
		t.Helper()
		_ = p.Cycle(t.Context())
		require.True(t, p.collection("c").Halted)
		assert.Contains(t, p.Status().Text(), why)
		require.NoError(t, p.Rejoin(t.Context(), named, false, logTo(t)))
		_ = p.Cycle(t.Context())
		assert.Equal(t, points, must(p.to.api.Count(t.Context(), "c", nil, true))(t), "nothing is discarded without a confirmation")
		require.NoError(t, p.Rejoin(t.Context(), named, true, logTo(t)))
	}
	require.NoError(t, p.from.api.DeleteCollection(t.Context(), "c"))
	p.from.create(t, "c", 1, 1)
	halts("created again", 298)
	p.catchUp(t, "c")

	snapshot := must(p.from.api.SnapshotShard(t.Context(), "c", 0))(t)
	p.from.write(t, "c", 300, 700)
	p.catchUp(t, "c")
	require.NoError(t, p.from.api.RecoverShard(t.Context(), "c", 0, snapshot))
	halts("less than half", 1000)
	p.catchUp(t, "c")

	require.NoError(t, p.from.api.DeleteCollection(t.Context(), "c"))
	require.NoError(t, p.Rejoin(t.Context(), nil, true, logTo(t)))
	halts("no longer has it", 300, "c")

	p.to.create(t, "c", 1, 1)
	p.from.Call(t, "PUT", "/collections/c", `{}`)
	halts("has not created it", 300)
	p.catchUp(t, "c")

	require.ErrorContains(t, follow(t, p.to, p.from).Cycle(t.Context()), "collections of its own")
	require.ErrorContains(t, follow(t, p.to, p.from).Rejoin(t.Context(), nil, true, logTo(t)), "the source is a standby")
	require.ErrorContains(t, follow(t, p.from, p.from).Rejoin(t.Context(), nil, true, logTo(t)), "the same peers")
	p.Versions = []string{"1.0.0"}
	require.ErrorContains(t, p.Cycle(t.Context()), "standby.serverVersions")
}

func TestACopyDoesNotGetTheStandbysDefaultQuantization(t *testing.T) {
	t.Parallel()
	p := follow(t, startRegion(t, 1), startRegion(t, 1, "QDRANT__STORAGE__COLLECTION__QUANTIZATION__SCALAR__TYPE=int8"))
	p.from.create(t, "c", 1, 1)
	p.catchUp(t, "c")
	assert.Nil(t, must(p.to.api.Describe(t.Context(), "c"))(t).Config["quantization_config"])
}

// With three peers, one lacks a shard.
func TestDefinitions(t *testing.T) {
	slowtest.Skip(t)
	p := follow(t, startRegion(t, 2), startRegion(t, 3))
	p.from.CreateTuned(t, 2)
	p.from.CreateKeyed(t)
	p.from.intercept("", func(_ int, r *http.Request) (*http.Response, error) {
		assert.Regexp(t, `^GET |^POST .*/(changes/ids|points/scroll)$`, r.Method+" "+r.URL.Path, "the primary is only read")
		return p.from.direct.RoundTrip(r)
	})
	p.catchUp(t, "tuned")
	p.catchUp(t, "keyed")
	assert.Equal(t, map[string]string{"live": "tuned"}, must(p.to.api.Aliases(t.Context()))(t))

	for _, request := range []string{
		`DELETE tuned/index/n?wait=true {}`,
		`PUT tuned/index?wait=true {"field_name": "needle", "field_schema": "keyword"}`,
		`PUT tuned/index?wait=true {"field_name": "place", "field_schema": "geo"}`,
		`PUT tuned/vectors/extra?wait=true {"dense": {"size": 2, "distance": "Dot"}}`,
		`PUT tuned/vectors/terms?wait=true {"sparse": {"modifier": "idf"}}`,
		`DELETE tuned/vectors/words?wait=true {}`,
		`PUT tuned/points/vectors?wait=true {"points": [{"id": 7, "vector": {"extra": [1, 2], "terms": {"indices": [3], "values": [1]}}}]}`,
		`PATCH tuned {"hnsw_config": {"m": 11}, "optimizers_config": {"indexing_threshold": 1}, "metadata": {"owner": null, "team": {"a": 1}}, "strict_mode_config": {"max_query_limit": 400}}`,
		`POST aliases {"actions": [{"rename_alias": {"old_alias_name": "live", "new_alias_name": "current"}}]}`,
		`POST keyed/shards/delete {"shard_key": "7"}`,
		`PUT keyed/shards?timeout=120 {"shard_key": "7"}`,
	} {
		parts := strings.SplitN(request, " ", 3)
		p.from.Call(t, parts[0], "/collections/"+parts[1], parts[2])
	}
	p.from.WriteKeyed(t)
	p.catchUp(t, "tuned")
	p.catchUp(t, "keyed")
	for _, query := range []string{
		`"using": "dense", "query": [1, 2, 50.3], "params": {"exact": true}`, `"using": "multi", "query": [[1, 2]], "params": {"exact": true}`,
		`"using": "extra", "query": [1, 1]`, `"using": "terms", "query": {"indices": [3], "values": [1]}`,
		`"filter": {"must": [{"key": "text", "match": {"text": "poi"}}, {"key": "needle", "match": {"value": "` + showcase.Needle + `"}}]}`,
	} {
		ids := func(r *region) []string {
			return regexp.MustCompile(`id:\d+`).FindAllString(fmt.Sprint(r.Call(t, "POST", "/collections/current/points/query", "{"+query+"}")), -1)
		}
		assert.NotEmpty(t, ids(p.to), query)
		assert.Equal(t, ids(p.from), ids(p.to), query)
	}

	p.from.hook.Store(nil)
	p.from.publishGate(t, true)
	p.promote(t, false)
	p.to.WriteKeyed(t)
	for _, name := range []string{"current", "keyed"} {
		assert.Equal(t, p.from.Read(t, name), p.to.Read(t, name))
	}
	assert.Len(t, must(p.to.api.Aliases(t.Context()))(t), 1)
}

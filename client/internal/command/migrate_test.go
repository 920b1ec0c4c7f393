package command

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func TestASourceThatFailsDeletesNothing(t *testing.T) {
	from, to := startInProcess(t), startInProcess(t)
	writeText(t, "a.csv", "id,vector\n1,[1 2]\n2,[1 3]\n3,[1 4]\n")
	from.line("load a.csv --collection docs")
	migrate := "migrate --page-size 1 --to " + to.target
	from.line(migrate)
	writeText(t, "b.csv", "id,vector\n0,[1 5]\n")
	to.line("load b.csv --collection docs")
	from.refuses(migrate+" --delete", "(?s)point 0 is surplus.*nothing was changed")

	release := from.cluster.Servers()[0].FailCalls(qdranttest.CallFault{Method: "Scroll", After: 2, Code: codes.PermissionDenied})
	from.refuses(migrate+" --delete --yes", "at the source.*nothing was changed")
	assert.Equal(t, "4\n", to.does("query", "docs", "--count"))
	release()
	assert.Contains(t, from.line(migrate+" --delete --yes"), "both sides are equal")
	assert.Equal(t, "3\n", to.does("query", "docs", "--count"))
}

func TestAnUnfinishedCopyWithASurplusAliasIsNotEqual(t *testing.T) {
	from, to := startInProcess(t), startInProcess(t)
	writeText(t, "a.csv", "id,vector\n1,[1 2]\n2,[1 3]\n3,[1 4]\n")
	from.line("load a.csv --collection docs")
	migrate := "migrate --page-size 1 --to " + to.target
	release := from.cluster.Servers()[0].FailCalls(qdranttest.CallFault{Method: "Scroll", After: 2, Code: codes.PermissionDenied})
	from.refuses(migrate, "the same command continues")
	release()
	require.NoError(t, to.db.Alias(t.Context(), "live", "docs"))

	from.refuses(migrate+" --delete --yes", "(?s)has the alias live.*not equal")
}

func TestAMigrationKeepsEveryKindOfPoint(t *testing.T) {
	from, to := startServer(t), startServer(t, "QDRANT__STORAGE__COLLECTION__REPLICATION_FACTOR=2")
	from.rest("PUT", "/collections/shepherd-tokens", `{}`)
	from.rest("PUT", "/collections/c", `{"sharding_method": "custom", "sparse_vectors": {"s": {}}, "vectors": {
		"f": {"size": 300, "distance": "Cosine"}, "h": {"size": 300, "distance": "Cosine", "datatype": "float16"},
		"m": {"size": 300, "distance": "Cosine", "multivector_config": {"comparator": "max_sim"}},
		"b": {"size": 2, "distance": "Cosine", "datatype": "uint8"}
	}, "strict_mode_config": {"enabled": true, "max_query_limit": 30, "upsert_max_batchsize": 20}}`)
	random := rand.New(rand.NewPCG(1, 2))
	fill := func(key string) {
		from.rest("PUT", "/collections/c/shards", `{"shard_key": `+key+`}`)
		for id := range 50 {
			numbers := make([]string, 300)
			for i := range numbers {
				numbers[i] = fmt.Sprint(random.NormFloat64())
			}
			from.rest("PUT", "/collections/c/points?wait=true", fmt.Sprintf(`{"shard_key": %s, "points": [
				{"id": %d, "payload": {"id": null, "whole": 1.0, "x": [%s]},
				 "vector": {"f": [%[3]s], "h": [%[3]s], "m": [[%[3]s]], "b": [3, 200], "s": {"indices": [9, 1], "values": [1, 2]}}},
				{"id": "%s", "vector": {}}]}`, key, id, strings.Join(numbers, ","), vector.NameID(fmt.Sprint(id))))
		}
	}
	fill(`"eu"`)
	fill(`7`)
	migrate := "migrate --to " + to.target
	from.refuses("migrate --yes --to passthrough:///"+from.target, "the same peers")
	from.line(migrate + " --plan")
	assert.Empty(t, to.rest("GET", "/collections", "")["collections"])
	assert.Contains(t, from.line(migrate), "the replication factor 2")
	assert.Contains(t, from.line(migrate), "both sides are equal")

	fill(`"us"`)
	from.rest("POST", "/collections/c/shards/delete", `{"shard_key": 7}`)
	from.rest("PUT", "/collections/c/index?wait=true", `{"field_name": "whole", "field_schema": "float"}`)
	from.rest("POST", "/collections/c/points/vectors/delete?wait=true", `{"shard_key": "eu", "points": [3], "vector": ["s"]}`)
	require.NoError(t, from.db.Alias(t.Context(), "live", "c"))
	assert.Regexp(t, `(?s)c +finished +200 +100 +1 +100 .*index whole, the shard key us, the alias live`, from.line(migrate+" --plan"))
	from.refuses(migrate+" --yes", "--delete is not set")
	assert.Regexp(t, `c +finished +200 +0 +0 +0 +0 +100\nboth sides are equal`, from.line(migrate+" --delete --yes"))
	assert.Contains(t, to.rest("GET", "/collections/live", "")["payload_schema"], "whole")

	require.NoError(t, from.db.Alias(t.Context(), "other", "c"))
	assert.Regexp(t, "(?s)alias other stays behind.*default of its cluster is 2", from.line("copy c copied --to "+to.target))
	from.rest("POST", "/collections/c/points/delete?wait=true", `{"shard_key": "eu", "points": [3]}`)
	assert.Contains(t, from.line("copy c copied --to "+to.target), "1 points that this run has not copied")
	assert.Len(t, to.rest("GET", "/collections", "")["collections"], 2)

	from.rest("PUT", "/collections/gone", `{}`)
	from.line(migrate + " gone")
	from.rest("DELETE", "/collections/gone", "")
	require.NoError(t, from.db.Unalias(t.Context(), "live"))
	from.refuses(migrate+" --delete --yes", "(?s)has the collection gone.*has the alias live.*not equal")
	from.rest("PUT", "/collections/lossy", `{"vectors": {"size": 64, "distance": "Dot", "datatype": "turbo4"}}`)
	from.refuses(migrate, "turbo4.*nothing was changed")
	assert.Equal(t, 1, strings.Count(from.run(strings.Fields(migrate)...).err, "turbo4"), "the refusal needs no note")
	assert.Contains(t, from.line("copy lossy rewritten"), "turbo4, which changes")
	assert.Contains(t, from.line("export lossy lossy.jsonl"), "turbo4, which changes")
}

func TestAMigrationTellsOneClusterFromACopyOfItsVolumes(t *testing.T) {
	from := startServer(t)
	from.rest("PUT", "/collections/c", `{"vectors": {"size": 1, "distance": "Dot"}}`)
	from.rest("PUT", "/collections/c/points?wait=true", `{"points": [{"id": 1, "vector": [1]}]}`)
	for _, flags := range []string{"--plan", "--yes", "--delete --yes"} {
		from.refuses("migrate --into-existing --to passthrough:///"+from.target+" "+flags, "lead to one cluster")
	}
	assert.Len(t, from.rest("GET", "/collections", "")["collections"], 1)

	to := from.startCopy()
	from.rest("PUT", "/collections/c/points?wait=true", `{"points": [{"id": 2, "vector": [2]}]}`)
	from.refuses("migrate --yes --to "+to.GRPC(), "the same peers")
	assert.Contains(t, from.line("migrate --into-existing --yes --to "+to.GRPC()), "both sides are equal")
}

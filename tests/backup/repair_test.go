package backup

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// TestTheRepairOfACollection: Given two shard keys whose replicas on one peer have missed a few writes; Then one command
// rewrites only those points, each into its shard key and with all its vectors.
func TestTheRepairOfACollection(t *testing.T) {
	t.Parallel()
	f, s := newFolder(t, startStore(t)), startServers(t, 2, qdrantprocess.Options{})
	s.Call(t, "PUT", "/collections/words?timeout=120", `{"sharding_method": "custom", "replication_factor": 2,
		"vectors": {"dense": {"size": 2, "distance": "Dot"}}, "sparse_vectors": {"sparse": {}}}`)
	keys := []string{`7`, `"7"`}
	for _, key := range keys {
		s.Call(t, "PUT", "/collections/words/shards?timeout=120", `{"shard_key": `+key+`, "shards_number": 1}`)
	}
	require.NoError(t, s.AwaitActive(t.Context(), "words", 2))
	for i, key := range keys {
		write := func(method, route, request string) {
			s.Call(t, method, "/collections/words/points"+route+"?wait=true", `{"shard_key": `+key+`, `+request+`}`)
		}
		write("PUT", "", `"points": [{"id": 1, "vector": {"dense": [1, 2]}, "payload": {"old": true}}, {"id": 2, "vector": {}}]`)
		shard := clusterapi.ShardID(i + 1)
		old, err := s.api.SnapshotShard(t.Context(), "words", shard)
		require.NoError(t, err)
		write("PUT", "", `"points": [{"id": 1, "vector": {"sparse": {"indices": [3], "values": [0.5]}}},
			{"id": 3, "vector": {}, "payload": {"n": 9007199254740993}}]`)
		write("POST", "/delete", `"points": [2]`)
		path := fmt.Sprintf("/collections/words/shards/%d/snapshots/recover?wait=true", shard)
		s.Call(t, "PUT", path, fmt.Sprintf(`{"location": %q, "priority": "no_sync"}`, old))
	}
	right := clusterapi.New(s.Servers[1].URL(), apiKey)
	all := clusterapi.ScrollRequest{Limit: 10, WithPayload: true, WithVector: true}
	want, err := right.ScrollReplica(t.Context(), "words", 1, all)
	require.NoError(t, err)

	said := f.works(t, "repair", "words", s.flag, "--from="+right.URL(), "--save="+filepath.Join(t.TempDir(), "points.jsonl"))
	assert.Contains(t, said, "rewriting 3 points")
	assert.NotContains(t, said, "overwriting")
	for _, shard := range []clusterapi.ShardID{1, 2} {
		got, err := s.api.ScrollReplica(t.Context(), "words", shard, all)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
}

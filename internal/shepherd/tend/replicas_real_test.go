package tend

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// twoPoints starts two servers, and creates the collection words with one shard and two points.
func twoPoints(t *testing.T, factor int, env ...string) []*qdrantprocess.Server {
	t.Helper()
	cluster := qdrantprocess.Start(t, 2, qdrantprocess.Options{Env: env})
	first := cluster.Servers[0]
	put(t, first, "/collections/words?timeout=120", fmt.Sprintf(`{"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": %d}`, factor))
	require.NoError(t, cluster.AwaitActive(t.Context(), "words", factor))
	put(t, first, "/collections/words/points?wait=true", `{"points": [{"id": 1, "vector": [1, 2]}, {"id": 2, "vector": [3, 4]}]}`)
	return cluster.Servers
}

func awaitBothPointsOnEach(t *testing.T, servers []*qdrantprocess.Server) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		for _, server := range servers {
			status, err := clusterapi.New(server.URL(), "").ReplicaStatus(t.Context(), "words", 0)
			require.NoError(c, err)
			require.Equal(c, 2, status.Points)
		}
	}, patience, 100*time.Millisecond)
}

func TestARealCollectionGetsTheMinimumOfReplicas(t *testing.T) {
	servers := twoPoints(t, 1)
	w := realFixture(t, servers)
	options := w.realOptions(servers)
	options.Settings.MinReplicationFactor = 2
	w.run(options)
	awaitBothPointsOnEach(t, servers)
}

func TestARealDamagedReplicaIsRecreatedWithoutAWrite(t *testing.T) {
	servers := twoPoints(t, 2, "QDRANT__STORAGE__HANDLE_COLLECTION_LOAD_ERRORS=true")
	w := realFixture(t, servers)
	damaged := servers[1]
	damaged.Kill()
	files, err := filepath.Glob(filepath.Join(damaged.Storage(), "collections", "words", "0", "segments", "*", "segment.json"))
	require.NoError(t, err)
	require.NoError(t, os.Truncate(files[0], 0))
	require.NoError(t, damaged.Start(t.Context()))
	w.pods[1] = kube.Pod{Name: damaged.Name, UID: damaged.Name, Ordinal: 1, Ready: false}
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_, err := clusterapi.New(damaged.URL(), "").ReplicaStatus(t.Context(), "words", 0)
		require.ErrorContains(c, err, "has not loaded", "a backup must not choose it")
	}, patience, 100*time.Millisecond)

	w.run(w.realOptions(servers))
	awaitBothPointsOnEach(t, servers)
}

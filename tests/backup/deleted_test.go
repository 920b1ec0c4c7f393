package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
)

// patience is for real servers on a busy machine. No test waits so long unless it fails.
const patience = 5 * time.Minute

func (s servers) busy() busytest.Server { return busytest.Server{URL: s.URL, Key: apiKey} }

func (s servers) count(t *testing.T, collection string) int {
	t.Helper()
	points, err := s.api.CountReplica(t.Context(), collection, 0, true)
	require.NoError(t, err)
	return int(points)
}

// TestTheServerBringsDeletedPointsBack pins two faults of Qdrant. When it fails, a release has mended one: see which of the
// precautions and of the entries in docs/limits.md are still needed.
func TestTheServerBringsDeletedPointsBack(t *testing.T) {
	s := startServers(t, 1, qdrantprocess.Options{})
	t.Run("in_a_snapshot", func(t *testing.T) {
		defer s.empty(t)
		s.busy().Create(t, "busy")
		require.Equal(t, busytest.Live, s.count(t, "busy"))
		name, err := s.api.SnapshotShard(t.Context(), "busy", 0)
		require.NoError(t, err)
		require.NoError(t, s.api.RecoverShard(t.Context(), "busy", 0, name))
		assert.Equal(t, busytest.Written, s.count(t, "busy"))
	})
	for setting, value := range map[string]string{
		"optimizers_config":   `{"flush_interval_sec": 6}`,
		"params":              `{"read_fan_out_factor": 1}`,
		"hnsw_config":         `{"full_scan_threshold": 5000}`,
		"vectors":             `{"": {"on_disk": true}}`,
		"quantization_config": `{"scalar": {"type": "int8"}}`,
		"sparse_vectors":      `{"words": {"modifier": "idf"}}`,
	} {
		t.Run("by_a_change_of_"+setting, func(t *testing.T) {
			defer s.empty(t)
			s.busy().Create(t, "busy")
			s.Call(t, "PATCH", "/collections/busy?timeout=120", fmt.Sprintf(`{%q: %s}`, setting, value))
			assert.Eventually(t, func() bool { return s.count(t, "busy") == busytest.Written }, patience, 100*time.Millisecond)
		})
	}
}

func TestABackupDuringAnIndexBuildHasNoDeletedPoint(t *testing.T) {
	f, s := newFolder(t, startStore(t)), startServers(t, 1, qdrantprocess.Options{})
	s.busy().Create(t, "busy")
	s.Call(t, "PATCH", "/collections/busy?timeout=120", `{"strict_mode_config": {"enabled": true, "max_query_limit": 700}}`)
	assert.NotContains(t, f.works(t, "backup", s.flag), "may hold")
	s.empty(t)
	shard := f.identity.Newest(t, f.Catalog).Collections[0].Shards[0]
	require.NotNil(t, shard.Live)
	assert.Error(t, shard.Points.Check(busytest.Live+1, 0), "there is no margin without writes")

	f.works(t, "verify", s.flag)
	f.works(t, "restore", s.flag)
	assert.Equal(t, busytest.Live, s.count(t, "busy"))
	s.empty(t)

	t.Run("without_shepherd", func(t *testing.T) {
		f.restoreByScript(t, s, "busy", 1)
		assert.Equal(t, busytest.Live, s.count(t, "busy"))
	})
}

// TestReplicasThatDiffer: Given an Active replica that has missed writes of each kind; Then a backup takes the other one and says so,
// compare finds each point, and repair saves and corrects them.
func TestReplicasThatDiffer(t *testing.T) {
	t.Parallel()
	f, s := newFolder(t, startStore(t)), startServers(t, 2, qdrantprocess.Options{})
	s.Call(t, "PUT", "/collections/words?timeout=120", `{"vectors": {"size": 4, "distance": "Cosine", "datatype": "float16"}, "shard_number": 1, "replication_factor": 2}`)
	require.NoError(t, s.AwaitActive(t.Context(), "words", 2))
	s.busy().Upsert(t, "words", 0, 600, 4)
	assert.Equal(t, "words/0: 2 equal replicas, 600 points\n", f.works(t, "compare", s.flag))
	old, err := s.api.SnapshotShard(t.Context(), "words", 0)
	require.NoError(t, err)
	s.busy().Upsert(t, "words", 599, 1000, 4)
	s.Call(t, "POST", "/collections/words/points/payload?wait=true", `{"points": [1], "payload": {"a": {"b": 1, "c": 18446744073709551615}}}`)
	s.Call(t, "POST", "/collections/words/points/delete?wait=true", `{"points": [2]}`)
	s.Call(t, "PUT", "/collections/words/points?wait=true", `{"points": [{"id": "0a000000-0000-4000-8000-000000000000", "vector": [1, 2, 3, 4]}]}`)
	s.Call(t, "PUT", "/collections/words/shards/0/snapshots/recover?wait=true", fmt.Sprintf(`{"location": %q, "priority": "no_sync"}`, old))

	said := f.works(t, "backup", s.flag)
	assert.Contains(t, said, "1000 points")
	assert.Contains(t, said, "1 of its shards may hold deleted points")
	assert.Contains(t, f.works(t, "restore", s.flag, "--as=copy", "--dry-run"), "differed in at least 402 ids")

	code, said := f.run(t.Context(), "compare", "words", s.flag)
	assert.Equal(t, 1, code)
	assert.Contains(t, said, "404 points DIFFER, such as [1 2 599 600 601]")
	assert.Contains(t, said, "600 points, lacks 401")

	file, from := filepath.Join(t.TempDir(), "points.jsonl"), "--from="+s.Servers[1].URL()
	f.fails(t, "has no replica", "repair", "words/0", s.flag, "--from=q-7", "--save="+file)
	f.fails(t, "nothing was changed", "repair", "words/0", s.flag, from, "--save="+t.TempDir())
	assert.Contains(t, f.works(t, "repair", "words/0", s.flag, from, "--save="+file), "2 equal replicas, 1000 points")
	saved, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, 404, strings.Count(string(saved), "\n"))
	assert.Regexp(t, `(?m)^\{"version":1,"collection":"words","shard":0,"id":2,"replicas":\{.*"[0-9]+":\{"id":2,"payload":\{\},"vector":\[`, string(saved))
}

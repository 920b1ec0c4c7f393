package chart

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
)

// StartServers runs real servers with the rendered settings of collections, indexes and optimizers, until the test ends.
func (o Objects) StartServers(t testing.TB, peers int, env ...string) *qdrantprocess.Cluster {
	t.Helper()
	servertest.RequireBinary(t)
	storage := map[string]any{}
	for _, section := range []string{"collection", "hnsw_index", "optimizers", "performance"} {
		storage[section], _ = At(o.Config(t), "storage."+section)
	}
	config, err := yaml.Marshal(map[string]any{"storage": storage})
	require.NoError(t, err)
	directory := t.TempDir()
	for i := range peers {
		file := filepath.Join(directory, fmt.Sprint("q-", i), "config", "production.yaml")
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o750))
		require.NoError(t, os.WriteFile(file, config, 0o600))
	}
	cluster, err := qdrantprocess.New(t.Context(), directory, peers, qdrantprocess.Options{Env: append(env, "RUN_MODE=production")})
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return cluster
}

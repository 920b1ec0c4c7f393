//go:build compose

package compose

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Given data that was written through compose/compose.yaml, when compose runs in the root of the clone, then it is the same
// project with the same settings, and finds the data.
func TestTheRootIsTheSameProject(t *testing.T) {
	t.Parallel()
	clone := t.TempDir()
	require.NoError(t, os.CopyFS(clone, fstest.MapFS{
		"compose.yaml":         {Data: []byte(read(t, "compose.yaml"))},
		"compose/compose.yaml": {Data: []byte(read(t, "compose", "compose.yaml"))},
	}))
	inner := filepath.Join(clone, "compose", "compose.yaml")
	stack := newStack(t, []string{"qdrant"}, nil, inner)
	stack.must(t, "up", "--detach")
	server := stack.ready(t)
	server.create(t, "kept")
	server.fill(t, "kept", 10)
	stack.must(t, "down")

	stack.files = withServerImage(t, []string{filepath.Join(clone, "compose.yaml")})
	stack.must(t, "up", "--detach")
	assert.Equal(t, 10, stack.ready(t).count(t, "kept"))

	require.NoError(t, os.WriteFile(filepath.Join(clone, "compose", ".env"), []byte("QDRANT_API_KEY=sesame\n"), 0o600))
	compose, err := composeCommand()
	require.NoError(t, err)
	config := func(flags ...string) string {
		out, err := run(t.Context(), stack.environ(), slices.Concat(compose, flags, []string{"config"})...)
		require.NoError(t, err)
		return out
	}
	fromRoot := config("--project-directory", clone)
	assert.Equal(t, config("--file", inner), fromRoot)
	assert.Contains(t, fromRoot, "name: qdrant_storage")
	assert.Contains(t, fromRoot, "API_KEY: sesame")
}

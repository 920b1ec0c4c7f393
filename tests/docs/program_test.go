package docs

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

var programBlock = regexp.MustCompile("(?s)<!-- program -->\n```go\n(.*?)```")

// TestTheProgramOfTheClientsPageRuns as it stands on the page.
func TestTheProgramOfTheClientsPageRuns(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(root, "docs", "client", "README.md"))
	require.NoError(t, err)
	block := programBlock.FindSubmatch(page)
	require.NotNil(t, block, "the page has no program")

	// The overlay puts the program into the workspace without writing there.
	directory := t.TempDir()
	source, overlay := filepath.Join(directory, "main.go"), filepath.Join(directory, "overlay.json")
	require.NoError(t, os.WriteFile(source, block[1], 0o600))
	absolute, err := filepath.Abs(root)
	require.NoError(t, err)
	replace, err := json.Marshal(map[string]map[string]string{"Replace": {filepath.Join(absolute, "client", "cmd", "page", "main.go"): source}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(overlay, replace, 0o600))
	program := filepath.Join(directory, "page")
	build := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay, "-o", program, "./client/cmd/page")
	build.Dir = root
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))

	run := exec.CommandContext(t.Context(), program)
	run.Env = append(os.Environ(), "QDRANT_TARGET="+qdranttest.Start(t, 1, qdranttest.Options{}).Target(), "QDRANT_API_KEY=")
	out, err = run.CombinedOutput()
	require.NoError(t, err, string(out))
	assert.Equal(t, "1 0.9910548\n", string(out))
}

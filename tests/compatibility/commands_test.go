package compatibility

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

// withAModel matches the command lines that need the reader's texts and embedding server, and those that are chained to them.
var withAModel = regexp.MustCompile(`.*--embed-url(.*&&\n)*.*\n`)

// TestCommands runs the command lines of the last release's documents, and continues from the checkpoints that releases have written.
func TestCommands(t *testing.T) {
	t.Parallel()
	binary := build(t, root, "client/cmd/vector")
	// begin returns a shell with a new server, in a directory with the stored files.
	begin := func(t *testing.T) func(string) string {
		directory, target := t.TempDir(), qdranttest.Start(t, 1, qdranttest.Options{}).Target()
		for _, file := range glob(t, "testdata/formats/checkpoints/*") {
			content := bytes.ReplaceAll(read(t, file), []byte("127.0.0.1:16334"), []byte(target))
			require.NoError(t, os.WriteFile(filepath.Join(directory, filepath.Base(file)), content, 0o600))
		}
		return func(script string) string {
			return run(t, directory, "env", "-i", "QDRANT_TARGET="+target, "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"), "sh", "-ec", script)
		}
	}
	t.Run("documents", func(t *testing.T) {
		shell := begin(t)
		shell("vector load rows.jsonl --collection rows; vector export rows embeddings.parquet")
		commands := withAModel.ReplaceAllString(string(read(t, lastRelease(t), "commands.txt")), "")
		assert.Contains(t, shell(commands), "year")
	})
	t.Run("checkpoints", func(t *testing.T) {
		shell := begin(t)
		shell("head -n 20 rows.jsonl >first.jsonl; vector load first.jsonl --collection loaded")
		// Git does not keep the time of a file.
		assert.Contains(t, shell("vector load rows.jsonl --collection loaded --continue 2>&1"), "continuing at row 20")
		shell("vector export loaded all.jsonl")
		assert.Equal(t, "30", strings.TrimSpace(shell("wc -l <all.jsonl")))
		shell("vector load rows.jsonl --collection rows --distance dot; vector export rows whole.jsonl")
		for _, file := range []string{"unversioned.jsonl", "version-2.jsonl"} {
			assert.Contains(t, shell("vector export rows "+file+" 2>&1; cmp whole.jsonl "+file), "continuing")
		}
	})
}

func TestCheckWithoutANamespace(t *testing.T) {
	t.Parallel()
	w := shepherdtest.New(t, 1, qdranttest.Options{})
	delete(w.Env, "SHEPHERD_NAMESPACE")
	_, out, said := w.RunWith(t.Context(), w.DialWithSidecars(t, http.StatusOK), "check", "--replicas=1")
	assert.Contains(t, out, "is one of 1 peers", said)
}

//go:build compose

package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// TestBackup: Given the stack with a key; When its volumes are deleted after a backup; Then the restores of the README bring the
// collection back: from the stack's own prefix, and from another one with a key that may only read.
func TestBackup(t *testing.T) {
	t.Parallel()
	if err := images.Present(t.Context(), images.Shepherd); err != nil {
		t.Skipf("SKIP: %v", err)
	}
	minio, identity := objectstore.Start(t, objectstore.Gateway(t, "bridge")), objectstore.NewIdentity(t)
	minio.AddUsers(t)
	settings := fmt.Sprintf("SHEPHERD_ENDPOINT=%s\nSHEPHERD_BUCKET=%s\nSHEPHERD_RECIPIENTS=%s\n", minio.URL, objectstore.Bucket, identity.Recipient)
	settings += "SHEPHERD_PREFIX=laptop\nSHEPHERD_INCREMENTAL=true\n"
	for name, value := range objectstore.Keys(objectstore.Root) {
		settings += name + "=" + value + "\n"
	}
	file := filepath.Join(t.TempDir(), "backup.env")
	require.NoError(t, os.WriteFile(file, []byte(settings), 0o600))
	reader := objectstore.Keys("restore")
	variables := map[string]string{
		"QDRANT_BACKUP_ENV": file, "QDRANT_API_KEY": "sesame", "IDENTITY": identity.File,
		"READ_KEY_ID": reader["AWS_ACCESS_KEY_ID"], "READ_SECRET": reader["AWS_SECRET_ACCESS_KEY"],
	}
	stack := newStack(t, []string{"qdrant"}, variables, stackFile, root+"/compose/compose.backup.yaml")
	up := func() server {
		stack.must(t, "up", "--detach")
		server := stack.ready(t)
		server.key = "sesame"
		return server
	}
	before := up()
	before.create(t, "words")
	before.fill(t, "words", 100)
	stack.must(t, "run", "--rm", "-T", "shepherd", "backup")
	assert.Contains(t, stack.must(t, "run", "--rm", "-T", "shepherd", "prune"), "kept 1 backups")
	before.fill(t, "words", 150)
	stack.must(t, "run", "--rm", "-T", "shepherd", "backup", "--prefix", "qdrant/q-qdrant")

	restores := documentedRestores(t)
	require.Len(t, restores, 2)
	for i, points := range []int{100, 150} {
		stack.must(t, "down", "--volumes")
		after := up()
		stack.typeIn(t, strings.Replace(restores[i], "<identity", `<"$IDENTITY"`, 1))
		assert.Equal(t, points, after.count(t, "words"))
	}
}

func documentedRestores(t *testing.T) (commands []string) {
	t.Helper()
	for _, block := range manual.Blocks(t, "../compose/README.md") {
		for line := range strings.Lines(strings.ReplaceAll(block.Text, "\\\n", "")) {
			if strings.Contains(line, "shepherd restore") {
				commands = append(commands, line)
			}
		}
	}
	return commands
}

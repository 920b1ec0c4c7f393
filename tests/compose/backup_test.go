//go:build compose

package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// TestBackup: Given the stack with a key; When its volumes are deleted after a backup; Then a restore brings the collection back.
func TestBackup(t *testing.T) {
	t.Parallel()
	if err := images.Present(t.Context(), images.Shepherd); err != nil {
		t.Skipf("SKIP: %v", err)
	}
	minio, identity := objectstore.Start(t, objectstore.Gateway(t, "bridge")), objectstore.NewIdentity(t)
	settings := fmt.Sprintf("SHEPHERD_ENDPOINT=%s\nSHEPHERD_BUCKET=%s\nSHEPHERD_RECIPIENTS=%s\n", minio.URL, objectstore.Bucket, identity.Recipient)
	for name, value := range objectstore.Keys(objectstore.Root) {
		settings += name + "=" + value + "\n"
	}
	file := filepath.Join(t.TempDir(), "backup.env")
	require.NoError(t, os.WriteFile(file, []byte(settings), 0o600))
	require.NoError(t, os.Chmod(identity.File, 0o644)) //nolint:gosec // the user in the container has another number
	stack := newStack(t, []string{"qdrant"}, map[string]string{"QDRANT_BACKUP_ENV": file, "QDRANT_API_KEY": "sesame"}, stackFile, root+"/compose/compose.backup.yaml")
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

	stack.must(t, "down", "--volumes")
	after := up()
	stack.must(t, "run", "--rm", "-T", "--volume", identity.File+":/identity:ro", "shepherd", "restore", "--identity-file", "/identity")
	assert.Equal(t, 100, after.count(t, "words"))
}

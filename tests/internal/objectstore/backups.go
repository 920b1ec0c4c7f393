package objectstore

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// Identity is a key pair of age.
type Identity struct {
	// File has the Text that age-keygen wrote.
	File, Text, Recipient string
	Private               archive.Identities
	Format                archive.Format
}

// NewIdentity runs age-keygen.
func NewIdentity(t testing.TB) Identity {
	t.Helper()
	text, err := exec.CommandContext(t.Context(), "age-keygen").Output()
	require.NoError(t, err)
	i := Identity{File: filepath.Join(t.TempDir(), "identity"), Text: string(text), Recipient: string(regexp.MustCompile(`age1\w+`).Find(text))}
	require.NoError(t, os.WriteFile(i.File, text, 0o600))
	i.Private, err = archive.ParseIdentities(bytes.NewReader(text))
	require.NoError(t, err)
	i.Format, err = archive.NewFormat(true, []string{i.Recipient})
	require.NoError(t, err)
	return i
}

// Newest returns the contents of the newest backup.
func (i Identity) Newest(t testing.TB, c catalog.Catalog) catalog.Contents {
	t.Helper()
	list, err := c.List(t.Context())
	require.NoError(t, err)
	require.NotEmpty(t, list)
	contents, err := c.Contents(t.Context(), list[len(list)-1], i.Private)
	require.NoError(t, err)
	return contents
}

// Alter replaces a text in the shards of the newest backup with another one of the same length, and corrects all hashes.
// Only a signature or a fingerprint can show that.
func (i Identity) Alter(t testing.TB, c catalog.Catalog, old, altered string) {
	t.Helper()
	contents, found := i.Newest(t, c), false
	for _, collection := range contents.Collections {
		for n, shard := range collection.Shards {
			var tar bytes.Buffer
			require.NoError(t, c.Read(t.Context(), &tar, shard.Object, i.Private))
			if !bytes.Contains(tar.Bytes(), []byte(old)) {
				continue
			}
			// Under the same key: an object with another one has no fingerprint, and would fail whatever it holds.
			object := shard.Object
			stored, err := c.Store.Upload(t.Context(), object.Key, func(to io.Writer) (err error) {
				object.Digest, err = i.Format.Pack(to, func(to io.Writer) error {
					_, err := to.Write(bytes.ReplaceAll(tar.Bytes(), []byte(old), []byte(altered)))
					return err
				})
				return err
			})
			object.Stored = stored
			require.NoError(t, err)
			collection.Shards[n].Object, found = object, true
		}
	}
	require.True(t, found, "no shard has %q", old)
	require.NoError(t, c.Commit(t.Context(), contents, i.Format))
}

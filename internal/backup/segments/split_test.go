package segments

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func segmentWith(files ...string) clusterapi.Segment {
	s := clusterapi.Segment{ID: "s", Files: map[string]*uint64{}}
	for _, name := range files {
		s.Files[name] = nil
	}
	return s
}

func TestWhichFilesAreFixed(t *testing.T) {
	t.Parallel()
	for name, fixed := range map[string]bool{
		"vector_storage/matrix.dat": true, "vector_index-a/graph.bin": true, "payload_storage/page_12.dat": true,
		"vector_storage/deleted.dat": false, "vector_storage-a/deleted/flags_a.dat": false, "payload_storage/tracker.dat": false,
		"vector_index-a/inverted_index_config.json": false, "vector_storage-a/store/tracker.dat": false,
		"id_tracker.deleted": false, "id_tracker.versions": false, "payload_index/a/values.bin": false, "unknown": false,
	} {
		assert.Equal(t, fixed, len(fixedFiles(segmentWith(sealedMark, name))) == 2, name)
		assert.Empty(t, Name(segmentWith("mutable_"+sealedMark, name), ""), "%s of an appendable segment", name)
	}
}

// graph has a name for which a tar needs a second header.
var graph = "vector_index-" + strings.Repeat("n", 100) + "/graph.bin"

// partial returns a snapshot with one sealed segment, of which it has some files.
func partial(t *testing.T, files ...string) []byte {
	t.Helper()
	manifest, err := json.Marshal(segmentWith(graph, "id_tracker.deleted", sealedMark))
	require.NoError(t, err)
	var snapshot bytes.Buffer
	entries := tar.NewWriter(&snapshot)
	add := func(name, content string) {
		require.NoError(t, entries.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Format: tar.FormatGNU}))
		_, err := io.WriteString(entries, content)
		require.NoError(t, err)
	}
	add("segments/s/files/"+manifestFile, string(manifest))
	for _, name := range files {
		add("segments/s/files/"+name, path.Base(name))
	}
	add("wal/closed-7", "wal")
	add("shard_config.json", "config")
	require.NoError(t, entries.Close())
	return snapshot.Bytes()
}

func contents(t *testing.T, part io.Reader) (all []string) {
	t.Helper()
	for entries := tar.NewReader(part); ; {
		_, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		content, err := io.ReadAll(entries)
		require.NoError(t, err)
		all = append(all, string(content))
	}
}

func into(fixed, rest io.Writer) Splitter {
	return Splitter{Rest: rest, Store: func(_ clusterapi.Segment, produce func(io.Writer) error) error { return produce(fixed) }}
}

func TestThePartsOfTwoSnapshotsMakeOne(t *testing.T) {
	t.Parallel()
	var fixed, rest bytes.Buffer
	splitter := into(&fixed, &rest)
	result, err := splitter.Split(bytes.NewReader(partial(t, graph, "id_tracker.deleted", sealedMark)))
	require.NoError(t, err)
	assert.Empty(t, result.Reused)
	assert.Equal(t, []string{"id_tracker.deleted", "wal", "config"}, contents(t, &rest))

	splitter.Stored = clusterapi.Manifest{"s": segmentWith(graph, sealedMark), "merged meanwhile": {}}
	splitter.WithoutWAL = true
	result, err = splitter.Split(bytes.NewReader(partial(t, "id_tracker.deleted")))
	require.NoError(t, err)
	assert.Len(t, result.Reused, 1)
	assert.EqualValues(t, 7, result.WALIndex)
	assert.Equal(t, []string{"graph.bin", sealedMark, "id_tracker.deleted", "config"}, contents(t, io.MultiReader(&fixed, &rest)))
}

func TestASnapshotThatIsNotWholeIsRefused(t *testing.T) {
	t.Parallel()
	splitter := into(io.Discard, io.Discard)
	whole := partial(t, graph, "id_tracker.deleted", sealedMark)
	for size := 0; size < len(whole); size += 128 {
		_, err := splitter.Split(bytes.NewReader(whole[:size]))
		assert.ErrorContains(t, err, "incomplete snapshot", size)
	}
	_, err := splitter.Split(bytes.NewReader(partial(t, sealedMark)))
	assert.ErrorContains(t, err, "lacks 1 files")

	splitter.Stored = clusterapi.Manifest{"s": segmentWith(sealedMark)}
	_, err = splitter.Split(bytes.NewReader(partial(t, graph)))
	assert.ErrorContains(t, err, "gained or lost a vector")
}

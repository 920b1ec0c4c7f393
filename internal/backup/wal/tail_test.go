package wal

import (
	"archive/tar"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"math/bits"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// written returns a file of a WAL. tests/backup has those of a real server.
func written(seed uint32, entries ...string) *fstest.MapFile {
	content, crc := header(seed), seed
	for _, entry := range entries {
		framed := binary.LittleEndian.AppendUint64(nil, uint64(len(entry)))
		framed = append(framed, entry...)
		framed = append(framed, make([]byte, (4-len(entry))&7)...)
		crc = crc32.Update(^bits.Reverse32(crc), castagnoli, framed)
		content = binary.LittleEndian.AppendUint32(append(content, framed...), crc)
	}
	return &fstest.MapFile{Data: append(content, make([]byte, 64)...)}
}

func flipped(f *fstest.MapFile, entry string) *fstest.MapFile {
	f.Data[bytes.Index(f.Data, []byte(entry))] ^= 1
	return f
}

func flushedAt(index string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(`{"ack_index":` + index + `}`)}
}

// unpack returns the name of each archived file, followed by its entries.
func unpack(t *testing.T, archived io.Reader) string {
	t.Helper()
	var words []string
	for files := tar.NewReader(archived); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return strings.Join(words, " ")
		}
		require.NoError(t, err)
		content, err := io.ReadAll(files)
		require.NoError(t, err)
		words = append(words, path.Base(h.Name))
		s, err := newScanner(bytes.NewReader(content), h.Size, 0)
		require.NoError(t, err)
		for s.offset < h.Size {
			entry := content[s.offset:]
			require.NoError(t, s.advance())
			words = append(words, string(entry[lengthSize:][:binary.LittleEndian.Uint64(entry)]))
		}
	}
}

func read(t *testing.T, directory fs.FS, after *Position) (string, Position) {
	t.Helper()
	tail, err := Open(directory, after)
	if errors.Is(err, ErrCut) {
		return "cut", Position{}
	}
	require.NoError(t, err)
	defer tail.Close()
	var archived bytes.Buffer
	require.NoError(t, tail.Archive(&archived))
	return unpack(t, &archived), tail.End
}

func TestWhetherAWALContinues(t *testing.T) {
	t.Parallel()
	_, position := read(t, fstest.MapFS{"open-1": written(1, "one", "two")}, nil)
	large := strings.Repeat("x", 3*bufferSize)
	for name, c := range map[string]struct {
		now  fstest.MapFS
		want string
	}{
		"nothing new":       {fstest.MapFS{"open-1": written(1, "one", "two")}, ""},
		"new entries":       {fstest.MapFS{"open-1": written(1, "one", "two", "three", large)}, "closed-2 three " + large},
		"half an entry":     {fstest.MapFS{"open-1": flipped(written(1, "one", "two", "three", "four"), "four")}, "closed-2 three"},
		"closed at its end": {fstest.MapFS{"closed-0": written(1, "one", "two"), "open-2": written(2, "three")}, "closed-2 three"},
		"closed twice": {fstest.MapFS{
			"closed-0": written(1, "one", "two", "three"), "closed-3": written(2, "four"), "open-9": written(3, "five"), "open-10": written(4),
		}, "closed-2 three closed-3 four closed-4 five"},

		"deleted":            {fstest.MapFS{"closed-3": written(2, "four"), "open-3": written(3)}, "cut"},
		"another replica":    {fstest.MapFS{"open-1": written(7, "one", "two", "three")}, "cut"},
		"from a snapshot":    {fstest.MapFS{"closed-2": written(7), "open-1": written(8, "three")}, "cut"},
		"a lost end":         {fstest.MapFS{"open-1": written(1, "one")}, "cut"},
		"another end":        {fstest.MapFS{"open-1": written(1, "one", "owt", "three")}, "cut"},
		"a lost beginning":   {fstest.MapFS{"open-1": flipped(written(1, "one", "two"), "one")}, "cut"},
		"a gap":              {fstest.MapFS{"closed-0": written(1, "one", "two"), "closed-3": written(2, "four"), "open-3": written(3)}, "cut"},
		"another format":     {fstest.MapFS{"open-1": flipped(written(1, "one", "two"), "\x00")}, "cut"},
		"unreadable entries": {fstest.MapFS{"open-1": written(1, "one", "two"), flushedFile: flushedAt("3")}, "cut"},
		"an unknown state":   {fstest.MapFS{"open-1": written(1, "one", "two"), flushedFile: flushedAt("null")}, "cut"},
	} {
		got, _ := read(t, c.now, &position)
		assert.Equal(t, c.want, got, name)
	}
}

func TestALogBeginsWhereTheServerWouldReplay(t *testing.T) {
	t.Parallel()
	directory := fstest.MapFS{"closed-5": written(1, "five", "six"), "open-2": written(2, "seven")}
	for index, want := range map[string]string{"0": "closed-5 five six closed-7 seven", "6": "closed-6 six closed-7 seven", "7": "closed-7 seven"} {
		directory[flushedFile] = flushedAt(index)
		got, _ := read(t, directory, nil)
		assert.Equal(t, want, got, index)
	}
}

func TestTheEmptyWALOfARestoredReplicaContinues(t *testing.T) {
	t.Parallel()
	_, position := read(t, fstest.MapFS{"closed-5": written(1), "open-1": written(2)}, nil)
	got, _ := read(t, fstest.MapFS{"closed-5": written(2, "five"), "open-2": written(3, "six")}, &position)
	assert.Equal(t, "closed-5 five closed-6 six", got)
}

// renaming is a directory whose first listing misses the file that is being closed.
type renaming struct {
	fstest.MapFS
	listed bool
}

func (r *renaming) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := r.MapFS.ReadDir(name)
	if !r.listed {
		entries = entries[1:]
	}
	r.listed = true
	return entries, err
}

func TestAFileThatIsClosedDuringTheListing(t *testing.T) {
	t.Parallel()
	got, _ := read(t, &renaming{MapFS: fstest.MapFS{"closed-0": written(1, "one"), "open-2": written(2, "two")}}, nil)
	assert.Equal(t, "closed-0 one closed-1 two", got)
}

func TestEntriesThatAreTruncatedWhileTheyAreRead(t *testing.T) {
	t.Parallel()
	open := written(1, "one", "two")
	tail, err := Open(fstest.MapFS{"open-1": open}, nil)
	require.NoError(t, err)
	flipped(open, "two")
	assert.ErrorIs(t, tail.Archive(io.Discard), ErrCut)
}

package wal

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// The server appends to open-N, and renames a full file after the index of its first entry (lib/wal/src/lib.rs).
const (
	closedPrefix = "closed-"
	openPrefix   = "open-"
	flushedFile  = "first-index"
)

// listing has the numbers in the names of the files, in order.
type listing struct{ closed, open []uint64 }

func numberAfter(prefix, name string) (uint64, bool) {
	text, found := strings.CutPrefix(name, prefix)
	number, err := strconv.ParseUint(text, 10, 64)
	return number, found && err == nil
}

func list(directory fs.FS) (listing, error) {
	entries, err := fs.ReadDir(directory, ".")
	var l listing
	for _, entry := range entries {
		if index, is := numberAfter(closedPrefix, entry.Name()); is {
			l.closed = append(l.closed, index)
		}
		if id, is := numberAfter(openPrefix, entry.Name()); is {
			l.open = append(l.open, id)
		}
	}
	slices.Sort(l.closed)
	slices.Sort(l.open)
	return l, err
}

// from returns the files that have the entry before an index and all later ones, and the index of their first entry.
// Further open files are empty until the first one is closed.
func (l listing) from(index uint64) (names []string, first uint64) {
	before, _ := slices.BinarySearch(l.closed, index)
	closed := l.closed[max(0, before-1):]
	for _, start := range closed {
		names = append(names, fmt.Sprint(closedPrefix, start))
	}
	if len(l.open) > 0 {
		names = append(names, fmt.Sprint(openPrefix, l.open[0]))
	}
	if len(closed) > 0 {
		first = closed[0]
	}
	return names, first
}

// readFlushed returns the index from which the server would replay after a crash. It is before the deletes that only an
// optimizer knows of, and which a snapshot lacks.
func readFlushed(directory fs.FS) (uint64, error) {
	file, err := directory.Open(flushedFile)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	var state struct {
		Index *uint64 `json:"ack_index"`
	}
	if json.NewDecoder(io.LimitReader(file, 1024)).Decode(&state) != nil || state.Index == nil {
		return 0, fmt.Errorf("%w: %s has an unknown format", ErrCut, flushedFile)
	}
	return *state.Index, nil
}

// file stays readable when the server renames or deletes it.
type file struct {
	io.ReaderAt
	io.Closer
	name string
	size int64
}

func openFile(directory fs.FS, name string) (file, error) {
	opened, err := directory.Open(name)
	if err != nil {
		return file{}, err
	}
	info, err := opened.Stat()
	reader, seekable := opened.(io.ReaderAt)
	if err != nil || !seekable {
		return file{}, errors.Join(fmt.Errorf("%s cannot be read as a file", name), err, opened.Close())
	}
	return file{ReaderAt: reader, Closer: opened, name: name, size: info.Size()}, nil
}

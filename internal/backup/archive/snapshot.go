package archive

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

const bufferSize = 256 << 10

// lastEntry ends every snapshot of a shard (lib/collection/src/shards/replica_set/snapshots.rs), and a footer of two
// empty blocks every tar.
const (
	lastEntry  = "shard_config.json"
	footerSize = 1024
)

// CopySnapshot copies the snapshot of a shard, and returns an error unless it is whole. A server that fails ends its
// stream as if it were complete, and would restore a tar that ends between two entries.
func CopySnapshot(to io.Writer, from io.Reader) error {
	return WalkSnapshot(to, from, func(string, io.Reader) error { return nil })
}

// WalkSnapshot is CopySnapshot, and calls a function with each entry.
func WalkSnapshot(to io.Writer, from io.Reader, visit func(name string, content io.Reader) error) error {
	ends := &ends{from: from, to: to}
	err := checkSnapshot(bufio.NewReaderSize(io.TeeReader(ends, ends), bufferSize), visit)
	return ends.explain(err)
}

// explain returns the error of the sender or the receiver of a snapshot, or else what is wrong with it.
func (e *ends) explain(err error) error {
	switch {
	case e.err != nil:
		return e.err
	case err != nil:
		return fmt.Errorf("the server sent an incomplete snapshot, and its log says why: %w", err)
	}
	return nil
}

func checkSnapshot(stream io.Reader, visit func(string, io.Reader) error) error {
	var offset counter
	entries := tar.NewReader(io.TeeReader(stream, &offset))
	last, end, folders := "", int64(0), map[string]bool{}
	for {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return fmt.Errorf("reading the tar at %q: %w", last, err)
		}
		last, end = path.Clean(header.Name), int64(offset)+header.Size
		folder, _, _ := strings.Cut(last, "/")
		folders[folder] = true
		if err := visit(last, entries); err != nil {
			return fmt.Errorf("reading the tar at %q: %w", last, err)
		}
	}
	if err := checkEnd(last, int64(offset)-end, folders); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, stream)
	return err
}

// checkEnd judges a tar by its last entry, the bytes after that, and its top folders.
func checkEnd(last string, footer int64, folders map[string]bool) error {
	switch {
	case last != lastEntry:
		return fmt.Errorf("the tar ends with %q instead of %s", last, lastEntry)
	case footer < footerSize:
		return errors.New("the tar has no footer")
	case !folders["segments"] || !folders["wal"]:
		return errors.New("the tar lacks the segments or the write-ahead log")
	}
	return nil
}

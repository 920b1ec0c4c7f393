package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
)

// Entries yields the entries of a log in their order, and ends after an error. The log of the consensus has the same files
// as that of a replica.
func Entries(directory fs.FS) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		files, err := list(directory)
		if err != nil {
			yield(nil, err)
			return
		}
		names, _ := files.from(0)
		for _, name := range names {
			more, err := yieldEntries(directory, name, yield)
			if err != nil {
				yield(nil, fmt.Errorf("reading %s: %w", name, err))
			}
			if !more {
				return
			}
		}
	}
}

func yieldEntries(directory fs.FS, name string, yield func([]byte, error) bool) (more bool, err error) {
	f, err := openFile(directory, name)
	if err != nil {
		return false, err
	}
	defer func() { _ = f.Close() }()
	s, err := newScanner(io.NewSectionReader(f, 0, f.size), f.size, 0)
	if err != nil {
		return false, err
	}
	for more = true; more; {
		from := s.offset
		if err := s.advance(); errors.Is(err, errEnd) {
			return true, nil
		} else if err != nil {
			return false, err
		}
		entry := make([]byte, s.offset-from)
		if _, err := f.ReadAt(entry, from); err != nil {
			return false, err
		}
		length := min(binary.LittleEndian.Uint64(entry), uint64(len(entry)-lengthSize)) // the server may have truncated the log meanwhile
		more = yield(entry[lengthSize:][:length], nil)
	}
	return false, nil
}

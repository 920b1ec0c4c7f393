package wal

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
)

// place is a position with its offset in the file that has the entry before it.
type place struct {
	Position
	offset int64
}

// resume is Open for a place that this process has read before, so that no power loss lies in between. It reads only the new
// entries. It returns nil if the place is not in the open file.
func resume(directory fs.FS, from place) *Tail {
	files, err := list(directory)
	if err != nil || len(files.open) == 0 {
		return nil
	}
	f, err := openFile(directory, fmt.Sprint(openPrefix, files.open[0]))
	if err != nil {
		return nil
	}
	tail := &Tail{begin: from.Position, files: []file{f}}
	s := scanner{Position: from.Position, offset: from.offset, size: f.size}
	s.from = bufio.NewReaderSize(io.NewSectionReader(f, from.offset, f.size-from.offset), bufferSize)
	if crc, err := crcBefore(f, from.offset); err != nil || crc != from.CRC || s.advanceTo(math.MaxUint64) != nil {
		tail.Close()
		return nil
	}
	tail.Span = Span{Entries: s.Index - from.Index, End: s.Position}
	tail.end = place{s.Position, s.offset}
	tail.pieces = []piece{{file: f, begin: from.Position, end: s.Position, offset: from.offset, size: s.offset - from.offset}}
	return tail
}

// recoveredAt returns where the WAL of a replica began when the server recovered it from a snapshot. The server leaves an
// empty file there, until the first one after it is full.
func recoveredAt(directory fs.FS) (*Position, error) {
	files, err := list(directory)
	if err != nil {
		return nil, err
	}
	notRecovered := fmt.Errorf("%w: it lacks its first entries, or has not begun with a snapshot", ErrCut)
	if len(files.closed) != 1 {
		return nil, notRecovered
	}
	f, err := openFile(directory, fmt.Sprint(closedPrefix, files.closed[0]))
	if err != nil {
		return nil, errors.Join(notRecovered, err)
	}
	defer func() { _ = f.Close() }()
	p, err := f.pieceFrom(files.closed[0], files.closed[0])
	if err != nil || p.size > 0 {
		return nil, errors.Join(notRecovered, err)
	}
	return &p.begin, nil
}

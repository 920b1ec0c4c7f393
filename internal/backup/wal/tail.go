package wal

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ErrCut means that it is not certain that the WAL has all entries after a position.
var ErrCut = clusterapi.ErrLogCut

// Span says which entries a tail has.
type Span struct {
	Entries uint64 `json:"entries"`
	// End is where the next tail begins.
	End Position `json:"end"`
}

// Tail is the end of a WAL. It has every entry that was written before it was opened.
type Tail struct {
	Span
	begin  Position
	end    place
	files  []file
	pieces []piece
}

// piece is the part of one file that belongs to a tail.
type piece struct {
	file         file
	begin, end   Position
	offset, size int64
}

// openAttempts bounds how often the server may close a file just while the files are opened.
const openAttempts = 5

// Open returns the entries of a directory after a position. Without one, it returns those that the segments may lack.
func Open(directory fs.FS, after *Position) (_ *Tail, err error) {
	for range openAttempts {
		tail := &Tail{}
		err = tail.open(directory, after)
		if err == nil {
			return tail, nil
		}
		tail.Close()
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return nil, err
}

func (t *Tail) open(directory fs.FS, after *Position) error {
	flushed, err := readFlushed(directory)
	if err != nil {
		return err
	}
	index := flushed
	if after != nil {
		index = after.Index
	}
	first, err := t.openFiles(directory, index)
	if err != nil {
		return err
	}
	begins := func(p Position) bool { return after == nil || p == *after }
	if err := t.scan(first, index, begins); err != nil {
		return err
	}
	// An entry that cannot be read looks like the end.
	if t.End.Index < flushed {
		return fmt.Errorf("%w: entry %d cannot be read, although the server has flushed entry %d", ErrCut, t.End.Index, flushed)
	}
	return nil
}

// openFiles lists the directory twice, because a listing can miss a file that is renamed meanwhile.
func (t *Tail) openFiles(directory fs.FS, index uint64) (first uint64, err error) {
	before, err := list(directory)
	if err != nil {
		return 0, err
	}
	names, first := before.from(index)
	for _, name := range names {
		opened, err := openFile(directory, name)
		if err != nil {
			return 0, err
		}
		t.files = append(t.files, opened)
	}
	after, err := list(directory)
	if err != nil {
		return 0, err
	}
	if again, _ := after.from(index); !slices.Equal(names, again) || len(after.open) == 0 {
		return 0, fmt.Errorf("looking for the open file: %w", fs.ErrNotExist)
	}
	return first, nil
}

// scan finds the pieces from an index on. It reads each file from its start as the server does, because after a power
// loss the old entries can remain behind a gap at which the server has gone on.
func (t *Tail) scan(first, index uint64, begins func(Position) bool) error {
	t.End.Index = first
	begun := false
	for _, f := range t.files {
		if start, closed := numberAfter(closedPrefix, f.name); closed && start != t.End.Index {
			return fmt.Errorf("%w: the entries before %s end at %d", ErrCut, f.name, t.End.Index)
		}
		p, err := f.pieceFrom(t.End.Index, index)
		if err != nil {
			return err
		}
		if !begun && p.begin.Index >= index && begins(p.begin) {
			begun, t.begin = true, p.begin
		}
		if begun && p.size > 0 {
			t.pieces = append(t.pieces, p)
			t.Entries += p.end.Index - p.begin.Index
		}
		t.End, t.end = p.end, place{p.end, p.offset + p.size}
	}
	switch {
	case begun:
		return nil
	case first > index:
		return fmt.Errorf("%w: the server no longer has entry %d", ErrCut, index)
	default:
		return fmt.Errorf("%w: the replica was replaced, or has lost entries before %d", ErrCut, index)
	}
}

// pieceFrom returns the entries from an index on, of a file that begins with another one.
func (f file) pieceFrom(first, index uint64) (piece, error) {
	s, err := newScanner(io.NewSectionReader(f, 0, f.size), f.size, first)
	if err != nil {
		return piece{}, err
	}
	if err := s.advanceTo(index); err != nil {
		return piece{}, err
	}
	p := piece{file: f, begin: s.Position, offset: s.offset}
	if s.Index >= index {
		err = s.advanceTo(math.MaxUint64)
	}
	p.end = s.Position
	p.size = s.offset - p.offset
	return p, err
}

// Close closes the files.
func (t *Tail) Close() {
	for _, f := range t.files {
		_ = f.Close() // it was only read
	}
}

// Archive writes the tail as entries of a snapshot's tar, without a footer.
func (t *Tail) Archive(to io.Writer) error {
	for _, p := range t.pieces {
		if err := p.archive(to); err != nil {
			return err
		}
	}
	return nil
}

// archive makes the CRC before the piece the seed of a new file, so that its entries are valid as they are. It checks
// them again, because the server can truncate its WAL.
func (p piece) archive(to io.Writer) error {
	entries := tar.NewWriter(to)
	size := headerSize + p.size
	if err := entries.WriteHeader(closedFile(p.begin.Index, size)); err != nil {
		return err
	}
	content := io.MultiReader(bytes.NewReader(header(p.begin.CRC)), io.NewSectionReader(p.file, p.offset, p.size))
	s, err := newScanner(io.TeeReader(content, entries), size, p.begin.Index)
	if err != nil {
		return err
	}
	if err := s.advanceTo(p.end.Index); err != nil {
		return err
	}
	if s.Position != p.end {
		return fmt.Errorf("%w: entry %d has changed while it was read", ErrCut, s.Index)
	}
	return entries.Flush()
}

// folder has the WAL in the snapshot of a shard.
const folder = "wal/"

// ArchiveEmpty writes a WAL without entries. A snapshot needs one, so that the server numbers new entries from an index.
func ArchiveEmpty(to io.Writer, index uint64) error {
	at := Position{Index: index}
	return piece{begin: at, end: at}.archive(to)
}

// FirstIndex returns the index at which an entry of a snapshot's tar begins, if it is a closed file of the WAL.
func FirstIndex(entry string) (index uint64, is bool) { return numberAfter(folder+closedPrefix, entry) }

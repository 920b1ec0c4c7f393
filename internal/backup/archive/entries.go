package archive

import (
	"archive/tar"
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

const blockSize = 512

// Entries reads the snapshot of a shard entry by entry, so that each can go to another place. Entries keep their bytes,
// because Go cannot write a sparse file to a tar. Each call of Next is followed by one of CopyTo or Content.
type Entries struct {
	tar *tar.Reader
	// raw passes on what tar has read.
	raw     *ends
	offset  counter
	header  bytes.Buffer
	scratch []byte
	last    string
	folders map[string]bool
}

// NewEntries returns a reader of a snapshot.
func NewEntries(snapshot io.Reader) *Entries {
	e := &Entries{
		raw:     &ends{from: bufio.NewReaderSize(snapshot, bufferSize)},
		scratch: make([]byte, bufferSize),
		folders: map[string]bool{},
	}
	e.tar = tar.NewReader(io.TeeReader(e.raw, io.MultiWriter(&e.offset, e.raw)))
	return e
}

// padding is the number of bytes up to the next block.
func (e *Entries) padding() int { return int(-e.offset & (blockSize - 1)) }

// Next returns the name of the next entry. The footer is the last one, and has the name "" if the snapshot is whole.
func (e *Entries) Next() (string, error) {
	e.header.Reset()
	e.raw.to = &e.header
	padding := e.padding()
	header, err := e.tar.Next()
	e.header.Next(padding)
	if errors.Is(err, io.EOF) {
		return "", e.raw.explain(checkEnd(e.last, int64(e.header.Len()), e.folders))
	}
	if err != nil {
		return "", e.failure(err)
	}
	e.last = path.Clean(header.Name)
	folder, _, _ := strings.Cut(e.last, "/")
	e.folders[folder] = true
	return e.last, nil
}

// CopyTo writes the entry with its header.
func (e *Entries) CopyTo(to io.Writer) error {
	if _, err := e.header.WriteTo(to); err != nil {
		return err
	}
	e.raw.to = to
	var content counter
	if _, err := io.CopyBuffer(&content, e.tar, e.scratch); err != nil {
		return e.failure(err)
	}
	_, err := to.Write(make([]byte, e.padding()))
	return err
}

// Content returns the content of a small entry.
func (e *Entries) Content() ([]byte, error) {
	e.raw.to = io.Discard
	content, err := io.ReadAll(e.tar)
	if err != nil {
		return nil, e.failure(err)
	}
	return content, nil
}

func (e *Entries) failure(err error) error {
	return e.raw.explain(fmt.Errorf("reading the tar at %q: %w", e.last, err))
}

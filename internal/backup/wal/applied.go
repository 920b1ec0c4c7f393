package wal

import (
	"archive/tar"
	"io"
)

// rewriteBytes bounds the entries that are in memory.
const rewriteBytes = 4 << 20

// Copy is Read, and copies the tail. In the copy, each update of payloads or vectors before an index is an entry that does
// nothing, because the segments of that version have all that it did. One that had ended early at a missing point would go
// further in a replay over them, if that point was upserted meanwhile. Deletes stay, because the segments can lack them.
func (c *Claims) Copy(to io.Writer, archived io.Reader, version uint64) error {
	return eachFile(archived, func(header *tar.Header, file io.Reader) error {
		first, _ := FirstIndex(header.Name)
		if first < version {
			return c.rewriteFile(to, file, header.Size, first, version)
		}
		files := tar.NewWriter(to)
		if err := files.WriteHeader(closedFile(first, header.Size)); err != nil {
			return err
		}
		if err := eachEntryOfFile(io.TeeReader(file, files), header.Size, c.addEntry); err != nil {
			return err
		}
		return files.Flush()
	})
}

func (c *Claims) rewriteFile(to io.Writer, file io.Reader, size int64, index, version uint64) error {
	var pending [][]byte
	bytes := 0
	flush := func() error {
		entries := pending
		pending, bytes = nil, 0
		return archiveEntries(to, index-uint64(len(entries)), entries...)
	}
	err := eachEntryOfFile(file, size, func(entry []byte) (err error) {
		if err := c.addEntry(entry); err != nil {
			return err
		}
		if index < version {
			entry, err = withoutUpdate(entry)
			if err != nil {
				return err
			}
		}
		index++
		pending = append(pending, entry)
		bytes += len(entry)
		if bytes < rewriteBytes {
			return nil
		}
		return flush()
	})
	if err != nil || len(pending) == 0 {
		return err
	}
	return flush()
}

func withoutUpdate(entry []byte) ([]byte, error) {
	o, err := decodeOperation(entry)
	if err != nil {
		return nil, err
	}
	if o.payloadUpdate() == nil && o.UpdateVectors == nil && o.DeleteVectors == nil {
		return entry, nil
	}
	return deleteEntry(nil)
}

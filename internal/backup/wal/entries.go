package wal

import (
	"archive/tar"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"math/bits"

	"github.com/fxamacker/cbor/v2"
)

// decoding has no limits that an entry could reach. The options are valid.
var decoding, _ = cbor.DecOptions{MaxNestedLevels: 1024, MaxArrayElements: math.MaxInt32, MaxMapPairs: math.MaxInt32}.DecMode()

// eachFile calls a function with each file of an archived tail.
func eachFile(archived io.Reader, each func(header *tar.Header, file io.Reader) error) error {
	files := tar.NewReader(archived)
	for {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := each(file, files); err != nil {
			return err
		}
	}
}

func eachEntryOfFile(file io.Reader, size int64, each func(entry []byte) error) error {
	if _, err := io.CopyN(io.Discard, file, headerSize); err != nil {
		return err
	}
	for left := size - headerSize; left > 0; {
		var length int64
		if err := binary.Read(file, binary.LittleEndian, &length); err != nil {
			return err
		}
		if length < 0 || length > left {
			return fmt.Errorf("%w: an entry is longer than its file", ErrCut)
		}
		entry := make([]byte, entrySize(length)-lengthSize)
		if _, err := io.ReadFull(file, entry); err != nil {
			return err
		}
		if err := each(entry[:length]); err != nil {
			return err
		}
		left -= entrySize(length)
	}
	return nil
}

// Deletes are the ids of two entries that take the place of the last two before a position. A delete spares a point that
// a later entry has written, so the first one has those that the last entry may have upserted again.
type Deletes [2][]pointID

// Empty reports whether they delete nothing.
func (d Deletes) Empty() bool { return len(d[0])+len(d[1]) == 0 }

// Archive writes the entries, as Tail.Archive does.
func (d Deletes) Archive(to io.Writer, end Position) error {
	index := end.Index - uint64(len(d))
	for _, ids := range d {
		data, err := deleteEntry(ids)
		if err != nil {
			return err
		}
		if err := archiveEntries(to, index, data); err != nil {
			return err
		}
		index++
	}
	return nil
}

func deleteEntry(ids []pointID) ([]byte, error) {
	return cbor.Marshal(map[string]any{"delete_points": map[string]any{"ids": append([]pointID{}, ids...)}})
}

// archiveEntries writes one file, whose first entry has an index.
func archiveEntries(to io.Writer, index uint64, entries ...[]byte) error {
	var crc uint32
	content := header(crc)
	for _, data := range entries {
		entry := make([]byte, entrySize(int64(len(data)))-crcSize)
		binary.LittleEndian.PutUint64(entry, uint64(len(data)))
		copy(entry[lengthSize:], data)
		crc = crc32.Update(^bits.Reverse32(crc), castagnoli, entry)
		content = binary.LittleEndian.AppendUint32(append(content, entry...), crc)
	}

	files := tar.NewWriter(to)
	if err := files.WriteHeader(closedFile(index, int64(len(content)))); err != nil {
		return err
	}
	if _, err := files.Write(content); err != nil {
		return err
	}
	return files.Flush()
}

// closedFile describes a file of a snapshot's WAL, whose first entry has an index.
func closedFile(index uint64, size int64) *tar.Header {
	return &tar.Header{Name: fmt.Sprint(folder, closedPrefix, index), Size: size, Mode: 0o644, Format: tar.FormatGNU}
}

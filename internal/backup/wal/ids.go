package wal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file finds the ids in an entry while it reads it. A CBOR library needs the whole entry in memory, and the entry of a
// delete by filter has no limit.

// layout says what is to be read of a CBOR item. The nil layout skips it.
type layout struct {
	// fields are for a map, and elements for an array. Elements after the listed ones have the last layout.
	fields   map[string]*layout
	elements []*layout
	// read takes the place of both.
	read func(*idReader, item) error
}

func field(name string, l *layout) *layout { return &layout{fields: map[string]*layout{name: l}} }

func listOf(elements ...*layout) *layout { return &layout{elements: elements} }

var (
	oneID      = &layout{read: (*idReader).readID}
	selected   = field("points", listOf(oneID))
	withPoints = field("points", listOf(field("id", oneID)))

	// operations has the kinds of entries that Qdrant logs (lib/shard/src/operations). It resolves filters to ids first.
	operations = map[string]*layout{
		"upsert_points":     {fields: map[string]*layout{"batch": field("ids", listOf(oneID)), "points": withPoints.fields["points"]}},
		"upsert_points_raw": withPoints.fields["points"],
		"sync_points":       withPoints,
		"sync_points_raw":   withPoints,
		"delete_points":     field("ids", listOf(oneID)),

		"update_vectors": withPoints,
		"delete_vectors": listOf(selected, nil),

		"set_payload":       selected,
		"overwrite_payload": selected,
		"delete_payload":    selected,
		"clear_payload":     selected,

		"create_index":       nil,
		"delete_index":       nil,
		"create_vector_name": nil,
		"delete_vector_name": field("vector_name", &layout{read: (*idReader).readDeletedVector}),

		"clock_tag": nil,
	}
)

// pageIDs is the number of ids in a page.
const pageIDs = 1000

// idReader fills pages.
type idReader struct {
	from *bufio.Reader
	page clusterapi.LogPage
	send func(clusterapi.LogPage) error
	// within counts the ids of the present entry, and omitted is how many of them the caller has already.
	within, omitted uint64
}

// item is the head of a CBOR item.
type item struct {
	major byte
	// argument is a number, a length or a count.
	argument   uint64
	indefinite bool
}

// The major types that operation.go does not need, and the argument of an item without a length.
const (
	typeUnsigned = 0
	typeTag      = 6
	typeSimple   = 7
	noLength     = 31
)

// ends reports whether the item is the mark after the last element of an indefinite one.
func (i item) ends() bool { return i.major == typeSimple && i.indefinite }

var errFormat = fmt.Errorf("%w: an entry has an unknown format", ErrCut)

func (r *idReader) next() (item, error) {
	first, err := r.from.ReadByte()
	if err != nil {
		return item{}, err
	}
	i := item{major: first >> 5, argument: uint64(first & 31)}
	switch {
	case i.argument < 24:
	case i.argument == noLength:
		i.indefinite = true
	case i.argument > 27:
		return i, errFormat
	default:
		size := 1 << (i.argument - 24)
		bytes, err := r.from.Peek(size)
		if err != nil {
			return i, err
		}
		var number [8]byte
		copy(number[8-size:], bytes)
		i.argument = binary.BigEndian.Uint64(number[:])
		_, _ = r.from.Discard(size) // they are buffered
	}
	return i, nil
}

// each calls a function with each element of an array, or each key of a map, whose value that function has to read.
func (r *idReader) each(container item, do func(n int, element item) error) error {
	for n := 0; container.indefinite || uint64(n) < container.argument; n++ {
		element, err := r.next()
		if err != nil || container.indefinite && element.ends() {
			return err
		}
		if err := do(n, element); err != nil {
			return err
		}
	}
	return nil
}

// mostName bounds the bytes of a key, an id or the name of a vector.
const mostName = 1024

func (r *idReader) text(i item) (string, error) {
	if i.major != typeText && i.major != typeBytes || i.indefinite || i.argument > mostName {
		return "", errFormat
	}
	text := make([]byte, i.argument)
	_, err := io.ReadFull(r.from, text)
	return string(text), err
}

// readEntry reads the one operation of an entry.
func (r *idReader) readEntry() error {
	entry, err := r.next()
	if err != nil {
		return err
	}
	return r.readFields(entry, func(kind string) (*layout, error) {
		l, known := operations[kind]
		if !known {
			return nil, fmt.Errorf("%w: an entry is of the unknown kind %q", ErrCut, kind)
		}
		r.page.Transferred = r.page.Transferred || kind == "sync_points" || kind == "sync_points_raw"
		return l, nil
	})
}

func (r *idReader) readFields(i item, layoutOf func(key string) (*layout, error)) error {
	if i.major != typeMap {
		return errFormat
	}
	return r.each(i, func(_ int, key item) error {
		name, err := r.text(key)
		if err != nil {
			return err
		}
		l, err := layoutOf(name)
		if err != nil {
			return err
		}
		value, err := r.next()
		if err != nil {
			return err
		}
		return r.read(value, l)
	})
}

// read fails for null in the place of a list, because an earlier server logs a filter beside that.
func (r *idReader) read(i item, l *layout) error {
	switch {
	case l == nil:
		return r.skip(i)
	case l.read != nil:
		return l.read(r, i)
	case l.fields != nil:
		return r.readFields(i, func(key string) (*layout, error) { return l.fields[key], nil })
	case i.major != typeArray:
		return errFormat
	}
	return r.each(i, func(n int, element item) error { return r.read(element, l.elements[min(n, len(l.elements)-1)]) })
}

func (r *idReader) skip(i item) error {
	switch {
	case i.major == typeMap:
		return r.each(i, func(_ int, key item) error { return errors.Join(r.skip(key), r.skipNext()) })
	case i.major == typeTag:
		return r.skipNext()
	case i.major == typeArray, i.indefinite && i.major != typeSimple:
		return r.each(i, func(_ int, element item) error { return r.skip(element) })
	case i.major == typeText, i.major == typeBytes:
		_, err := r.from.Discard(int(i.argument))
		return err
	}
	return nil
}

func (r *idReader) skipNext() error {
	i, err := r.next()
	if err != nil {
		return err
	}
	return r.skip(i)
}

func (r *idReader) readID(i item) error {
	id := clusterapi.NumID(i.argument)
	if i.major != typeUnsigned {
		text, err := r.text(i)
		if err != nil {
			return err
		}
		id = clusterapi.PointID{UUID: text}
		if i.major == typeBytes {
			var raw [16]byte
			copy(raw[:], text)
			id.UUID = formatUUID(raw)
		}
	}
	r.within++
	if r.within <= r.omitted {
		return nil
	}
	if len(r.page.IDs) == pageIDs {
		full := r.page
		full.Within = r.within - 1
		r.page = clusterapi.LogPage{Transferred: full.Transferred}
		if err := r.send(full); err != nil {
			return err
		}
	}
	r.page.IDs = append(r.page.IDs, id)
	return nil
}

func (r *idReader) readDeletedVector(i item) error {
	name, err := r.text(i)
	r.page.DeletedVectors = append(r.page.DeletedVectors, name)
	return err
}

// eachPage calls a function with the ids that the entries before an index name, but for some of the first entry. It
// returns the place after them.
func (t *Tail) eachPage(skip, until uint64, send func(clusterapi.LogPage) error) (place, error) {
	r := idReader{from: bufio.NewReaderSize(nil, bufferSize), send: send, omitted: skip}
	at := place{Position: t.begin}
	for _, p := range t.pieces {
		for offset := p.offset; offset < p.offset+p.size && at.Index < until; offset = at.offset {
			next, err := r.readEntryAt(p.file, offset)
			if err != nil {
				return at, err
			}
			next.Index = at.Index + 1
			at, r.page.End, r.within, r.omitted = next, &next.Position, 0, 0
		}
	}
	// The same index can be the end of one file and the beginning of the next.
	if at.Index == t.End.Index {
		at = t.end
	}
	r.page.End, r.page.Last = &at.Position, true
	return at, send(r.page)
}

// readEntryAt returns the place after an entry, without its index.
func (r *idReader) readEntryAt(f file, offset int64) (place, error) {
	var field [lengthSize]byte
	if _, err := f.ReadAt(field[:], offset); err != nil {
		return place{}, err
	}
	length := int64(binary.LittleEndian.Uint64(field[:]))
	r.from.Reset(io.NewSectionReader(f, offset+lengthSize, length))
	err := r.readEntry()
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return place{}, fmt.Errorf("%w: an entry has changed while it was read", ErrCut)
	}
	if err != nil {
		return place{}, err
	}
	next := place{offset: offset + entrySize(length)}
	next.CRC, err = crcBefore(f, next.offset)
	return next, err
}

func crcBefore(f io.ReaderAt, offset int64) (uint32, error) {
	var crc [crcSize]byte
	_, err := f.ReadAt(crc[:], offset-crcSize)
	return binary.LittleEndian.Uint32(crc[:]), err
}

// IDs calls a function with the ids that the entries of the tail name, a page at a time.
func (t *Tail) IDs(each func(clusterapi.LogPage) error) error {
	_, err := t.eachPage(0, t.End.Index, each)
	return err
}

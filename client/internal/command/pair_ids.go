package command

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// listed stands for a point in a list. content is 0 unless the list has fingerprints.
type listed struct {
	id      vector.ID
	content uint64
}

func (l listed) pointID() vector.ID { return l.id }

// listing is a sequence that ends with its first error.
type listing = iter.Seq2[listed, error]

func listOf(ids []vector.ID) listing {
	return func(yield func(listed, error) bool) {
		for _, id := range ids {
			if !yield(listed{id: id}, nil) {
				return
			}
		}
	}
}

// batches groups the ids of a list. It asks for the size of each batch, and yields no part of one before an error.
func batches(list listing, size func() int) iter.Seq2[[]vector.ID, error] {
	return func(yield func([]vector.ID, error) bool) {
		var batch []vector.ID
		for one, err := range list {
			if err != nil {
				yield(nil, err)
				return
			}
			batch = append(batch, one.id)
			if len(batch) < size() {
				continue
			}
			if !yield(batch, nil) {
				return
			}
			batch = nil
		}
		if len(batch) > 0 {
			yield(batch, nil)
		}
	}
}

// idSum identifies a set of points by their shard keys and ids. Unlike a count, it changes if one point is inserted and
// another deleted. Its text is stored in the record of a copy, so the hash must stay as it is.
type idSum struct {
	sum    uint64
	points int64
}

func hashOfID(shardKey any, id vector.ID) uint64 {
	text := make([]byte, 0, 128)
	switch key := shardKey.(type) {
	case string:
		text = append(append(text, '"'), key...)
	case uint64:
		text = strconv.AppendUint(text, key, 10)
	}
	hash := sha256.Sum256(append(append(text, '/'), id.String()...))
	return binary.BigEndian.Uint64(hash[:])
}

func (s *idSum) add(shardKey any, id vector.ID) {
	s.sum += hashOfID(shardKey, id)
	s.points++
}

func (s *idSum) remove(shardKey any, id vector.ID) {
	s.sum -= hashOfID(shardKey, id)
	s.points--
}

func (s idSum) String() string { return fmt.Sprintf("%016x", s.sum) }

// idFiles is a temporary directory for lists of points, so that memory does not grow with their number.
type idFiles struct {
	directory string
	files     int
}

// withIDFiles removes the directory after its use.
func withIDFiles(use func(*idFiles) error) error {
	directory, err := os.MkdirTemp("", "vector-ids-")
	if err != nil {
		return fmt.Errorf("creating a directory for the ids of a comparison: %w; set TMPDIR", err)
	}
	return errors.Join(use(&idFiles{directory: directory}), os.RemoveAll(directory))
}

func (d *idFiles) next() *idFile {
	d.files++
	return &idFile{path: filepath.Join(d.directory, strconv.Itoa(d.files))}
}

// idFile is one list. It keeps no file open, because a source can have thousands of collections and shard keys.
type idFile struct {
	path    string
	pending []byte
	length  int64
}

// entry is a point in an idFile: 1 for a UUID, the id in 16 bytes, and the content.
type entry [1 + 16 + 8]byte

func entryOf(point listed) (e entry) {
	if id, isUUID := point.id.UUID(); isUUID {
		e[0] = 1
		copy(e[1:], id[:])
	} else {
		number, _ := point.id.Number()
		binary.LittleEndian.PutUint64(e[1:], number)
	}
	binary.LittleEndian.PutUint64(e[17:], point.content)
	return e
}

func (e entry) point() listed {
	id := vector.Num(binary.LittleEndian.Uint64(e[1:]))
	if e[0] == 1 {
		id = vector.UUID([16]byte(e[1:17]))
	}
	return listed{id, binary.LittleEndian.Uint64(e[17:])}
}

func (f *idFile) add(point listed) error {
	e := entryOf(point)
	f.pending = append(f.pending, e[:]...)
	f.length++
	if len(f.pending) < 64<<10 {
		return nil
	}
	return f.flush()
}

// flush must follow the last add.
func (f *idFile) flush() error {
	if len(f.pending) == 0 {
		return nil
	}
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = file.Write(f.pending)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Errorf("saving the ids of a comparison: %w; TMPDIR names another directory", err)
	}
	f.pending = nil
	return nil
}

// all yields the points in the order in which they were added. A file that has lost its end is an error.
func (f *idFile) all(yield func(listed, error) bool) {
	if f.length == 0 {
		return
	}
	file, err := os.Open(f.path)
	if err != nil {
		yield(listed{}, err)
		return
	}
	defer func() { _ = file.Close() }() // it was only read
	reader := bufio.NewReader(file)
	var e entry
	for range f.length {
		if _, err := io.ReadFull(reader, e[:]); err != nil {
			yield(listed{}, fmt.Errorf("reading %s: %w", f.path, err))
			return
		}
		if !yield(e.point(), nil) {
			return
		}
	}
}

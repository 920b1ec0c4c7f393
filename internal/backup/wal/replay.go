package wal

import (
	"archive/tar"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/fxamacker/cbor/v2"
)

// CheckReplay reads an archived tail, and returns ErrCut if an entry names a vector that the collection lacks. The server
// logs such a write before it refuses it. A replay drops the vector and applies the rest, which overwrites the points
// (lib/collection/src/shards/local_shard/mod.rs).
func CheckReplay(archived io.Reader, vectors []string) error {
	files := tar.NewReader(archived)
	for {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := checkFile(files, file.Size, vectors); err != nil {
			return err
		}
	}
}

func checkFile(file io.Reader, size int64, vectors []string) error {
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
		if err := checkEntry(entry[:length], vectors); err != nil {
			return err
		}
		left -= entrySize(length)
	}
	return nil
}

// decoding has no limits that an entry could reach. The options are valid.
var decoding, _ = cbor.DecOptions{MaxNestedLevels: 1024, MaxArrayElements: math.MaxInt32, MaxMapPairs: math.MaxInt32}.DecMode()

func checkEntry(entry []byte, vectors []string) error {
	var o operation
	if err := decoding.Unmarshal(entry, &o); err != nil {
		return fmt.Errorf("%w: an entry has an unknown format: %w", ErrCut, err)
	}
	named := slices.Concat(o.Upsert.names(), o.Conditional.Upsert.names(), o.UpdateVectors.names(), o.DeleteVectors.Names)
	for _, name := range named {
		if !slices.Contains(vectors, name) {
			return fmt.Errorf("%w: a client has written to the unknown vector %q, which a replay would not refuse", ErrCut, name)
		}
	}
	return nil
}

// operation has the places at which a client's write names vectors (lib/shard/src/operations).
type operation struct {
	Upsert      points `cbor:"upsert_points"`
	Conditional struct {
		Upsert points `cbor:"points_op"`
	} `cbor:"upsert_points_conditional"`
	UpdateVectors points `cbor:"update_vectors"`
	DeleteVectors struct {
		_      struct{} `cbor:",toarray"`
		Points skipped
		Names  []string
	} `cbor:"delete_vectors"`
}

type points struct {
	Batch struct {
		Vectors vectorNames `cbor:"vectors"`
	} `cbor:"batch"`
	List []struct {
		Vectors vectorNames `cbor:"vector"`
	} `cbor:"points"`
}

func (p points) names() []string {
	names := p.Batch.Vectors
	for _, point := range p.List {
		names = append(names, point.Vectors...)
	}
	return names
}

// vectorNames is empty for a vector without a name, which a replay leaves as it is.
type vectorNames []string

func (v *vectorNames) UnmarshalCBOR(item []byte) error {
	const majorTypeOfMaps = 5
	if item[0]>>5 != majorTypeOfMaps {
		return nil
	}
	var byName map[string]skipped
	err := decoding.Unmarshal(item, &byName)
	*v = slices.Collect(maps.Keys(byName))
	return err
}

type skipped struct{}

func (*skipped) UnmarshalCBOR([]byte) error { return nil }

package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// idBatch is what one request reads, writes or deletes. Key is the index of a shard key.
type idBatch struct {
	Key int
	IDs []vector.ID
}

// idFile keeps the ids of one kind of difference on disk, so that memory does not grow with their number.
type idFile struct {
	path      string
	batchSize int
	pending   idBatch
	stored    bool
}

func (f *idFile) add(key int, id vector.ID) error {
	if key != f.pending.Key || len(f.pending.IDs) == f.batchSize {
		if err := f.flush(); err != nil {
			return err
		}
	}
	f.pending = idBatch{key, append(f.pending.IDs, id)}
	return nil
}

// flush keeps no file open, because a source can have thousands of collections.
func (f *idFile) flush() error {
	if len(f.pending.IDs) == 0 {
		return nil
	}
	mode := os.O_TRUNC
	if f.stored {
		mode = os.O_APPEND
	}
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|mode, 0o600)
	if err == nil {
		err = errors.Join(json.NewEncoder(file).Encode(f.pending), file.Close())
	}
	if err != nil {
		return fmt.Errorf("saving the ids that differ: %w; TMPDIR names another directory", err)
	}
	f.pending = idBatch{}
	f.stored = true
	return nil
}

// each passes on the batches in the order of their ids, until the first error.
func (f *idFile) each(use func(idBatch) error) (err error) {
	if err := f.flush(); err != nil || !f.stored {
		return err
	}
	file, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	decoder := json.NewDecoder(file)
	for {
		var batch idBatch
		err := decoder.Decode(&batch)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("reading %s: %w", f.path, err)
		}
		if err := use(batch); err != nil {
			return err
		}
	}
}

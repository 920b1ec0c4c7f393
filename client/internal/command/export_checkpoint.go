package command

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/internal/atomicfile"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorfile"
)

const exportVersion = 2

// exported is the progress of an export, in a file beside that which it writes.
type exported struct {
	Version int           `json:"version"`
	Subject exportSubject `json:"export"`
	// Command is the subject in a checkpoint without a version.
	Command string              `json:"command,omitempty"`
	Next    string              `json:"next"`
	At      vectorfile.Position `json:"at"`
}

// exportSubject is what is exported. Another export does not continue this one.
type exportSubject struct {
	Target       string            `json:"target"`
	Collection   string            `json:"collection"`
	Vector       string            `json:"vector"`
	Filter       string            `json:"filter,omitempty"`
	Slice        string            `json:"slice,omitempty"`
	Format       vectorfile.Format `json:"format"`
	IDColumn     string            `json:"id_column"`
	VectorColumn string            `json:"vector_column"`
	Payload      []string          `json:"payload,omitempty"`
	NoPayload    bool              `json:"no_payload,omitempty"`
	NoIDs        bool              `json:"no_ids,omitempty"`
}

// unversioned returns the subject as a checkpoint without a version has it.
func (s exportSubject) unversioned() string {
	return fmt.Sprintf("%s %s %s %s %s %t { %s %s [%s] %t 0 false 0 0}",
		s.Target, s.Collection, s.Vector, s.Filter, s.Slice, s.NoPayload, s.IDColumn, s.VectorColumn, strings.Join(s.Payload, " "), s.NoIDs)
}

// resume returns the progress of an earlier export with the same parameters, or p.
func (p exported) resume(record, path string) (exported, error) {
	content, err := os.ReadFile(record)
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	}
	var before exported
	if err == nil {
		err = json.Unmarshal(content, &before)
	}
	if err != nil {
		return p, fmt.Errorf("reading the progress of an earlier export: %w; --restart starts over", err)
	}
	if before.Version > exportVersion {
		return p, fmt.Errorf("%s is from a newer version of vector: continue with that one; --restart starts over", record)
	}
	was := cmp.Or(before.Command, before.Subject.unversioned())
	if was != p.Subject.unversioned() || before.Version > 0 && before.Subject.Format != p.Subject.Format {
		return p, fmt.Errorf("%s belongs to an export of something else (%s); --restart starts over", record, was)
	}
	if before.At.Rows == 0 {
		return p, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return p, fmt.Errorf("continuing an earlier export: %w; --restart starts over", err)
	}
	if info.Size() < before.At.Bytes {
		return p, fmt.Errorf("%s has %d bytes, but the earlier export wrote %d; --restart starts over", path, info.Size(), before.At.Bytes)
	}
	p.Next, p.At = before.Next, before.At
	return p, nil
}

// save writes the progress after everything that it counts is in the file.
func (p exported) save(record string, out *vectorfile.Writer) (err error) {
	if p.At, err = out.Flush(); err != nil {
		return err
	}
	content, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return atomicfile.Write(record, append(content, '\n'))
}

package segments

import (
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// manifestFile is the first entry of each segment in a partial snapshot. A server refuses it in a full one.
const manifestFile = "segment_manifest.json"

// Splitter splits a partial snapshot.
type Splitter struct {
	// Stored are the segments of its Baseline.
	Stored clusterapi.Manifest
	// Store receives the fixed files of each other sealed segment, and Rest all other entries.
	Store func(s clusterapi.Segment, produce func(io.Writer) error) error
	Rest  io.Writer
	// WithoutWAL leaves the snapshot's empty WAL out, for a caller that adds another one.
	WithoutWAL bool
}

// Result is what a split snapshot needs besides the parts that were written.
type Result struct {
	// Reused are those of the stored segments that the snapshot has.
	Reused []clusterapi.Segment
	// WALIndex is where its empty WAL begins.
	WALIndex uint64
	// Version is the index of the last entry that has changed one of its segments.
	Version uint64
}

// split is one call of Split.
type split struct {
	Splitter
	Result
	entries *archive.Entries
}

// Split returns an error unless the snapshot is whole.
func (s Splitter) Split(snapshot io.Reader) (Result, error) {
	run := &split{Splitter: s, entries: archive.NewEntries(snapshot)}
	for {
		name, err := run.entries.Next()
		if err != nil {
			return Result{}, err
		}
		if err := run.route(name); err != nil {
			return Result{}, err
		}
		if name == "" {
			return run.Result, nil
		}
	}
}

func (s *split) route(name string) error {
	if path.Base(name) == manifestFile {
		return s.beginSegment(path.Dir(name))
	}
	if index, is := wal.FirstIndex(name); is && s.WithoutWAL {
		s.WALIndex = index
		return s.entries.CopyTo(io.Discard)
	}
	return s.entries.CopyTo(s.Rest)
}

func (s *split) beginSegment(folder string) error {
	text, err := s.entries.Content()
	if err != nil {
		return err
	}
	var segment clusterapi.Segment
	if err := json.Unmarshal(text, &segment); err != nil {
		return fmt.Errorf("reading the manifest in %s: %w", folder, err)
	}
	s.Version = max(s.Version, segment.Version)
	files := fixedFiles(segment)
	stored, isStored := s.Stored[segment.ID]
	switch {
	case isStored && !slices.Equal(files, fixedFiles(stored)):
		return fmt.Errorf("segment %s has gained or lost a vector just now", segment.ID)
	case isStored:
		s.Reused = append(s.Reused, segment)
		return nil
	case files == nil:
		return nil
	default:
		return s.Store(segment, func(to io.Writer) error { return s.copyFixed(to, folder, files) })
	}
}

// copyFixed reads up to the last of a segment's fixed files.
func (s *split) copyFixed(to io.Writer, folder string, files []string) error {
	lacking := map[string]bool{}
	for _, name := range files {
		lacking[path.Join(folder, name)] = true
	}
	for len(lacking) > 0 {
		name, err := s.entries.Next()
		if err != nil {
			return err
		}
		if name == "" || path.Base(name) == manifestFile {
			return fmt.Errorf("the snapshot lacks %d files of %s", len(lacking), folder)
		}
		destination := s.Rest
		if lacking[name] {
			destination = to
		}
		delete(lacking, name)
		if err := s.entries.CopyTo(destination); err != nil {
			return err
		}
	}
	return nil
}

package command

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/internal/atomicfile"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// journal keeps vectors from the time they are embedded until the checkpoint has their rows, so that a load that stops in any
// way pays for no text twice. It is a cache: what cannot be written or read is embedded again. nil keeps nothing.
type journal struct {
	record *record
	model  string
	// earlier has the vectors of earlier runs by their keys, and files the row before which each file ends.
	earlier map[string][]float32
	files   map[string]int
}

func (r *record) journalDirectory() string { return r.path + ".embeddings" }

func openJournal(r *record, model vector.Model) *journal {
	if r == nil || model.Name == "" {
		return nil
	}
	j := &journal{record: r, model: fmt.Sprint(model.Fingerprint), earlier: map[string][]float32{}, files: map[string]int{}}
	_ = os.Mkdir(r.journalDirectory(), 0o700)
	entries, _ := os.ReadDir(r.journalDirectory())
	for _, entry := range entries {
		path, end := filepath.Join(r.journalDirectory(), entry.Name()), 0
		text, _ := os.ReadFile(path)
		if _, err := fmt.Sscanf(entry.Name(), "v1-%d-", &end); err == nil && json.Unmarshal(text, &j.earlier) == nil {
			j.files[path] = end
		}
	}
	return j
}

func (j *journal) key(text string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(j.model+text)))
}

// embed is Embed for the texts of the rows before end.
func (j *journal) embed(ctx context.Context, embedder vector.Embedder, texts []string, end int) (vectors [][]float32, err error) {
	if j == nil {
		return embedder.Embed(ctx, texts)
	}
	missing := slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return j.earlier[j.key(text)] != nil })
	embedded, err := embedder.Embed(ctx, missing)
	fresh := map[string][]float32{}
	for _, text := range texts {
		key := j.key(text)
		if v := j.earlier[key]; v != nil {
			vectors = append(vectors, v)
		} else if len(embedded) > 0 {
			vectors, fresh[key], embedded = append(vectors, embedded[0]), embedded[0], embedded[1:]
		} else {
			break
		}
	}
	if text, err := json.Marshal(fresh); err == nil && len(fresh) > 0 {
		path := filepath.Join(j.record.journalDirectory(), fmt.Sprintf("v1-%d-%d", end, time.Now().UnixNano()))
		j.files[path], _ = end, atomicfile.Write(path, text)
	}
	saved := j.record.acknowledged()
	maps.DeleteFunc(j.files, func(path string, end int) bool { return end <= saved && os.RemoveAll(path) == nil })
	return vectors, err
}

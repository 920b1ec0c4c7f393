package apikeys

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// readEvery is how often the files are read again. A key that a server refuses is a reason to read them at once.
const readEvery = 10 * time.Second

// Ring holds the keys that a process can show to a server. While keys are replaced, servers that have restarted and
// servers that have not accept different ones, and the kubelet updates the files of a Secret up to two minutes late.
// So a refused key leads to the next one: the key, the alternative key, and then those that the files had before.
type Ring struct {
	files []file
	log   *slog.Logger

	mu sync.Mutex
	// keys are those of the files, in order; before are those that the last change of the files has removed.
	keys, before []string
	// accepted has the key that a server accepted after it had refused another one, by host.
	accepted map[string]string
	read     time.Time
	problem  string
}

// file has one key.
type file struct {
	path     string
	optional bool
}

// Fixed returns a ring with one key that never changes. An empty key means that requests show none.
func Fixed(key string) *Ring {
	return &Ring{keys: []string{key}, accepted: map[string]string{}, log: slog.New(slog.DiscardHandler)}
}

// FromFiles returns a ring with the key in a file and the alternative key in another one, which may be missing or
// empty. It does not read them: until Missing has found a key, requests fail.
func FromFiles(path, alternative string, log *slog.Logger) *Ring {
	r := &Ring{files: []file{{path: path}}, accepted: map[string]string{}, log: log}
	if alternative != "" {
		r.files = append(r.files, file{path: alternative, optional: true})
	}
	return r
}

// Missing reads the files. It returns an error if the first one has no key: an empty key must not pass for a release
// without keys. The ring keeps the keys that it has.
func (r *Ring) Missing() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.readAgain()
}

// Keyless reports whether requests show no key.
func (r *Ring) Keyless() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Equal(r.keys, []string{""})
}

// next returns the key to try after a server has refused others, or false if there is none.
func (r *Ring) next(host string, refused []string) (key string, found bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(refused) == 1 || time.Since(r.read) > readEvery {
		_ = r.readAgain() // the keys that it has stay in use
	}
	candidates := slices.Concat(r.keys, r.before)
	if accepted := r.accepted[host]; slices.Contains(candidates, accepted) {
		candidates = slices.Insert(candidates, 0, accepted)
	}
	i := slices.IndexFunc(candidates, func(key string) bool { return !slices.Contains(refused, key) })
	if i < 0 {
		return "", false
	}
	return candidates[i], true
}

// accept records which key a server accepted after it had refused others.
func (r *Ring) accept(host, key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.accepted[host] != key {
		r.log.Info("a server refused an API key and accepts another one", "host", host)
	}
	r.accepted[host] = key
}

// readAgain reads the files. If a file has no key, the ring keeps the keys that it has and logs the reason once.
func (r *Ring) readAgain() error {
	if len(r.files) == 0 {
		return nil
	}
	r.read = time.Now()
	keys, err := readAll(r.files)
	if err != nil {
		if r.problem != err.Error() && len(r.keys) > 0 {
			r.log.Warn("the previous API keys stay in use: "+err.Error(), logfield.Error(err))
		}
		r.problem = err.Error()
		return err
	}
	r.problem = ""
	switch {
	case len(r.keys) == 0:
		r.keys = keys
		return nil
	case slices.Equal(keys, r.keys):
		return nil
	}
	r.before = slices.DeleteFunc(r.keys, func(key string) bool { return slices.Contains(keys, key) })
	r.keys = keys
	// A server that accepts the new key should get it, even if it accepted another one after a refusal.
	clear(r.accepted)
	r.log.Info("the API keys have changed and were read again")
	return nil
}

func readAll(files []file) ([]string, error) {
	var keys []string
	for _, file := range files {
		key, err := file.key()
		if err != nil {
			return nil, fmt.Errorf("reading an API key: %w", err)
		}
		if key != "" && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// key reads the key, without the newline that editors append. No error has the content of the file.
func (f file) key() (string, error) {
	text, err := os.ReadFile(f.path)
	if f.optional && errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	key := strings.TrimSpace(string(text))
	switch {
	case key == "" && !f.optional:
		return "", fmt.Errorf("%s is empty", f.path)
	case strings.ContainsFunc(key, unicode.IsControl):
		return "", fmt.Errorf("%s has a line break or another control character within the key", f.path)
	}
	return key, nil
}

// Keys returns the API key, followed by the alternative key if there is one.
func (r *Ring) Keys() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.readAgain() // the keys that it has stay in use
	return slices.Clone(r.keys)
}

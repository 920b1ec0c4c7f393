package watch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// StopFile is the name of the file in the shared directory by which a stop is held, or allowed, also if the sidecar has
// died: process 1 of the server reads from when on it can stop, and why, such as "1795428000 permitted".
const StopFile = "stop"

// tellServer writes the file if it says something else. If that fails, the server still gets the answer to its request.
func (w *watcher) tellServer(s *stop, at time.Time, why Reason) {
	text := fmt.Sprintf("%d %s\n", at.Unix(), why)
	if text == s.written {
		return
	}
	if err := replaceFile(filepath.Join(w.options.Shared, StopFile), []byte(text)); err != nil {
		w.options.Log.Warn("telling the server when it can stop: "+err.Error(), logfield.Error(err))
		return
	}
	s.written = text
}

// forgetStop removes what belongs to a stop that is over.
func (w *watcher) forgetStop() {
	w.stop = nil
	if err := os.Remove(filepath.Join(w.options.Shared, StopFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.options.Log.Warn("ending a stop: "+err.Error(), logfield.Error(err))
	}
}

// replaceFile replaces a file atomically, so that nobody reads half of it. The file need not outlive the node.
func replaceFile(path string, data []byte) error {
	if err := os.WriteFile(path+".new", data, 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

package repository

import (
	"io/fs"
	"os"
	"slices"
	"sync"
)

// CompilerFlags are the GOFLAGS of the Makefile. A build with others compiles every dependency again.
const CompilerFlags = "-trimpath -gcflags=all=-dwarf=false"

// TrackSources makes Go's test cache run the calling test again after any change in the repository. A test needs it if
// a child process, such as go or git, reads the files: the cache sees only what the test itself opens. For a directory,
// it notes the size and the time of each entry.
var TrackSources = sync.OnceValue(func() error {
	root, err := Root()
	if err != nil {
		return err
	}
	outputs := []string{".git", "artifacts", "bin", "dist"}
	return fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains(outputs, path) {
			return fs.SkipDir
		}
		return err
	})
})

package wal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// errLink is the refusal to follow a link. The server's container can write to the volume, and must not reach the keys
// and the token of the sidecar that way.
var errLink = errors.New("it is a link or a special file")

// isName reports whether a text names an entry of a directory, and is no path.
func isName(text string) bool {
	special := text == "" || text == "." || text == ".."
	return !special && !strings.ContainsAny(text, "/\\\x00")
}

// descend opens a directory below the data volume.
func descend(storage string, names ...string) (*os.Root, error) {
	directory, err := os.OpenRoot(storage)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		child, err := openChild(directory, name)
		_ = directory.Close()
		if err != nil {
			return nil, err
		}
		directory = child
	}
	return directory, nil
}

func openChild(parent *os.Root, name string) (*os.Root, error) {
	if err := checkPlain(parent, name); err != nil {
		return nil, err
	}
	return parent.OpenRoot(name)
}

// checkPlain refuses what is neither a regular file nor a directory. A link that appears just after the check cannot lead
// out of its directory, because that is an os.Root.
func checkPlain(directory *os.Root, name string) error {
	info, err := directory.Lstat(name)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() && !info.IsDir() {
		return fmt.Errorf("opening %s: %w", name, errLink)
	}
	return nil
}

// withoutLinks is a directory whose links cannot be opened.
type withoutLinks struct{ directory *os.Root }

func (w withoutLinks) Open(name string) (fs.File, error) {
	if err := checkPlain(w.directory, name); err != nil {
		return nil, err
	}
	return w.directory.FS().Open(name)
}

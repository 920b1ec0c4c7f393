package up

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/gofrs/flock"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/download"
	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
)

// The worlds, as UP names them.
const (
	inKind  = "kind"
	inLocal = "local"
)

// What Up installs, and where. Scripts and docs use the same names.
const (
	namespace   = "qdrant"
	release     = "q"
	statefulSet = release + "-qdrant"
	deployment  = release + "-shepherd"
	secret      = "qdrant-keys"
	secretKey   = "api-key"
)

// DefaultPort is the port of the first pod's REST API.
const DefaultPort = 6333

// Settings are the settings from the environment.
type Settings struct {
	// Root is the root directory of the repository.
	Root string
	// Directory has the files of everything that is started, and nothing else (UP_DIR).
	Directory string
	// World is "kind", "local" or empty to choose automatically (UP).
	World string
	// Port is the port of the first pod's REST API if pods are processes on this machine; see ports (PORT).
	Port int
	// Server is the path of a Qdrant server (QDRANT_BIN).
	Server string
	// Releases is the API from which a server is downloaded if Server is empty (QDRANT_RELEASES). It is empty for the
	// stand-in (QDRANT_DOWNLOAD=0).
	Releases string
	// Cluster and NodeImage are the name and the node image of the kind cluster; the defaults are qdrant-up and
	// kind's image (CLUSTER, KIND_NODE_IMAGE).
	Cluster, NodeImage string
	// TLS encrypts all connections, with shepherd's authority. It needs kind (TLS).
	TLS bool
}

// Read reads the settings from the environment.
func Read(env func(string) string) (Settings, error) {
	root, err := repository.Root()
	if err != nil {
		return Settings{}, err
	}
	s := Settings{
		Root: root, World: env("UP"), Port: DefaultPort,
		Cluster: env("CLUSTER"), NodeImage: env("KIND_NODE_IMAGE"),
	}
	if s.Directory, err = filepath.Abs(cmp.Or(env("UP_DIR"), filepath.Join(root, "artifacts", "up"))); err != nil {
		return s, fmt.Errorf("UP_DIR: %w", err)
	}
	switch s.World {
	case "", inKind, inLocal:
	default:
		return s, fmt.Errorf("UP: %q is neither kind nor local; leave it unset to use kind if Docker is running", s.World)
	}
	if s.TLS, err = strconv.ParseBool(cmp.Or(env("TLS"), "0")); err != nil {
		return s, fmt.Errorf("TLS: %q is neither 1 nor 0", env("TLS"))
	}
	downloads, err := strconv.ParseBool(cmp.Or(env("QDRANT_DOWNLOAD"), "1"))
	if err != nil {
		return s, fmt.Errorf("QDRANT_DOWNLOAD: %q is neither 1 nor 0", env("QDRANT_DOWNLOAD"))
	}
	if downloads {
		s.Releases = cmp.Or(env("QDRANT_RELEASES"), download.GitHub)
	}
	if text := env("PORT"); text != "" {
		s.Port, err = strconv.Atoi(text)
		if err != nil || s.Port < 1024 || s.Port > 60000 {
			return s, fmt.Errorf("PORT: %q is not a port from 1024 to 60000", text)
		}
	}
	if name := env("QDRANT_BIN"); name != "" {
		if s.Server, err = filepath.Abs(name); err != nil {
			return s, fmt.Errorf("QDRANT_BIN: %w", err)
		}
	}
	return s, nil
}

// Home returns the directory that this program was copied into, or "" if it is not such a copy.
func Home() string {
	own, err := os.Executable()
	if err != nil {
		return ""
	}
	directory := filepath.Dir(own)
	if _, err := os.Stat(filepath.Join(directory, stateFile)); err != nil {
		return ""
	}
	return directory
}

func (s Settings) path(names ...string) string {
	return filepath.Join(append([]string{s.Directory}, names...)...)
}

// kubeconfig returns the path of the kubeconfig, which exists once the cluster answers.
func (s Settings) kubeconfig() string { return s.path("kubeconfig") }

// authorities returns the path of the file with the authorities of the servers, which exists with TLS.
func (s Settings) authorities() string { return s.path("ca.crt") }

// directoryLock is the right to start and stop things in the directory.
type directoryLock struct{ lock *flock.Flock }

func (l directoryLock) release() { _ = l.lock.Unlock() }

// lock takes the lock of the directory, which one process at a time can hold. The lock is beside the directory,
// because that is deleted.
func (s Settings) lock() (directoryLock, error) {
	if err := os.MkdirAll(filepath.Dir(s.Directory), 0o755); err != nil {
		return directoryLock{}, fmt.Errorf("making the directory: %w", err)
	}
	lock := flock.New(s.Directory + ".lock")
	free, err := lock.TryLock()
	switch {
	case err != nil:
		return directoryLock{}, fmt.Errorf("locking %s: %w", s.Directory, err)
	case !free:
		return directoryLock{}, fmt.Errorf("another make up or make down is running in %s; wait for it, or choose another directory with UP_DIR", s.Directory)
	}
	return directoryLock{lock}, nil
}

// emptyDirectory deletes files of an earlier run in the directory, and returns an error if there are other files.
func (s Settings) emptyDirectory() error {
	entries, err := os.ReadDir(s.Directory)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("UP_DIR: %w", err)
	}
	if len(entries) > 0 {
		if _, err := os.Stat(s.path(stateFile)); err != nil {
			return fmt.Errorf("UP_DIR: %s has files that make up did not create; choose an empty or a new directory", s.Directory)
		}
	}
	if err := os.RemoveAll(s.Directory); err != nil {
		return fmt.Errorf("removing files of an earlier run: %w", err)
	}
	if err := os.MkdirAll(s.Directory, 0o700); err != nil { // it contains keys
		return fmt.Errorf("making the directory: %w", err)
	}
	return nil
}

// command returns the command that runs a target of the Makefile for the same directory.
func (s Settings) command(target string) string {
	var words []string
	if s.Directory != filepath.Join(s.Root, "artifacts", "up") {
		words = append(words, "UP_DIR="+s.Directory)
	}
	return strings.Join(append(words, "make", target), " ")
}

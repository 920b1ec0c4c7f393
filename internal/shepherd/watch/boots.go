package watch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// BootFile is among shepherd's files on the data volume. It has the boot id of the kernel that may hold writes which the volume lacks.
// A graceful stop removes it. Another format gets another name.
const BootFile = "boot-id-v1"

// DefaultBootID is where Linux has the id of the running kernel.
const DefaultBootID = "/proc/sys/kernel/random/boot_id"

// followBoots reports a start on another kernel that followed no graceful stop, and records a graceful one when the context ends.
func (w *watcher) followBoots(ctx context.Context) {
	running, err := os.ReadFile(w.options.BootID)
	if err != nil {
		w.options.Log.Warn("reading the boot id, without which a power loss goes unnoticed", "error", err.Error())
		return
	}
	began := time.Now().UTC()
	err = wait.Until(ctx, "the record of the boot id", wait.Options{Every: w.options.PeersInterval}, func(ctx context.Context) error {
		err := w.recordBoot(ctx, strings.TrimSpace(string(running)), began)
		w.complain("volume", err)
		return err
	})
	if err != nil {
		return // the file stays as it is, for the next start
	}
	<-ctx.Done()
	if err := w.recordGracefulStop(context.WithoutCancel(ctx)); err != nil {
		w.options.Log.Warn("recording the graceful stop", "error", err.Error())
	}
}

// recordBoot replaces the id of an earlier kernel only after the claim tells of it, so that no crash in between hides it.
func (w *watcher) recordBoot(ctx context.Context, running string, began time.Time) error {
	text, err := os.ReadFile(start.NotePath(w.options.Storage, BootFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("reading the last boot id: %w", err)
	}
	last := strings.TrimSpace(string(text))
	if last == running {
		return nil
	}
	if last != "" {
		annotations := map[string]*string{protocol.AnnotationUncleanStart: new(began.Format(time.RFC3339))}
		if err := w.options.Kubernetes.AnnotateClaim(ctx, w.ordinal, annotations); err != nil {
			return err
		}
		w.options.Log.Warn("the pod starts on another kernel after a stop that was not graceful, so tend compares its replicas")
	}
	return start.WriteNote(w.options.Storage, BootFile, running+"\n")
}

// recordGracefulStop does nothing if only the sidecar ends. In a pod that stops, Kubernetes ends it after the server.
func (w *watcher) recordGracefulStop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, w.options.AskTimeout)
	defer cancel()
	if _, asked := w.options.Client(w.options.Pod).Cluster(ctx); !errors.Is(asked, syscall.ECONNREFUSED) {
		return nil //nolint:nilerr // the server may run
	}
	if err := syncVolume(w.options.Storage); err != nil {
		return fmt.Errorf("syncing the data volume: %w", err)
	}
	return os.Remove(start.NotePath(w.options.Storage, BootFile))
}

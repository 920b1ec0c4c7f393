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
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// BootFile is among shepherd's files on the data volume. It has the boot id of the kernel that may hold writes which the volume lacks.
// A graceful stop removes it. Another format gets another name.
const BootFile = "boot-id-v1"

// DefaultBootID is where Linux has the id of the running kernel.
const DefaultBootID = "/proc/sys/kernel/random/boot_id"

// markFor is how long the server's start waits for the API server, and for marks to begin.
const markFor = 10 * time.Second

// boot is how the pod's start relates to the last one.
type boot int

const (
	unknownBoot boot = iota
	// sameBoot: only a container or the pod has ended, so the kernel has all writes.
	sameBoot
	// cleanBoot follows a graceful stop, or is the first.
	cleanBoot
	// uncleanBoot is on another kernel, and follows no graceful stop.
	uncleanBoot
)

// checkBoot runs before the sidecar passes its startup probe, and so before the server starts.
func (w *watcher) checkBoot(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, markFor)
	defer cancel()
	found, _ := w.recordBoot(ctx) // followBoots repeats it, and logs the error
	switch found {
	case uncleanBoot:
		w.deactivateOwn(ctx)
	case cleanBoot:
		if err := w.storeUncleanStarts(ctx); err != nil {
			w.options.Log.Warn("storing which other pods have lost their power", logfield.Error(err))
		}
	case sameBoot, unknownBoot:
	}
}

// followBoots records the boot if checkBoot could not, and a graceful stop when the context ends.
func (w *watcher) followBoots(ctx context.Context) {
	err := wait.Until(ctx, "the record of the boot id", wait.Options{Every: w.options.PeersInterval}, func(ctx context.Context) error {
		_, err := w.recordBoot(ctx)
		w.complain("volume", err)
		return err
	})
	if err != nil {
		return // the file stays as it is, for the next start
	}
	w.lostPeers.SetBootReported()
	<-ctx.Done()
	if err := w.recordGracefulStop(context.WithoutCancel(ctx)); err != nil {
		w.options.Log.Warn("recording the graceful stop", "error", err.Error())
	}
}

// recordBoot replaces the id of an earlier kernel only after the claim tells of it, so that no crash in between hides it.
func (w *watcher) recordBoot(ctx context.Context) (boot, error) {
	text, err := os.ReadFile(w.options.BootID)
	if err != nil {
		return unknownBoot, fmt.Errorf("reading the boot id, without which a power loss goes unnoticed: %w", err)
	}
	running := strings.TrimSpace(string(text))
	text, err = os.ReadFile(start.NotePath(w.options.Storage, BootFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return unknownBoot, fmt.Errorf("reading the last boot id: %w", err)
	}
	found := cleanBoot
	switch last := strings.TrimSpace(string(text)); last {
	case running:
		return sameBoot, nil
	case "":
	default:
		found = uncleanBoot
		annotations := map[string]*string{protocol.AnnotationUncleanStart: new(time.Now().UTC().Format(time.RFC3339))}
		if err := w.options.Kubernetes.AnnotateClaim(ctx, w.ordinal, annotations); err != nil {
			return unknownBoot, err
		}
		w.options.Log.Warn("the pod starts on another kernel after a stop that was not graceful, as after a power loss")
	}
	if err := start.WriteNote(w.options.Storage, BootFile, running+"\n"); err != nil {
		return unknownBoot, err
	}
	return found, nil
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

package watch

import (
	"context"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// measureEvery is how often the free space is measured.
const measureEvery = time.Minute

// changed reports whether the free space on a volume must be written again. Half of what tend keeps free is no change:
// then what it reads is never so wrong that it fills the volume.
func changed(free, written, size uint64) bool {
	return max(free, written)-min(free, written) >= uint64(plan.Reserve(int64(size)))/2
}

// space is the free space on the data volume, when it was last measured and as it was last written.
type space struct {
	measured time.Time
	written  uint64
	known    bool
}

// tellSpace writes the free space of the data volume on its claim, where tend reads it before it moves shards here.
func (w *watcher) tellSpace(ctx context.Context) {
	if time.Since(w.space.measured) < measureEvery {
		return
	}
	w.space.measured = time.Now()
	free, size, err := w.options.Space(w.options.Storage)
	if err != nil {
		w.options.Log.Warn(err.Error(), logfield.Error(err))
		return
	}
	if w.space.known && !changed(free, w.space.written, size) {
		return
	}
	if w.tell(ctx, protocol.AnnotationSpace, kube.SpaceText(free, size)) {
		w.space.known, w.space.written = true, free
	}
}

// tell writes an annotation of the pod's claim, and reports whether that succeeded.
func (w *watcher) tell(ctx context.Context, annotation, text string) bool {
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	err := w.options.Kubernetes.AnnotateClaim(ctx, w.ordinal, map[string]*string{annotation: &text})
	if err != nil {
		w.complain("kubernetes", err)
	}
	return err == nil
}

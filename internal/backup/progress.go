// Package backup copies the collections of a cluster to an object store, restores them, proves that it can, and deletes
// old backups. It needs no Kubernetes. docs/operations/backup.md says what a backup guarantees.
package backup

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

// Job is what a backup, a restore and a verification have in common.
type Job struct {
	Cluster clusterclient.Cluster
	Catalog catalog.Catalog
	// Parallel is the number of shards that are copied at the same time, at least 1.
	Parallel int
	Progress *Progress
	Log      *slog.Logger
}

// Progress counts what a job has done, and slows it down to a rate. Other goroutines may read it meanwhile.
type Progress struct {
	// Shards is how many there are, Done how many are finished. Bytes counts those of snapshots, also of failed attempts.
	Shards, Done, Bytes atomic.Int64
	// Cluster is the identity of the source, once a backup has read it.
	Cluster atomic.Pointer[string]
	limiter *rate.Limiter
}

// burst is the most that the limiter lets pass at once.
const burst = 1 << 20

// NewProgress returns a Progress that lets so many bytes pass in a second; 0 means any number.
func NewProgress(maxRate int64) *Progress {
	if maxRate <= 0 {
		return &Progress{}
	}
	return &Progress{limiter: rate.NewLimiter(rate.Limit(maxRate), burst)}
}

// stallTimeout is how long a snapshot may stand still. The first byte waits for the server's queue of updates.
const stallTimeout = 10 * time.Minute

// meter counts and limits the bytes that are written to it, and calls stalled if none come.
type meter struct {
	ctx      context.Context
	progress *Progress
	stall    *time.Timer
}

// meter returns a context for a stream that ends if the stream stalls. The caller stops both.
func (p *Progress) meter(ctx context.Context) (context.Context, *meter, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	m := &meter{ctx: ctx, progress: p}
	m.stall = time.AfterFunc(stallTimeout, func() { cancel(errors.New("the server has stopped to make progress with the snapshot")) })
	return ctx, m, func() {
		m.stall.Stop()
		cancel(nil)
	}
}

func (m *meter) Write(p []byte) (int, error) {
	m.progress.Bytes.Add(int64(len(p)))
	m.stall.Reset(stallTimeout)
	if m.progress.limiter == nil {
		return len(p), nil
	}
	for piece := range slices.Chunk(p, burst) {
		if err := m.progress.limiter.WaitN(m.ctx, len(piece)); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

package watch

import (
	"context"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/pendingentry"
)

func (w *watcher) followPendingEntries(ctx context.Context) {
	o := w.options
	pending := func() bool {
		seen, _ := w.seen()
		own, _ := seen.picture.Member(seen.self.Peer)
		return own.Raft.PendingOperations > 0
	}
	pendingentry.Run(ctx, pendingentry.Options{
		Kubernetes: o.Kubernetes, Ordinal: w.ordinal, Storage: o.Storage, Shared: o.Shared, Pending: pending, Wake: w.fence.Wake, Log: o.Log,
	})
}

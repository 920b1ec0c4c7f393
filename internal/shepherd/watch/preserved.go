package watch

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// preservedDir is where the chart's start script keeps hard links to the files of replicas that may be damaged, as COLLECTION/SHARD.
const preservedDir = ".shepherd/damaged"

// releaseEvery is short, because the links also keep the segments that optimizers delete.
const releaseEvery = 15 * time.Second

// followPreserved looks after the replicas whose files are preserved, until the context ends.
func (w *watcher) followPreserved(ctx context.Context) {
	ticker := time.NewTicker(releaseEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			w.reconcilePreserved(ctx)
		}
	}
}

// reconcilePreserved clears the way for their recovery, and deletes the files that are no longer needed.
func (w *watcher) reconcilePreserved(ctx context.Context) {
	root := filepath.Join(w.options.Storage, preservedDir)
	replicas, _ := fs.Glob(os.DirFS(root), "*/*")
	if len(replicas) == 0 {
		return
	}
	// The script adds directories only while no server runs, so an observation after the listing is of a later process.
	targets := w.targets(w.ordinals(), func(reader topology.Reader) topology.Reader { return reader })
	state, _ := topology.Observe(ctx, targets, w.options.AskTimeout)
	seen, _ := w.seen()
	for _, replica := range replicas {
		if !dispensable(state, seen.self.Peer, replica) {
			w.reconcileDummy(ctx, state, replica)
			continue
		}
		if err := os.RemoveAll(filepath.Join(root, replica)); err != nil {
			w.options.Log.Warn("deleting the preserved files of a replica", logfield.Shard(replica), "error", err.Error())
			continue
		}
		w.options.Log.Info("deleted the preserved files of a replica", logfield.Shard(replica))
	}
}

// dispensable reports whether the preserved files in the directory COLLECTION/SHARD may be deleted: the replica is Active again,
// it has moved to another peer, or somebody has deleted its shard.
func dispensable(p topology.ClusterState, own clusterapi.PeerID, directory string) bool {
	id, err := strconv.ParseUint(filepath.Base(directory), 10, 32)
	if err != nil {
		return false
	}
	me, _ := p.Member(own)
	quorum, _ := p.Quorum()
	if !quorum || !me.Reported || !p.Live(own) {
		return false
	}
	shard, exists := p.Shard(filepath.Dir(directory), clusterapi.ShardID(id))
	if !exists {
		return len(p.Doubts) == 0
	}
	if replica, holds := shard.On(own); holds {
		return replica.State == clusterapi.Active
	}
	return p.WholeWithout(shard)
}

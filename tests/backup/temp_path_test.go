package backup

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// BenchmarkTempPath measures a snapshot, a restore and a transfer of a shard of 5 GB, with storage.temp_path unset and
// on the snapshots volume (ADR 0006). SNAPSHOTS_VOLUME is a directory on another file system than TMPDIR. Each needs 15 GB:
//
//	QDRANT_BIN=… SNAPSHOTS_VOLUME=… go test -v -run '^$' -bench TempPath -benchtime 3x -timeout 2h ./tests/backup
func BenchmarkTempPath(b *testing.B) {
	if os.Getenv("SNAPSHOTS_VOLUME") == "" {
		b.Skip("SKIP: set SNAPSHOTS_VOLUME to a directory on another file system than TMPDIR")
	}
	ctx := b.Context()
	volume, err := os.MkdirTemp(os.Getenv("SNAPSHOTS_VOLUME"), "snapshots-") //nolint:usetesting // it must be on another file system
	require.NoError(b, err)
	b.Cleanup(func() { _ = os.RemoveAll(volume) })
	require.ErrorIs(b, os.Rename(b.TempDir(), filepath.Join(volume, "probe")), syscall.EXDEV, "SNAPSHOTS_VOLUME must be on another file system")

	cluster := qdrantprocess.Start(b, 2, qdrantprocess.Options{Env: []string{"QDRANT__STORAGE__OPTIMIZERS__INDEXING_THRESHOLD_KB=0"}})
	db, err := vector.Connect(ctx, vector.Config{Target: cluster.GRPC()[0]})
	require.NoError(b, err)
	defer func() { _ = db.Close() }()
	const points = 830_000
	fill(b, db, "big", 1, points)
	patient := &http.Client{Timeout: time.Hour}
	source, target := clusterapi.NewWithHTTP(cluster.Servers[0].URL(), "", patient), clusterapi.NewWithHTTP(cluster.Servers[1].URL(), "", patient)
	id := func(peer *clusterapi.Client) clusterapi.PeerID {
		view, err := peer.Cluster(ctx)
		require.NoError(b, err)
		return view.PeerID
	}
	placed, err := source.CollectionCluster(ctx, "big")
	require.NoError(b, err)
	require.Len(b, placed.Replicas, 1)
	if placed.Replicas[0].Peer != id(source) {
		source, target = target, source
	}

	for b.Loop() {
		for _, set := range []bool{false, true} {
			for _, server := range cluster.Servers {
				restartOn(b, server, filepath.Join(volume, server.Name), set)
			}
			require.NoError(b, cluster.AwaitReady(ctx))
			var snapshot string
			b.Logf("temp_path set: %t, snapshot: %s", set, timeAndLock(b, source, func() {
				snapshot, err = source.SnapshotShard(ctx, "big", 0)
				require.NoError(b, err)
			}))
			b.Logf("temp_path set: %t, restore: %s", set, timeAndLock(b, source, func() {
				require.NoError(b, source.RecoverShard(ctx, "big", 0, snapshot))
			}))
			require.NoError(b, source.DeleteShardSnapshot(ctx, "big", 0, snapshot))
			require.NoError(b, cluster.AwaitReady(ctx))
			b.Logf("temp_path set: %t, transfer: %s", set, timeAndLock(b, target, func() {
				require.NoError(b, source.ReplicateShard(ctx, "big", 0, id(source), id(target), "snapshot"))
				require.NoError(b, cluster.AwaitActive(ctx, "big", 2))
			}))
			count, err := target.CountReplica(ctx, "big", 0, true)
			require.NoError(b, err)
			require.EqualValues(b, points, count)
			used, _ := filepath.Glob(filepath.Join(volume, "*", "scratch"))
			require.Equal(b, set, len(used) > 0, "the servers use temp_path")
			require.NoError(b, source.DropReplica(ctx, "big", 0, id(target)))
			require.NoError(b, cluster.AwaitActive(ctx, "big", 1))
		}
	}
}

// restartOn restarts a server with an empty snapshots volume, which also holds its temporary files if tempPath is true.
func restartOn(b *testing.B, server *qdrantprocess.Server, volume string, tempPath bool) {
	b.Helper()
	require.NoError(b, server.Stop())
	snapshots, config := filepath.Join(server.Directory, "snapshots"), filepath.Join(server.Directory, "config")
	for _, old := range []string{volume, snapshots, config} {
		require.NoError(b, os.RemoveAll(old))
	}
	require.NoError(b, os.Mkdir(volume, 0o700))
	require.NoError(b, os.Symlink(volume, snapshots))
	if tempPath {
		require.NoError(b, os.Mkdir(config, 0o700))
		require.NoError(b, os.WriteFile(filepath.Join(config, "local.yaml"), fmt.Appendf(nil, "storage: {temp_path: %q}", filepath.Join(volume, "scratch")), 0o600))
	}
	require.NoError(b, server.Start(b.Context()))
}

// timeAndLock reports how long an operation takes, and the longest wait for the peer's telemetry meanwhile. Telemetry
// needs the lock of the replica.
func timeAndLock(b *testing.B, peer *clusterapi.Client, operation func()) string {
	b.Helper()
	syscall.Sync()
	var longest time.Duration
	var over atomic.Bool
	var reader errgroup.Group
	began := time.Now()
	reader.Go(func() error {
		for ticks := time.Tick(100 * time.Millisecond); !over.Load(); <-ticks {
			asked := time.Now()
			// The server gives up a request that waits too long.
			err := wait.Until(b.Context(), "telemetry", wait.Options{}, func(ctx context.Context) error {
				_, err := peer.State(ctx)
				return err
			})
			if err != nil {
				return err
			}
			longest = max(longest, time.Since(asked))
		}
		return nil
	})
	operation()
	took := time.Since(began)
	over.Store(true)
	require.NoError(b, reader.Wait())
	return fmt.Sprintf("%.1f s, locked for %.1f s", took.Seconds(), longest.Seconds())
}

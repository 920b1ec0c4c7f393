package expiry

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file finds Qdrant's own snapshots, which never expire, and which a key that may only read can download.

// KeptSnapshots are the snapshots of one peer that may have erased points.
type KeptSnapshots struct {
	// URL is the peer's, and each of the Paths below it is a snapshot.
	URL   string
	Paths []string
}

// KeptSnapshots returns the peers with a snapshot of a target, of one of its shards, or of the whole storage. It is for the
// moment at which the deletes have ended, when every snapshot is older than they. So it compares no clocks, and does not
// trust the time of a file, which an upload or a copy makes new.
func (e Eraser) KeptSnapshots(ctx context.Context, names Names, targets []Target) (kept []KeptSnapshots, err error) {
	if len(targets) == 0 {
		return nil, nil
	}
	if err := e.Peers.Complete(); err != nil {
		return nil, err
	}
	for _, peer := range e.Peers.Clients {
		if err := e.awaitSnapshots(ctx, peer, names, targets); err != nil {
			return nil, err
		}
		paths, err := snapshotsOf(ctx, peer, targets)
		if err != nil {
			return nil, err
		}
		if len(paths) > 0 {
			kept = append(kept, KeptSnapshots{URL: peer.URL(), Paths: paths})
		}
	}
	return kept, nil
}

var errSnapshotting = errors.New("is writing a snapshot")

// awaitSnapshots returns when the peer writes no snapshot of a target, because it lists one only when that is complete.
// A plan does not wait.
func (e Eraser) awaitSnapshots(ctx context.Context, peer *clusterapi.Client, names Names, targets []Target) (last error) {
	if e.DryRun {
		return nil
	}
	waiting, cancel := context.WithTimeout(ctx, e.Timeout)
	defer cancel()
	announced := false
	// The last answer says more than the end of the wait.
	_ = wait.Until(waiting, "the snapshots", wait.Options{Every: time.Second}, func(context.Context) error {
		last = checkNoSnapshotRuns(ctx, peer, names, targets)
		if !errors.Is(last, errSnapshotting) {
			return nil
		}
		if !announced {
			e.Waiting(fmt.Sprintf("waiting up to %s, because %s", e.Timeout, last))
			announced = true
		}
		return last
	})
	return last
}

func checkNoSnapshotRuns(ctx context.Context, peer *clusterapi.Client, names Names, targets []Target) error {
	running, err := peer.RunningSnapshots(ctx)
	if err != nil {
		return err
	}
	if affected := names.Among(targets, running); len(affected) > 0 {
		return fmt.Errorf("%s %w of collection %s", peer.URL(), errSnapshotting, affected[0].Collection)
	}
	return nil
}

func snapshotsOf(ctx context.Context, peer *clusterapi.Client, targets []Target) (paths []string, err error) {
	for _, target := range targets {
		// A peer keeps its snapshots of a collection after its last replica has moved away.
		ofCollection, err := peer.CollectionSnapshots(ctx, target.Collection)
		if err != nil {
			return nil, err
		}
		ofShards, err := shardSnapshotsOf(ctx, peer, target.Collection)
		if err != nil {
			return nil, err
		}
		paths = slices.Concat(paths, ofCollection, ofShards)
	}
	full, err := peer.FullSnapshots(ctx)
	return append(paths, full...), err
}

func shardSnapshotsOf(ctx context.Context, peer *clusterapi.Client, collection string) (paths []string, err error) {
	view, err := peer.CollectionCluster(ctx, collection)
	if err != nil {
		return nil, err
	}
	for _, r := range view.Replicas {
		if r.Peer != view.PeerID {
			continue
		}
		ofShard, err := peer.ShardSnapshots(ctx, collection, r.Shard)
		if err != nil {
			return nil, err
		}
		paths = append(paths, ofShard...)
	}
	return paths, nil
}

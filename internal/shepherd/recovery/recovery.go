// Package recovery starts the recoveries of a pod's Dead replicas in place of its server, so that they stall no writes.
//
// The source of a delta blocks the shard's writes while it sends the last batch, and the receiver flushes after each operation of that
// batch (transfer_all_missed_updates and send_wal_batch in Qdrant's lib/collection/src/shards/queue_proxy_shard.rs). A batch ends at
// 32 MiB. So a pad of that many bytes, in operations that change nothing, moves the backlog into an earlier batch. That works only if
// the deltas of all padded shards start right after it, and the server would start them one after another, and before the pad.
//
// When Qdrant sends a backlog without that lock, delete this package and the value recovery.bySidecar.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// Options configure Run. It needs only what the server needs for the same work: neither the API server nor tend.
type Options struct {
	// Server is the pod's own.
	Server *clusterapi.Client
	// CallPeer calls the port 6335 of a peer.
	CallPeer func(ctx context.Context, uri, method string, message []byte) ([]grpcwire.Field, error)
	// QueuedUpdates returns the length of a collection's update queues.
	QueuedUpdates func(ctx context.Context, collection string) (uint64, error)
	// MaxRequest is the server's limit on the bytes of a request.
	MaxRequest int
	// BackedUp is true if backups follow the WAL.
	BackedUp bool
	Log      *slog.Logger
}

const (
	interval = time.Second
	// quietInterval is that of the telemetry while the consensus stands still. Only a restart of the server changes a replica then.
	quietInterval = 30 * time.Second
	// askTimeout bounds a question that locks no shard, and slowTimeout any other request.
	askTimeout, slowTimeout = 3 * time.Second, time.Minute
	// mostCollections begin their recoveries at a time.
	mostCollections = 4
)

type recoverer struct {
	Options
	// applied is how far the consensus was at the last look that left nothing to do, and looked is when that was.
	applied   uint64
	looked    time.Time
	complaint string
	// padding gives the disks and the network to one pad at a time.
	padding sync.Mutex

	mu       sync.Mutex
	attempts map[clusterapi.ShardName]attempt
}

// Run recovers until the context ends.
func Run(ctx context.Context, o Options) {
	r := &recoverer{Options: o, attempts: map[clusterapi.ShardName]attempt{}}
	rounds.Repeat(ctx, interval, nil, func(ctx context.Context) {
		complaint := ""
		if err := r.round(ctx); err != nil && ctx.Err() == nil {
			complaint = err.Error()
		}
		if complaint != "" && complaint != r.complaint {
			r.Log.Warn("recovering Dead replicas, which is tried again", "error", complaint)
		}
		r.complaint = complaint
	})
}

func (r *recoverer) round(ctx context.Context) error {
	cluster, err := r.cluster(ctx)
	if err != nil || !takesPart(cluster) {
		r.looked = time.Time{}
		if errors.Is(err, syscall.ECONNREFUSED) {
			return nil // it still loads
		}
		return err
	}
	if applied(cluster) == r.applied && time.Since(r.looked) < quietInterval {
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, slowTimeout)
	defer cancel()
	state, err := r.Server.State(bounded)
	if err != nil {
		return err
	}
	unwell := r.forgetRecovered(state)
	if len(unwell) == 0 {
		// The server shows a commit a moment before it counts the entry as pending, so only the second look is certain.
		if r.applied == applied(cluster) {
			r.looked = time.Now()
		} else {
			r.applied, r.looked = applied(cluster), time.Time{}
		}
		return nil
	}
	if state.RecoveryMode || state.Quota.Full() != "" {
		return nil
	}
	peers := &peers{cluster: cluster, call: r.CallPeer}
	problems := make([]error, len(unwell))
	var running errgroup.Group
	running.SetLimit(mostCollections)
	for i, collection := range unwell {
		running.Go(func() error {
			problems[i] = r.recoverCollection(ctx, peers, collection)
			return nil
		})
	}
	_ = running.Wait() // one collection's error must not stop the others
	if i := slices.IndexFunc(problems, func(err error) bool { return err != nil }); i >= 0 {
		return fmt.Errorf("collection %s: %w", unwell[i].Name, problems[i])
	}
	return nil
}

func (r *recoverer) cluster(ctx context.Context) (clusterapi.Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return r.Server.Cluster(ctx)
}

// forgetRecovered keeps the attempts of the replicas that are not healthy yet, and returns the collections with a Dead one.
func (r *recoverer) forgetRecovered(state clusterapi.State) (unwell []clusterapi.CollectionState) {
	kept := map[clusterapi.ShardName]attempt{}
	for _, collection := range state.Collections {
		dead := false
		for _, replica := range collection.Replicas {
			if replica.Peer == state.PeerID && !replica.State.Healthy() {
				name := clusterapi.ShardName{Collection: collection.Name, Shard: replica.Shard}
				kept[name], dead = r.attempts[name], dead || replica.State == clusterapi.Dead
			}
		}
		if dead {
			unwell = append(unwell, collection)
		}
	}
	r.attempts = kept
	return unwell
}

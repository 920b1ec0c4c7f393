package proxychecks

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// A server answers a restore once it has proposed the last steps: its own replicas become Active, and the others Dead, which then
// copy them. It neither waits for those steps nor repeats them. Until they apply, the empty replicas serve.

// stepsTimeout is many times what an election and those steps take.
const stepsTimeout = 30 * time.Second

// errLags marks a peer that has yet to see steps that the receiver has seen.
var errLags = errors.New("lags behind")

// connectToReceiver returns a connection to the server for snapshots, unless the restore would do harm.
func (c caller) connectToReceiver(ctx context.Context, asked request) (*connection, error) {
	to, err := c.connect(ctx, c.Snapshots, false, snapshotConnectTimeout)
	if err != nil {
		return nil, err
	}
	err = requireSafePriority(ctx, to, asked)
	if err == nil && !asked.skips {
		err = c.requireNewCollection(ctx, to, asked.collection)
	}
	if err != nil {
		to.close()
		return nil, refusedKey(err)
	}
	return to, nil
}

// requireSafePriority admits any in a cluster of one peer, where it has no effect. Among several, Qdrant proposes a transfer for
// "replica" that no peer can apply, and leaves the other replicas empty and Active for "no_sync".
func requireSafePriority(ctx context.Context, receiver *connection, asked request) error {
	effect, wrong := map[string]string{"replica": "stop the consensus on all servers", "no_sync": "leave the other replicas empty"}[asked.priority]
	if !wrong || asked.skips && asked.priority != "replica" {
		return nil
	}
	cluster, err := receiver.rest().Cluster(ctx)
	if err != nil || len(cluster.Peers) < 2 {
		return err
	}
	return refusal{http.StatusBadRequest, fmt.Sprintf("the proxy refuses the request, and nothing was changed: priority: is %s, which would %s; "+
		"set snapshot in a cluster of several peers", asked.priority, effect)}
}

// requireNewCollection refuses a restore over a collection. Qdrant restores it on the receiving server, and sends the other
// replicas only what their clocks lack. Any write advances those, also one that leaves no point, such as a payload index.
func (c caller) requireNewCollection(ctx context.Context, receiver *connection, collection string) error {
	exists, err := receiver.rest().CollectionExists(ctx, collection)
	if exists {
		return refusal{http.StatusConflict, fmt.Sprintf("collection %s exists, and nothing was changed, because a snapshot over it can reach only "+
			"one replica: restore it under another name, or stop the writers and delete the collection first. "+
			"To add the shards in another peer's snapshot, %s", collection, skip)}
	}
	if err != nil {
		return err
	}
	return c.maps.requireRoom(ctx, c)
}

// awaitRestored returns nil once no replica without the snapshot serves.
func (c caller) awaitRestored(ctx context.Context, receiver *connection, collection string) error {
	ctx, cancel := context.WithTimeout(ctx, stepsTimeout)
	defer cancel()
	cluster, err := receiver.rest().Cluster(ctx)
	if err == nil {
		err = wait.Until(ctx, "its last steps", wait.Options{Every: 10 * lookEvery}, func(ctx context.Context) error {
			return c.restored(ctx, receiver, cluster, collection)
		})
	}
	if known, is := errors.AsType[refusal](err); is {
		return known
	}
	switch {
	case errors.Is(err, errLags):
		return refusal{http.StatusInternalServerError, fmt.Sprintf("collection %s is restored, but a server may still answer without its points (%v): "+
			"use it when `kubectl shepherd status` shows no problem", collection, err)}
	case err != nil:
		return refusal{http.StatusInternalServerError, fmt.Sprintf("the restore of collection %s has not finished, and it may answer without "+
			"its points (%v): delete the collection, and send the snapshot again", collection, err)}
	}
	return nil
}

func (c caller) restored(ctx context.Context, receiver *connection, cluster clusterapi.Cluster, collection string) error {
	own, err := receiver.rest().CollectionCluster(ctx, collection)
	switch {
	case err != nil:
		return err
	case len(own.Replicas) == 0:
		return wait.Permanent(refusal{http.StatusConflict, fmt.Sprintf("collection %s was created without points, because a restore creates no shard "+
			"keys: create them as they were, and %s with the snapshot", collection, skip)})
	case len(cluster.Peers) < 2 && !slices.ContainsFunc(own.Replicas, isInactive):
		return nil
	}
	peers := c.connectToPeers(ctx, cluster, appliedTimeout)
	defer closeAll(peers)
	counts := map[clusterapi.PeerID]*connection{own.PeerID: receiver}
	for _, p := range peers {
		counts[p.view.PeerID] = p.connection
	}
	count := func(r clusterapi.Replica) (int64, error) {
		to, answers := counts[r.Peer]
		if !answers {
			return 0, fmt.Errorf("peer %s has an Active replica of shard %d, and does not answer", r.Peer, r.Shard)
		}
		return to.rest().CountReplica(ctx, collection, r.Shard, true)
	}
	if err := servesOnlyTheSnapshot(own, own, count); err != nil {
		return err
	}
	for _, p := range slices.DeleteFunc(slices.Clone(peers), func(p peer) bool { return p.view.PeerID == own.PeerID }) {
		view, err := p.rest().CollectionCluster(ctx, collection)
		if err == nil {
			err = servesOnlyTheSnapshot(own, view, count)
		}
		if err != nil {
			return fmt.Errorf("peer %s %w: %w", p.view.PeerID, errLags, err)
		}
	}
	return nil
}

func isInactive(r clusterapi.Replica) bool { return r.State != clusterapi.Active }

// servesOnlyTheSnapshot returns nil if, in some peer's view, the receiver's replicas are Active, and each other Active replica of
// those shards has as many points.
func servesOnlyTheSnapshot(receiver, view clusterapi.CollectionCluster, count func(clusterapi.Replica) (int64, error)) error {
	for _, loaded := range receiver.Replicas {
		if !loaded.Local {
			continue
		}
		active := slices.DeleteFunc(slices.Clone(view.Replicas), func(r clusterapi.Replica) bool { return r.Shard != loaded.Shard || isInactive(r) })
		if !slices.ContainsFunc(active, func(r clusterapi.Replica) bool { return r.Peer == loaded.Peer }) {
			return fmt.Errorf("the replica of shard %d that has the snapshot is not Active", loaded.Shard)
		}
		for _, other := range active {
			if other.Peer == loaded.Peer {
				continue
			}
			has, err := count(other)
			if err != nil {
				return err
			}
			// A count of a large shard takes seconds, and this is the usual case.
			if has == 0 && loaded.Points > 0 {
				return fmt.Errorf("peer %s has an empty Active replica of shard %d", other.Peer, other.Shard)
			}
			wanted, err := count(loaded)
			if err != nil {
				return err
			}
			if has != wanted {
				return fmt.Errorf("peer %s has an Active replica of shard %d with %d of %d points", other.Peer, other.Shard, has, wanted)
			}
		}
	}
	return nil
}

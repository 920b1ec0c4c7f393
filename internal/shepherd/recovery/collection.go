package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// recoverCollection starts the next transfers of one collection.
func (r *recoverer) recoverCollection(ctx context.Context, peers *peers, c clusterapi.CollectionState) error {
	self := peers.cluster.PeerID
	if len(r.due(c.Name, recoverable(self, c.Replicas, c.Transfers))) == 0 {
		return nil
	}
	// A server that has just started may know of only some of its Dead replicas, and one pad is for all.
	view, err := r.newestView(ctx, peers, c.Name)
	if err != nil {
		return err
	}
	var possible []transfer
	var problems []error
	for _, dead := range r.due(c.Name, recoverable(self, view.Replicas, view.Transfers)) {
		t, err := peers.findSource(ctx, c.Name, dead)
		if err != nil {
			r.note(c.Name, dead.shard, func(a *attempt) { a.backOff(time.Now()) })
			problems = append(problems, err)
			continue
		}
		possible = append(possible, t)
	}
	transfers := together(possible)
	if len(transfers) == 0 {
		return errors.Join(problems...)
	}
	padded := needsPad(transfers)
	if padded {
		r.padding.Lock()
		defer r.padding.Unlock()
		if err := r.pad(ctx, peers, c.Name, view, possible); err != nil {
			r.Log.Warn("recovering without a pad, so writes can stall", logfield.Collection(c.Name), logfield.Error(err))
		}
	}
	for _, t := range transfers {
		r.note(c.Name, t.shard, func(a *attempt) {
			a.backOff(time.Now())
			a.padded = a.padded || padded
		})
	}
	return errors.Join(append(problems, r.start(ctx, peers, c.Name, transfers))...)
}

func (r *recoverer) due(collection string, dead []deadReplica) []deadReplica {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range dead {
		dead[i].attempt = r.attempts[clusterapi.ShardName{Collection: collection, Shard: dead[i].shard}]
	}
	return dueAt(time.Now(), dead)
}

func (r *recoverer) note(collection string, shard clusterapi.ShardID, change func(*attempt)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := clusterapi.ShardName{Collection: collection, Shard: shard}
	a := r.attempts[name]
	change(&a)
	r.attempts[name] = a
}

// start asks for those transfers that the newest view still calls for. Qdrant does not check that the target of a transfer is Dead: it
// would disable an Active replica, or create one again that was dropped. So that the view does not age, all go at once.
func (r *recoverer) start(ctx context.Context, peers *peers, collection string, transfers []transfer) error {
	view, err := r.newestView(ctx, peers, collection)
	if err != nil {
		return err
	}
	self := peers.cluster.PeerID
	dead := recoverable(self, view.Replicas, view.Transfers)
	ctx, cancel := context.WithTimeout(ctx, slowTimeout)
	defer cancel()
	var running errgroup.Group
	for _, t := range transfers {
		if !slices.ContainsFunc(dead, t.recovers) {
			continue
		}
		running.Go(func() error {
			// Qdrant falls back to a whole copy if there is no delta.
			if err := r.Server.ReplicateShard(ctx, collection, t.shard, t.from, self, clusterapi.WALDelta); err != nil {
				return err
			}
			r.note(collection, t.shard, func(a *attempt) { a.started = true })
			r.Log.Info("a Dead replica is being recovered", logfield.ShardOf(collection, t.shard), logfield.Peer(t.from), "missed", t.backlog)
			return nil
		})
	}
	return running.Wait()
}

// newestView returns one that is at least as new as the leader's was at the call.
func (r *recoverer) newestView(ctx context.Context, peers *peers, collection string) (clusterapi.CollectionCluster, error) {
	ctx, cancel := context.WithTimeout(ctx, slowTimeout)
	defer cancel()
	if err := r.catchUp(ctx, peers); err != nil {
		return clusterapi.CollectionCluster{}, err
	}
	return r.Server.CollectionCluster(ctx, collection)
}

// catchUp returns when the server has applied all that the leader had committed at the call.
func (r *recoverer) catchUp(ctx context.Context, peers *peers) error {
	own, err := r.cluster(ctx)
	if err != nil {
		return err
	}
	if !takesPart(own) {
		return errors.New("the server has no leader")
	}
	commit, err := peers.commit(ctx, own.Raft.Leader)
	if err != nil {
		return fmt.Errorf("asking the leader how far the consensus is: %w", err)
	}
	// Twice in a row, because the server shows a commit a moment before it counts the entry as pending.
	for began := time.Now(); time.Since(began) < askTimeout; {
		before := applied(own)
		time.Sleep(10 * time.Millisecond)
		if own, err = r.cluster(ctx); err != nil || min(before, applied(own)) >= commit {
			return err
		}
	}
	return errors.New("the server has not caught up with the consensus yet")
}

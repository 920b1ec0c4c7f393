package act

import (
	"context"
	"errors"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// abandon creates a new replica of a shard whose only good copy is lost. The server has no call for that, but a
// recovery from a snapshot overrides the states of other replicas. So To gets a replica (a transfer from the lost
// peer creates an empty one and never ends), takes a snapshot of it, and recovers from that snapshot. The first
// recovery ends the transfer, which makes the replica Dead. The second makes it Active and the lost replica Dead; a
// later plan drops that one. After an interruption, completed steps are not repeated.
func (a *Actor) abandon(ctx context.Context, p topology.ClusterState, m plan.Move) error {
	if err := stillLost(p, m); err != nil {
		return err
	}
	target, known := p.Member(m.To)
	if !known || !p.Live(m.To) {
		return fmt.Errorf("peer %d does not answer", m.To)
	}
	shard, _ := p.Shard(m.Shard.Collection, m.Shard.Shard)
	if _, exists := shard.On(m.To); !exists {
		asked, err := Spokesman(p, m)
		if err != nil {
			return err
		}
		timeout, create := callTimeout, func(ctx context.Context) error {
			return a.Cluster(asked).ReplicateShard(ctx, m.Shard.Collection, m.Shard.Shard, m.From, m.To, "")
		}
		if from, _ := p.Member(m.From); from.Unlisted { // the server transfers nothing from a peer that is no member
			timeout, create = snapshotTimeout, func(ctx context.Context) error {
				return a.Cluster(target).CreateEmptyReplica(ctx, m.Shard.Collection, m.Shard.Shard)
			}
		}
		err = a.change(ctx, timeout, create)
		if err != nil {
			return err
		}
		return fmt.Errorf("%w: the empty replica is being created", ErrNotYet)
	}
	return a.revive(ctx, a.Cluster(target), m)
}

// stillLost returns an error if a recovery would overwrite a copy that is or may be good: with priority "snapshot" it
// makes all other replicas Dead.
func stillLost(p topology.ClusterState, m plan.Move) error {
	shard, known := p.Shard(m.Shard.Collection, m.Shard.Shard)
	if !known {
		return errors.New("no peer knows the shard")
	}
	if p.WholeWithout(shard) {
		return errors.New("a peer that answers has an Active copy")
	}
	if from, known := p.Member(m.From); known && from.Answers {
		return fmt.Errorf("peer %d answers", m.From)
	}
	for _, r := range shard.Replicas {
		switch member, _ := p.Member(r.Peer); {
		case r.State == topology.Unknown && member.Answers:
			return fmt.Errorf("%s answers and does not report its copy, which may be good", member)
		case r.State == topology.Dummy && !m.Overwrites:
			return fmt.Errorf("%s has a copy that it could not load, whose files are still on its volume", member)
		}
	}
	return nil
}

// lookAgain repeats the checks of stillLost right before a recovery: taking a snapshot may last minutes, in which the
// lost peer, or another peer with a good copy, may come back. done is true if the only Active copy is on To.
func (a *Actor) lookAgain(ctx context.Context, m plan.Move) (done bool, err error) {
	if a.Look == nil {
		return false, errors.New("the cluster cannot be observed again")
	}
	p := a.Look(ctx)
	if err := ctx.Err(); err != nil {
		return false, err
	}
	if ok, why := p.Quorum(); !ok {
		return false, fmt.Errorf("looking again: %s", why)
	}
	if shard, _ := p.Shard(m.Shard.Collection, m.Shard.Shard); p.WholeWithout(shard) && !p.WholeWithout(shard, m.To) {
		return true, nil
	}
	if err := stillLost(p, m); err != nil {
		return false, fmt.Errorf("looking again: %w", err)
	}
	return false, nil
}

// revive makes the replica of a peer Active with the data that it has.
func (a *Actor) revive(ctx context.Context, at Cluster, m plan.Move) error {
	var name string
	shard := m.Shard
	err := a.change(ctx, snapshotTimeout, func(ctx context.Context) (err error) {
		name, err = at.SnapshotShard(ctx, shard.Collection, shard.Shard)
		return err
	})
	if err != nil {
		return err
	}
	recover := func() error {
		if done, err := a.lookAgain(ctx, m); done || err != nil {
			return err
		}
		return a.change(ctx, snapshotTimeout, func(ctx context.Context) error { return at.RecoverShard(ctx, shard.Collection, shard.Shard, name) })
	}
	first := recover()
	if err = recover(); err != nil {
		err = errors.Join(first, err)
	}
	// Delete the snapshot in any case: the replica has the same data.
	clean, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	if deleting := at.DeleteShardSnapshot(clean, shard.Collection, shard.Shard, name); deleting != nil && err == nil {
		return fmt.Errorf("%w: %w", ErrLeftBehind, deleting)
	}
	return err
}

// ErrLeftBehind means that a move was made, but a temporary object of it could not be deleted.
var ErrLeftBehind = errors.New("left behind")

var _ Cluster = (*clusterapi.Client)(nil)

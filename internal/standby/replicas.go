package standby

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// replicas are those of one shard of the standby.
type replicas struct {
	// active are Active and answer, in order. unusable are the others, and absent those among them that are Active.
	active, unusable, absent []peerID
	transfers                []clusterapi.Transfer
}

var errNoReplica = errors.New("no peer of the standby that answers has an Active replica: see shepherd status")

// are reports whether these peers have the active replicas, and nothing is transferred.
func (r replicas) are(peers []peerID) bool {
	return len(r.transfers) == 0 && slices.Equal(r.active, slices.Sorted(slices.Values(peers)))
}

// replicasByLeader reads the replicas of a shard of the standby. Unlike active, it goes by the leader's view alone, and
// by its view of now: a snapshot has to reach every replica that the consensus calls Active.
func (o observation) replicasByLeader(ctx context.Context, s shardName) (r replicas, _ error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	view, err := o.Leader.CollectionCluster(ctx, s.collection)
	if err != nil {
		return r, err
	}
	r.transfers = slices.DeleteFunc(view.Transfers, func(t clusterapi.Transfer) bool { return t.Shard != s.id })
	for _, replica := range view.Replicas {
		switch {
		case replica.Shard != s.id:
		case replica.State != clusterapi.Active:
			r.unusable = append(r.unusable, replica.Peer)
		case o.Peers[replica.Peer] == nil:
			r.unusable, r.absent = append(r.unusable, replica.Peer), append(r.absent, replica.Peer)
		default:
			r.active = append(r.active, replica.Peer)
		}
	}
	if len(r.active) == 0 {
		return r, errNoReplica
	}
	return r, nil
}

func (o observation) dropReplicas(ctx context.Context, s shardName, peers []peerID) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	for _, peer := range peers {
		if err := o.Leader.DropReplica(ctx, s.collection, s.id, peer); err != nil {
			return err
		}
	}
	return nil
}

// newestPartial is marks.PartialRecord.Newest for some replicas, with one recovery point for writes and deletes.
func (o observation) newestPartial(
	ctx context.Context, s shardName, r record, peers []peerID,
) (newest []peerID, writes time.Time, known bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	manifests := map[peerID]clusterapi.Manifest{}
	for _, peer := range peers {
		manifest, err := o.Peers[peer].Manifest(ctx, s.collection, s.id)
		// A replica that was killed while it applied a snapshot comes back Active but not loaded, and answers 500.
		if err != nil && !clusterapi.HasStatus(err, http.StatusInternalServerError) {
			return nil, time.Time{}, false, err
		}
		manifests[peer] = manifest
	}
	newest, has, known := r.Newest(manifests)
	return newest, has.Deletes, known, nil
}

// partialRecoveryPoint is zero if it cannot be told.
func (o observation) partialRecoveryPoint(ctx context.Context, s shardName, r record) time.Time {
	_, writes, _, _ := o.newestPartial(ctx, s, r, o.active(s))
	return writes
}

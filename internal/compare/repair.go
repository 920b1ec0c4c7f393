package compare

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// savedPoint is a line of the file that precedes a repair.
type savedPoint struct {
	Version    int                `json:"version"`
	Collection string             `json:"collection"`
	Shard      clusterapi.ShardID `json:"shard"`
	ID         clusterapi.PointID `json:"id"`
	// Replicas has the point of each peer as an upsert takes it, or null.
	Replicas map[clusterapi.PeerID]*clusterapi.Point `json:"replicas"`
}

// fewPoints is the most points of a shard that are rewritten one by one.
const fewPoints = 100

// Saved is a comparison whose differences are in a file.
type Saved struct {
	Report
	// Right is the index of the replica with the correct data. Wrong has those of the replicas that differ from it, in order.
	Right int
	Wrong []int
	// ids are the first of the differing points.
	ids []clusterapi.PointID
}

// Few reports whether Rewrite can repair the shard.
func (s Saved) Few() bool { return s.Differing <= fewPoints }

// Save is Compare, and writes all versions of each differing point as a line of JSON.
func (r Report) Save(ctx context.Context, cluster Cluster, to io.Writer, right int) (Saved, error) {
	var ids []clusterapi.PointID
	wrong := map[int]bool{}
	lines := json.NewEncoder(to)
	compared, err := r.Compare(ctx, cluster, func(d Difference) error {
		if len(ids) < fewPoints {
			ids = append(ids, d.ID)
		}
		line := savedPoint{Version: 1, Collection: r.Collection, Shard: r.Shard, ID: d.ID, Replicas: map[clusterapi.PeerID]*clusterapi.Point{}}
		for i, version := range d.Versions {
			line.Replicas[r.Replicas[i].Peer] = version
			if !SamePoint(version, d.Versions[right]) {
				wrong[i] = true
			}
		}
		return lines.Encode(line)
	})
	return Saved{Report: compared, Right: right, Wrong: slices.Sorted(maps.Keys(wrong)), ids: ids}, err
}

// Rewrite writes the right replica's version of each differing point to all replicas, as a client would. They keep serving.
// It returns ErrBehind if that replica has writes that its reads do not show yet.
//
// The server has no write that depends on the version of a point. So each point is read again right before it is written, and
// only a client's write during those requests can be overwritten.
func (s Saved) Rewrite(ctx context.Context) error {
	reading, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	keys, err := s.Replicas[s.Right].client.ShardKeys(reading, s.Collection)
	if err != nil {
		return err
	}
	for _, id := range s.ids {
		if err := s.rewrite(ctx, keys[s.Shard], id); err != nil {
			return err
		}
	}
	return nil
}

func (s Saved) rewrite(ctx context.Context, shardKey json.RawMessage, id clusterapi.PointID) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	right, only := s.Replicas[s.Right].client, []clusterapi.PointID{id}
	status, err := right.ReplicaStatus(ctx, s.Collection, s.Shard)
	if err != nil {
		return err
	}
	if status.Queue.Length > 0 || status.Queue.Deferred > 0 {
		return ErrBehind
	}
	found, err := right.RetrieveReplica(ctx, s.Collection, s.Shard, only, true)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return right.DeletePoints(ctx, s.Collection, shardKey, only)
	}
	return right.Rewrite(ctx, s.Collection, shardKey, found[0])
}

// Overwrite begins to stream the records of one replica onto another, by their indexes. The server writes only the points
// that differ, and deletes those that the source lacks.
func (r Report) Overwrite(ctx context.Context, right, wrong int) error {
	from, to := r.Replicas[right], r.Replicas[wrong]
	request, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return from.client.ReplicateShard(request, r.Collection, r.Shard, from.Peer, to.Peer, clusterapi.StreamRecords)
}

// AwaitTransfer waits until the transfer to a replica has ended, and all replicas are Active.
func (r Report) AwaitTransfer(ctx context.Context, cluster Cluster, receiver int) error {
	to := r.Replicas[receiver]
	for {
		err := wait.Sleep(ctx, time.Second)
		if err == nil {
			_, err = Open(ctx, cluster, r.Collection, r.Shard)
		}
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, errUnsettled):
			return fmt.Errorf("waiting for the transfer to peer %s, which goes on by itself: %w", to.Peer, err)
		}
	}
}

package compare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Cluster finds the Active replicas of a shard. settled is true if it has no other replica, and no transfer.
type Cluster interface {
	Active(ctx context.Context, collection string, shard clusterapi.ShardID) (peers map[clusterapi.PeerID]*clusterapi.Client, settled bool, err error)
}

// Report is the result of comparing all replicas of a shard.
type Report struct {
	Collection string             `json:"collection"`
	Shard      clusterapi.ShardID `json:"shard"`
	// Replicas are in order of their peers.
	Replicas []Replica `json:"replicas"`
	// Differing counts the points that differ. Examples are the first of them.
	Differing int64                `json:"differing"`
	Examples  []clusterapi.PointID `json:"examples,omitempty"`
}

// Replica is a replica in a Report.
type Replica struct {
	Peer   clusterapi.PeerID `json:"peer"`
	URL    string            `json:"url"`
	Points int64             `json:"points"`
	// Lacks counts the points that only other replicas have.
	Lacks int64 `json:"lacks"`

	client *clusterapi.Client
}

const examples = 5

var errUnsettled = errors.New("a replica is not Active, is being transferred, or is on a peer that does not answer: try again when that is over")

// Open returns the empty report of a shard whose replicas are all Active.
func Open(ctx context.Context, cluster Cluster, collection string, shard clusterapi.ShardID) (Report, error) {
	r := Report{Collection: collection, Shard: shard}
	peers, settled, err := cluster.Active(ctx, collection, shard)
	if err == nil && !settled {
		err = errUnsettled
	}
	if err != nil {
		return r, fmt.Errorf("finding the replicas of shard %s: %w", r, err)
	}
	for _, id := range slices.Sorted(maps.Keys(peers)) {
		r.Replicas = append(r.Replicas, Replica{Peer: id, URL: peers[id].URL(), client: peers[id]})
	}
	return r, nil
}

func (r Report) String() string { return fmt.Sprintf("%s/%d", r.Collection, r.Shard) }

// SamePeers reports whether the same peers have the replicas of both reports.
func (r Report) SamePeers(other Report) bool {
	return slices.EqualFunc(r.Replicas, other.Replicas, func(a, b Replica) bool { return a.Peer == b.Peer })
}

// Compare returns an empty report with its results, and calls found with each difference unless it is nil.
func (r Report) Compare(ctx context.Context, cluster Cluster, found func(Difference) error) (Report, error) {
	r.Replicas = slices.Clone(r.Replicas)
	shard := Shard{Collection: r.Collection, ID: r.Shard, IDsOnly: len(r.Replicas) == 1}
	for _, replica := range r.Replicas {
		shard.Replicas = append(shard.Replicas, replica.client)
	}
	counts, err := shard.Compare(ctx, func(d Difference) error {
		if r.Differing++; r.Differing <= examples {
			r.Examples = append(r.Examples, d.ID)
		}
		for i, version := range d.Versions {
			if version == nil {
				r.Replicas[i].Lacks++
			}
		}
		if found == nil {
			return nil
		}
		return found(d)
	})
	if err != nil {
		return r, err
	}
	for i, points := range counts {
		r.Replicas[i].Points = points
	}
	after, err := Open(ctx, cluster, r.Collection, r.Shard)
	if err == nil && !r.SamePeers(after) {
		err = fmt.Errorf("comparing the replicas of shard %s: it has moved meanwhile; try again", r)
	}
	return r, err
}

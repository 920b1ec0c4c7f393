package standby

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// sampleSize is the number of ids by which the follower tells whether the source still has the points of a copy.
const sampleSize = 1000

// sourceHasLostPoints reports whether the source lacks most points of the copy. It looks ids up, because counts would
// not tell the old points from those that clients have written into an empty replacement.
func (c *cycle) sourceHasLostPoints(ctx context.Context, s shardName, facts shardFacts) (bool, error) {
	newest, _, _ := facts.copies.newest(facts.record)
	sample, err := c.standby.sample(ctx, newest, s)
	if err != nil {
		return false, fmt.Errorf("sampling the ids of the copy: %w", err)
	}
	kept, err := c.primary.reader(facts.source.peer, s).RetrieveReplica(ctx, s.collection, s.id, sample, false)
	if err != nil {
		return false, fmt.Errorf("looking up the ids of the copy on the primary: %w", err)
	}
	lost := lacksMost(sample, kept)
	if lost && facts.source.hidesPoints {
		return false, errors.New("the primary's replica lacks most points of the copy, or hides them until they are indexed")
	}
	return lost, nil
}

// sample returns the ids of a random slice of a replica, or all ids of a small one.
func (o observation) sample(ctx context.Context, peer clusterapi.PeerID, s shardName) ([]clusterapi.PointID, error) {
	replica := o.reader(peer, s)
	request := clusterapi.ScrollRequest{Limit: replica.strict.MostIDs(sampleSize)}
	if total := 1 + o.pointsOf(s)/sampleSize; total > 1 {
		request.Filter = sliceFilter(total, rand.IntN(total))
	}
	page, err := replica.ScrollReplica(ctx, s.collection, s.id, request)
	if err != nil {
		return nil, err
	}
	var ids []clusterapi.PointID
	for _, point := range page.Points {
		ids = append(ids, point.ID)
	}
	return ids, nil
}

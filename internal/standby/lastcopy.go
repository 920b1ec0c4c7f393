package standby

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
)

// sampleSize is the number of ids by which the follower tells whether the source still has the points of a copy.
const sampleSize = 1000

// haltIfLost halts if a replica of the primary lacks most points of the copy.
func (s source) haltIfLost(ctx context.Context) error {
	sample, err := s.target().sample(ctx)
	if err != nil {
		return err
	}
	return s.haltIfLacks(ctx, sample)
}

// haltIfLacks looks ids up, because counts would not tell the old points from those that clients have written into an
// empty replacement.
func (s source) haltIfLacks(ctx context.Context, sample []clusterapi.PointID) error {
	kept, err := s.reader().RetrieveReplica(ctx, s.name.collection, s.name.id, sample, false)
	if err != nil {
		return fmt.Errorf("looking up the ids of the copy on the primary: %w", err)
	}
	if !lacksMost(len(sample), len(kept)) {
		return nil
	}
	// A replica that is being recovered lacks them too.
	now, err := s.renew(ctx)
	switch {
	case err != nil:
		return err
	case !now.isActive(s.peer, s.name):
		return errInactive
	case now.shard(s.peer, s.name).Local.Queue.Deferred > 0:
		return errors.New("the primary's replica lacks most points of the copy, or hides them until they are indexed")
	}
	why := "the primary's replica may have been replaced, and has less than half of the copy's points"
	if isKey(s.shard.key) {
		why += ", as when its shard key " + string(s.shard.key) + " is dropped and created again"
	}
	return s.halt(ctx, why)
}

// sample returns random ids of the fullest replica of the copy, or none if the copy cannot be the last one.
func (t target) sample(ctx context.Context) (sample []clusterapi.PointID, _ error) {
	fullest, found := t.standby.fullest(t.name)
	if !found || !mayBeLastCopy(t.name.collection, t.shard.record()) {
		return nil, nil
	}
	seen := 0
	err := compare.EachID(ctx, t.standby.reader(fullest, t.name), t.name.collection, t.name.id, func(ids []clusterapi.PointID) error {
		for _, id := range ids {
			seen++
			if len(sample) < sampleSize {
				sample = append(sample, id)
			} else if i := rand.IntN(seen); i < sampleSize {
				sample[i] = id
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("sampling the ids of the copy: %w", err)
	}
	return sample, nil
}

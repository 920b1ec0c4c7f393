package backup

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// lockSlack allows for the difference between the clocks.
const lockSlack = time.Hour

// locks are what remains of the object lock of a backup's own objects, and of the oldest that it shares.
type locks struct{ own, oldest time.Duration }

// checkLock reports an object lock that is too short. A lock counts from the upload, and not from the last use.
func (t *taker) checkLock(ctx context.Context, sources []source) error {
	if !t.Catalog.Incremental {
		return nil
	}
	own, err := t.Catalog.LockedUntil(ctx, t.summary.ID)
	if err != nil || own.IsZero() {
		return err
	}
	// The manifest stands for the objects, which the Job may not read. One that was pruned had no lock any more.
	oldest, err := t.Catalog.LockedUntil(ctx, oldestOwner(t.summary.ID, sources))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if problem := t.lockProblem(locks{own: time.Until(own), oldest: time.Until(oldest)}); problem != "" {
		t.notes = append(t.notes, problem)
	}
	return nil
}

// oldestOwner returns the first other backup that has written an object of a run, or the run if it shares nothing.
func oldestOwner(run catalog.ID, sources []source) catalog.ID {
	var owners []catalog.ID
	for _, s := range sources {
		for _, shard := range s.Shards {
			for _, o := range shard.Objects() {
				owners = append(owners, catalog.Owner(o.Key))
			}
		}
	}
	others := slices.DeleteFunc(owners, func(owner catalog.ID) bool { return owner == run })
	if len(others) == 0 {
		return run
	}
	return slices.Min(others)
}

// lockProblem says how a lock can end while a backup that uses the object is to be kept, or is empty.
func (s Sharing) lockProblem(remaining locks) string {
	needed := s.KeepWithin + s.FullEvery
	switch {
	case remaining.own+lockSlack < needed:
		return fmt.Sprintf("the object lock of %.0f days is too short for shared objects: set it to %.0f days, "+
			"which is backup.retention.within plus backup.incremental.fullEvery", remaining.own.Hours()/24, math.Ceil(needed.Hours()/24))
	case remaining.oldest+lockSlack < s.KeepWithin:
		return "it shares objects that were stored with a shorter object lock: take a backup with --full"
	default:
		return ""
	}
}

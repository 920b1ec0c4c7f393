package standby

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
)

// removeDeleted deletes the points of the copy that a replica of the primary no longer has.
func (j *job) removeDeleted(ctx context.Context, peer peerID) error {
	err := holding(ctx, j.reading, func() error { return j.deleteUnlisted(ctx, peer) })
	if err != nil {
		return fmt.Errorf("removing the points that the primary has deleted: %w", err)
	}
	j.noteBusy(j.String() + " has changed")
	return j.store(ctx, func(r *record) {
		if r.LacksDeletes {
			r.Cleaned = time.Now().UTC()
		}
		r.LacksDeletes, r.Transferred = false, false
	})
}

// deleteUnlisted can take longer than the log lasts. So each page is confirmed by a position from just before the last one.
func (j *job) deleteUnlisted(ctx context.Context, peer peerID) error {
	copied, err := j.copyReader()
	if err != nil {
		return err
	}
	at, err := j.presentEnd(ctx, peer)
	if err != nil {
		return err
	}
	err = j.confirm(ctx, peer, j.record().Logs[peer])
	if errors.Is(err, clusterapi.ErrLogCut) {
		err = j.haltIfLost(ctx, peer)
	}
	if err != nil {
		return err
	}
	source := j.primary.reader(peer, j.shardName)
	return compare.EachID(ctx, copied, j.shardName.collection, j.id, func(ids []clusterapi.PointID) error {
		next, err := j.presentEnd(ctx, peer)
		if err != nil {
			return err
		}
		live, err := j.read(ctx, source, ids, false)
		if err != nil {
			return err
		}
		if err := j.confirm(ctx, peer, at); err != nil {
			return err
		}
		at = next
		return j.deleteConfirmed(ctx, missing(ids, live))
	})
}

func (j *job) presentEnd(ctx context.Context, peer peerID) (position, error) {
	all, err := j.logs.ask(ctx, j.primary)
	end, known := all[j.shardName][peer]
	if err == nil && !known {
		return end, errInactive
	}
	return end, err
}

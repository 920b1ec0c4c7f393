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
func (s source) removeDeleted(ctx context.Context) error {
	err := holding(ctx, s.cycle.reading, func() error { return s.deleteUnlisted(ctx) })
	if err != nil {
		return fmt.Errorf("removing the points that the primary has deleted: %w", err)
	}
	s.cycle.noteBusy(s.name.String() + " has changed")
	return s.store(ctx, func(r *record) {
		if r.LacksDeletes {
			r.Cleaned = time.Now().UTC()
		}
		r.LacksDeletes, r.Transferred = false, false
	})
}

// deleteUnlisted can take longer than the log lasts. So each page is confirmed by a position from just before the last one.
func (s source) deleteUnlisted(ctx context.Context) error {
	copied, err := s.target().reader()
	if err != nil {
		return err
	}
	at, err := s.presentEnd(ctx)
	if err != nil {
		return err
	}
	err = s.confirm(ctx, s.shard.record().Logs[s.peer])
	if errors.Is(err, clusterapi.ErrLogCut) {
		err = s.haltIfLost(ctx)
	}
	if err != nil {
		return err
	}
	return compare.EachID(ctx, copied, s.name.collection, s.name.id, func(ids []clusterapi.PointID) error {
		next, err := s.presentEnd(ctx)
		if err != nil {
			return err
		}
		live, err := s.read(ctx, ids, false)
		if err != nil {
			return err
		}
		if err := s.confirm(ctx, at); err != nil {
			return err
		}
		at = next
		return s.target().delete(ctx, missing(ids, live))
	})
}

func (s source) presentEnd(ctx context.Context) (position, error) {
	all, err := s.cycle.logs.ask(ctx, s.primary)
	end, known := all[s.name][s.peer]
	if err == nil && !known {
		return end, errInactive
	}
	return end, err
}

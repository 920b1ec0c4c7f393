package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// This file compares a page of a shard with its source from time to time. That finds writes to the standby, and the changes
// that no entry of a log names. The shards take turns, and each goes through its ids in order.

// auditor compares the copy of a shard with its source, and mends it.
type auditor struct{ source }

// The numbers of ids and of whole points in an audit.
const auditedIDs, auditedPoints = 2000, 64

// scheduleAudits chooses the next shard, and those of which the standby seems to have lost most.
func (c *cycle) scheduleAudits() {
	if c.final || time.Since(c.pair.lastAudit) < c.AuditEvery {
		return
	}
	c.pair.lastAudit = time.Now()
	var all []*shard
	for _, copied := range c.standby.followed() {
		all = append(all, c.collection(copied.Name).all()...)
	}
	next := max(0, slices.IndexFunc(all, func(s *shard) bool { return s.compare(c.pair.audited) > 0 }))
	for i, s := range all {
		// The counts are estimates, and have a point twice while its segment is optimized.
		if i == next || 3*c.standby.pointsOf(s.shardName) < c.primary.pointsOf(s.shardName) {
			s.auditDue.Store(true)
		}
		if i == next {
			c.pair.audited = s.shardName
		}
	}
}

// runIfDue returns only the error of mending a difference, because an audit that cannot read does not prevent the copy.
func (a auditor) runIfDue(ctx context.Context) error {
	// A comparison covers all points, and knows which of them the primary's replicas dispute.
	r := a.shard.record()
	if r.Uncompared || r.LacksDeletes || !a.shard.auditDue.Swap(false) || !a.showsDeletes() {
		return nil
	}
	return holding(ctx, a.cycle.reading, func() error {
		differing, most, err := a.audit(ctx)
		switch {
		case err != nil:
			a.cycle.Log.WarnContext(ctx, "auditing "+a.name.String()+": "+err.Error(), a.name.field(), logfield.Error(err))
			a.cycle.board.countAudit("failed")
			return nil
		case len(differing) == 0:
			a.cycle.board.countAudit("passed")
			return nil
		}
		a.cycle.board.countAudit("different")
		return a.mend(ctx, differing, most)
	})
}

// audit returns the points that differ, and whether those are most of a page.
func (a auditor) audit(ctx context.Context) (differing []clusterapi.PointID, most bool, _ error) {
	r := a.shard.record()
	ids, err := a.comparePage(ctx, clusterapi.ScrollRequest{Offset: r.NextID, Limit: auditedIDs})
	if err != nil {
		return nil, false, err
	}
	request := clusterapi.ScrollRequest{Offset: r.NextPoint, Limit: min(auditedPoints, cmp.Or(a.shard.perRead, firstRead)), WithPayload: true, WithVector: true}
	points, err := a.comparePage(ctx, request)
	if err != nil {
		return nil, false, err
	}
	a.shard.change(func(r *record) { r.NextID, r.NextPoint = ids.next, points.next })
	suspects, err := a.unwritten(ctx, slices.Concat(ids.differing, points.differing))
	if err != nil {
		return nil, false, err
	}
	for _, page := range []pageResult{ids, points} {
		remaining := slices.DeleteFunc(page.differing, func(id clusterapi.PointID) bool { return !slices.Contains(suspects, id) })
		most = most || needsWholeCopy(len(remaining), page.compared)
	}
	return suspects, most, nil
}

// comparePage reads a page of the source, and of each Active replica of the standby.
func (a auditor) comparePage(ctx context.Context, request clusterapi.ScrollRequest) (pageResult, error) {
	readers := []replicaReader{a.reader()}
	for _, copied := range a.standby.active(a.name) {
		readers = append(readers, a.standby.reader(copied, a.name))
	}
	request.Limit = max(1, readers[0].strict.MostIDs(request.Limit))
	pages, asked := make([]clusterapi.Page, len(readers)), time.Now()
	for i, reader := range readers {
		page, err := reader.scroll(ctx, a.name, request)
		if errors.Is(err, clusterapi.ErrTooLarge) {
			a.shard.perRead = 1
		}
		if err != nil {
			return pageResult{}, err
		}
		pages[i] = page
	}
	a.cycle.spend(asked, sizeOf(pages[0].Points), false)
	if request.WithVector {
		a.shard.fitReads(pages[0].Points)
	}
	return comparePages(pages), nil
}

type pageResult struct {
	differing []clusterapi.PointID
	compared  int
	// next is nil at the end of the shard.
	next *clusterapi.PointID
}

// comparePages compares the ids below the lowest end of some pages, which all of them cover.
func comparePages(pages []clusterapi.Page) (result pageResult) {
	for _, page := range pages {
		result.next = lowerEnd(result.next, page.Next)
	}
	for id, versions := range versionsOf(pages) {
		if result.next != nil && id.Compare(*result.next) >= 0 {
			continue
		}
		result.compared++
		if !allSame(versions) {
			result.differing = append(result.differing, id)
		}
	}
	return result
}

// versionsOf returns the points of some pages by their ids, each with nil for the pages that lack it.
func versionsOf(pages []clusterapi.Page) map[clusterapi.PointID][]*clusterapi.Point {
	points := map[clusterapi.PointID][]*clusterapi.Point{}
	for i, page := range pages {
		for _, point := range page.Points {
			if points[point.ID] == nil {
				points[point.ID] = make([]*clusterapi.Point, len(pages))
			}
			points[point.ID][i] = &point
		}
	}
	return points
}

func allSame(versions []*clusterapi.Point) bool {
	return !slices.ContainsFunc(versions, func(other *clusterapi.Point) bool { return !compare.SamePoint(versions[0], other) })
}

// mend copies points again that differ without a reason, and has all others compared. If they are most, or the shard
// cannot follow a log, the next cycle copies it whole, unless the primary has lost them.
func (a auditor) mend(ctx context.Context, differing []clusterapi.PointID, most bool) error {
	a.cycle.Log.ErrorContext(ctx, a.name.String()+" differs from the primary, and is copied again", "points", len(differing), "example", differing[0].String(), a.name.field())
	if !most && a.followable() {
		a.shard.following.pass = pass{}
		a.shard.change(func(r *record) { r.Uncompared, r.NextCompared = true, nil })
		return a.copyPoints(ctx, a.shard.record().Logs[a.peer], differing)
	}
	if err := a.haltIfLost(ctx); err != nil {
		return err
	}
	if err := a.store(ctx, func(r *record) { r.Logs, r.Writes = nil, time.Time{} }); err != nil {
		return err
	}
	return fmt.Errorf("it differs from the primary in %d points, and is copied whole again", len(differing))
}

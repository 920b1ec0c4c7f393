package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// This file compares a page of a shard with its source from time to time. That finds writes to the standby, and the changes
// that no entry of a log names. The shards take turns, and each goes through its ids in order.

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

// auditIfDue returns only the error of mending a difference, because an audit that cannot read does not prevent the copy.
func (j *job) auditIfDue(ctx context.Context, peer peerID) error {
	if !j.auditDue.Swap(false) || !j.showsDeletes() || j.record().LacksDeletes {
		return nil
	}
	return holding(ctx, j.reading, func() error {
		differing, most, err := j.audit(ctx, peer)
		switch {
		case err != nil:
			j.Log.WarnContext(ctx, "auditing "+j.String()+": "+err.Error(), j.field(), logfield.Error(err))
			j.board.countAudit("failed")
			return nil
		case len(differing) == 0:
			j.board.countAudit("passed")
			return nil
		}
		j.board.countAudit("different")
		return j.mend(ctx, peer, differing, most)
	})
}

// audit returns the points that differ, and whether those are most of a page.
func (j *job) audit(ctx context.Context, peer peerID) (differing []clusterapi.PointID, most bool, _ error) {
	r := j.record()
	ids, err := j.comparePage(ctx, peer, clusterapi.ScrollRequest{Offset: r.NextID, Limit: auditedIDs})
	if err != nil {
		return nil, false, err
	}
	request := clusterapi.ScrollRequest{Offset: r.NextPoint, Limit: min(auditedPoints, cmp.Or(j.perRead, firstRead)), WithPayload: true, WithVector: true}
	points, err := j.comparePage(ctx, peer, request)
	if err != nil {
		return nil, false, err
	}
	j.change(func(r *record) { r.NextID, r.NextPoint = ids.next, points.next })
	suspects := map[clusterapi.PointID]bool{}
	for _, id := range slices.Concat(ids.differing, points.differing) {
		suspects[id] = true
	}
	if err := j.excuseWritten(ctx, peer, suspects); err != nil {
		return nil, false, err
	}
	for _, page := range []pageResult{ids, points} {
		remaining := slices.DeleteFunc(page.differing, func(id clusterapi.PointID) bool { return !suspects[id] })
		most = most || needsWholeCopy(len(remaining), page.compared)
	}
	return slices.Collect(maps.Keys(suspects)), most, nil
}

// excuseWritten removes the points that the source has changed since they were copied. It logs a write before it applies it.
func (j *job) excuseWritten(ctx context.Context, peer peerID, suspects map[clusterapi.PointID]bool) error {
	if len(suspects) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	later := clusterapi.LogRange{Collection: j.shardName.collection, Shard: j.id, After: new(j.record().Logs[peer]), Until: math.MaxUint64}
	for _, id := range j.owed {
		delete(suspects, id)
	}
	err := j.primary.Peers[peer].LogIDs(ctx, later, func(page clusterapi.LogPage) error {
		for _, id := range page.IDs {
			delete(suspects, id)
		}
		if page.Transferred || len(page.DeletedVectors) > 0 {
			clear(suspects)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return j.confirm(ctx, peer, *later.After)
}

// comparePage reads a page of the source, and of each Active replica of the standby.
func (j *job) comparePage(ctx context.Context, peer peerID, request clusterapi.ScrollRequest) (pageResult, error) {
	readers := []replicaReader{j.primary.reader(peer, j.shardName)}
	for _, copied := range j.standby.active(j.shardName) {
		readers = append(readers, j.standby.reader(copied, j.shardName))
	}
	request.Limit = max(1, readers[0].strict.MostIDs(request.Limit))
	pages, asked := make([]clusterapi.Page, len(readers)), time.Now()
	for i, reader := range readers {
		page, err := reader.scroll(ctx, j.shardName, request)
		if errors.Is(err, clusterapi.ErrTooLarge) {
			j.perRead = 1
		}
		if err != nil {
			return pageResult{}, err
		}
		pages[i] = page
	}
	j.spend(asked, sizeOf(pages[0].Points), false)
	if request.WithVector {
		j.fitReads(pages[0].Points)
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
	points := map[clusterapi.PointID][]*clusterapi.Point{}
	for i, page := range pages {
		if page.Next != nil && (result.next == nil || page.Next.Compare(*result.next) < 0) {
			result.next = page.Next
		}
		for _, point := range page.Points {
			if points[point.ID] == nil {
				points[point.ID] = make([]*clusterapi.Point, len(pages))
			}
			points[point.ID][i] = &point
		}
	}
	for id, versions := range points {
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

func allSame(versions []*clusterapi.Point) bool {
	return !slices.ContainsFunc(versions, func(other *clusterapi.Point) bool { return !compare.SamePoint(versions[0], other) })
}

// mend copies points again that differ without a reason. If they are most, or the shard cannot follow a log, the next cycle
// copies it whole, unless the primary has lost them.
func (j *job) mend(ctx context.Context, peer peerID, differing []clusterapi.PointID, most bool) error {
	j.Log.ErrorContext(ctx, j.String()+" differs from the primary, and is copied again", "points", len(differing), "example", differing[0].String(), j.field())
	if !most && j.followable() {
		return j.copyPoints(ctx, peer, j.record().Logs[peer], differing)
	}
	if err := j.haltIfLost(ctx, peer); err != nil {
		return err
	}
	if err := j.store(ctx, func(r *record) { r.Logs, r.Writes = nil, time.Time{} }); err != nil {
		return err
	}
	return fmt.Errorf("it differs from the primary in %d points, and is copied whole again", len(differing))
}

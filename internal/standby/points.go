package standby

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file makes single points of the standby equal to those of a replica of the primary.

// source is the replica of the primary from which a job reads.
type source struct {
	*job
	peer peerID
}

func (j *job) source(peer peerID) source { return source{j, peer} }

// since is sourceSince for this replica, which is Active.
func (s source) since() time.Time {
	return sourceSince(s.primary.started[s.peer], s.primary.shard(s.peer, s.name).Local.Status)
}

func (s source) reader() replicaReader { return s.primary.reader(s.peer, s.name) }

const (
	// A read has about readBytes, so that the memory does not depend on the size of the points. The first one has few points,
	// because a multivector can have megabytes.
	readBytes             = 2 << 20
	firstRead, mostInRead = 8, 1000
	readGrowth            = 8
)

// copyPoints upserts the points that a replica has, and deletes the others. at is a position that its log had before.
func (s source) copyPoints(ctx context.Context, at position, ids []clusterapi.PointID) error {
	var gone []clusterapi.PointID
	err := s.readEach(ctx, ids, func(asked []clusterapi.PointID, points []clusterapi.Point) error {
		gone = append(gone, missing(asked, points)...)
		return s.target().upsert(ctx, points)
	})
	if err != nil {
		return err
	}
	return s.delete(ctx, at, gone)
}

// readEach reads whole points in portions, and calls a function with those that the replica has of each.
func (s source) readEach(ctx context.Context, ids []clusterapi.PointID, do func(asked []clusterapi.PointID, found []clusterapi.Point) error) error {
	ids = slices.Compact(slices.SortedFunc(slices.Values(ids), clusterapi.PointID.Compare))
	for len(ids) > 0 {
		asked := ids[:s.reader().mostIDs(min(len(ids), cmp.Or(s.shard.perRead, firstRead)))]
		points, err := s.read(ctx, asked, true)
		if errors.Is(err, clusterapi.ErrTooLarge) && len(asked) > 1 {
			s.shard.perRead = len(asked) / 2
			continue
		}
		if err != nil {
			return err
		}
		s.shard.fitReads(points)
		if err := do(asked, points); err != nil {
			return err
		}
		ids = ids[len(asked):]
	}
	return nil
}

// fitReads sets the size of the next read by the points of the last one.
func (s *shard) fitReads(points []clusterapi.Point) {
	fitting := int(readBytes / (1 + sizeOf(points)/int64(max(1, len(points)))))
	s.perRead = max(1, min(mostInRead, readGrowth*cmp.Or(s.perRead, firstRead), fitting))
}

// read returns those of some points that a replica of the primary has.
func (s source) read(ctx context.Context, ids []clusterapi.PointID, contents bool) ([]clusterapi.Point, error) {
	if err := s.cycle.awaitBudget(ctx, false); err != nil {
		return nil, err
	}
	if len(ids) > 1 { // a single point cannot be read in parts
		ctx = clusterapi.ShareMemory(ctx, atOnce)
	}
	asked := time.Now()
	points, err := s.reader().RetrieveReplica(ctx, s.name.collection, s.name.id, ids, contents)
	s.count(asked, sizeOf(points), false)
	return points, err
}

// sizeOf returns about the bytes of some points in an answer.
func sizeOf(points []clusterapi.Point) (bytes int64) {
	for _, point := range points {
		bytes += int64(len(`{"id":"","payload":{},"vector":},`) + len(point.ID.String()) + len(point.Vector))
		for field, value := range point.Payload {
			bytes += int64(len(`"":,`) + len(field) + len(value))
		}
	}
	return bytes
}

func missing(asked []clusterapi.PointID, found []clusterapi.Point) []clusterapi.PointID {
	present := map[clusterapi.PointID]bool{}
	for _, point := range found {
		present[point.ID] = true
	}
	return slices.DeleteFunc(slices.Clone(asked), func(id clusterapi.PointID) bool { return present[id] })
}

// delete deletes points that a replica has not shown.
func (s source) delete(ctx context.Context, at position, gone []clusterapi.PointID) error {
	if len(gone) == 0 {
		return nil
	}
	confirm := s.confirm
	if s.knowsNoChange(ctx) {
		confirm = s.continues
	}
	if err := confirm(ctx, at); err != nil {
		return err
	}
	return s.target().delete(ctx, gone)
}

// knowsNoChange reports whether the replica's own peer still has the commit of the job's observation. It empties the
// replica, or hides points, only after a later one, so the other peers need not be asked after each delete.
func (s source) knowsNoChange(ctx context.Context) bool {
	if !s.primary.settled {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, quickTimeout)
	defer cancel()
	now, err := s.reader().Cluster(ctx)
	return err == nil && now.PeerID == s.peer && now.Raft.Commit == s.primary.Commit && now.Consensus.Working()
}

// confirm returns an error unless what was just read of a replica was its whole truth: it is still Active, and has the
// same log as at a position. The server empties a replica before it recovers it.
func (s source) confirm(ctx context.Context, at position) error {
	now, err := s.renew(ctx)
	if err != nil {
		return err
	}
	if !now.isActive(s.peer, s.name) {
		return errInactive
	}
	if s.cycle.unreadableLogs != nil {
		return nil //nolint:nilerr // there is no log to check
	}
	return s.continues(ctx, at)
}

// continues returns ErrLogCut unless the log of the replica has a position.
func (s source) continues(ctx context.Context, at position) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	nothing := clusterapi.LogRange{Collection: s.name.collection, Shard: s.name.id, After: &at}
	return s.reader().LogIDs(ctx, nothing, func(clusterapi.LogPage) error { return nil })
}

// unwritten returns those of some points that the replica has not changed since they were copied. It logs a write
// before it applies it.
func (s source) unwritten(ctx context.Context, ids []clusterapi.PointID) ([]clusterapi.PointID, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	left := map[clusterapi.PointID]bool{}
	for _, id := range ids {
		left[id] = true
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	copied := s.shard.record().Logs[s.peer]
	if doubted := s.shard.following.doubted; doubted.Index > copied.Index {
		copied = doubted
	}
	later := clusterapi.LogRange{Collection: s.name.collection, Shard: s.name.id, After: &copied, Until: math.MaxUint64}
	err := s.reader().LogIDs(ctx, later, func(page clusterapi.LogPage) error {
		for _, id := range page.IDs {
			delete(left, id)
		}
		if page.Transferred || len(page.DeletedVectors) > 0 {
			return errRewritten
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return slices.SortedFunc(maps.Keys(left), clusterapi.PointID.Compare), s.confirm(ctx, copied)
}

var errRewritten = errors.New("a transfer or the removal of a vector has changed any of its points meanwhile")

package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file makes single points of the standby equal to those of a replica of the primary.

const (
	// A read has about readBytes, so that the memory does not depend on the size of the points. The first one has few points,
	// because a multivector can have megabytes.
	readBytes             = 2 << 20
	firstRead, mostInRead = 8, 1000
	readGrowth            = 8
	// writeTimeout bounds a write to the standby. An interruption waits for it, because a promotion may follow.
	writeTimeout = time.Minute
)

// copyPoints upserts the points that a replica has, and deletes the others. at is a position that its log had before.
func (j *job) copyPoints(ctx context.Context, peer peerID, at position, ids []clusterapi.PointID) error {
	ids = slices.Compact(slices.SortedFunc(slices.Values(ids), clusterapi.PointID.Compare))
	source := j.primary.reader(peer, j.shardName)
	var gone []clusterapi.PointID
	for len(ids) > 0 {
		asked := ids[:source.mostIDs(min(len(ids), cmp.Or(j.perRead, firstRead)))]
		points, err := j.read(ctx, source, asked, true)
		if errors.Is(err, clusterapi.ErrTooLarge) && len(asked) > 1 {
			j.perRead = len(asked) / 2
			continue
		}
		if err != nil {
			return err
		}
		j.fitReads(points)
		if err := j.upsert(ctx, points); err != nil {
			return err
		}
		gone, ids = append(gone, missing(asked, points)...), ids[len(asked):]
	}
	return j.delete(ctx, peer, at, gone)
}

// fitReads sets the size of the next read by the points of the last one.
func (f *following) fitReads(points []clusterapi.Point) {
	fitting := int(readBytes / (1 + sizeOf(points)/int64(max(1, len(points)))))
	f.perRead = max(1, min(mostInRead, readGrowth*cmp.Or(f.perRead, firstRead), fitting))
}

// read returns those of some points that a replica of the primary has.
func (j *job) read(ctx context.Context, source replicaReader, ids []clusterapi.PointID, contents bool) ([]clusterapi.Point, error) {
	if err := j.awaitBudget(ctx, false); err != nil {
		return nil, err
	}
	if len(ids) > 1 { // a single point cannot be read in parts
		ctx = clusterapi.ShareMemory(ctx, atOnce)
	}
	asked := time.Now()
	points, err := source.RetrieveReplica(ctx, j.shardName.collection, j.id, ids, contents)
	j.count(asked, sizeOf(points), false)
	return points, err
}

func (j *job) count(asked time.Time, bytes int64, whole bool) {
	j.received += bytes
	j.spend(asked, bytes, whole)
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

func (j *job) upsert(ctx context.Context, points []clusterapi.Point) error {
	if len(points) == 0 {
		return nil
	}
	err := j.write(ctx, func(ctx context.Context, to *clusterapi.Client) error {
		return to.Rewrite(ctx, j.shardName.collection, j.key, points...)
	})
	if !clusterapi.HasStatus(err, http.StatusBadRequest, http.StatusUnprocessableEntity, http.StatusRequestEntityTooLarge) {
		return err
	}
	// Unless the point has a vector that the next cycle defines, only a snapshot can carry it.
	if _, changed := j.renew(ctx); changed != nil {
		return changed
	}
	return fmt.Errorf("%w: the standby refuses one of its points: %w", clusterapi.ErrLogCut, err)
}

// delete deletes points that a replica has not shown.
func (j *job) delete(ctx context.Context, peer peerID, at position, gone []clusterapi.PointID) error {
	if len(gone) == 0 {
		return nil
	}
	if err := j.confirm(ctx, peer, at); err != nil {
		return err
	}
	return j.deleteConfirmed(ctx, gone)
}

func (j *job) deleteConfirmed(ctx context.Context, gone []clusterapi.PointID) error {
	if len(gone) == 0 {
		return nil
	}
	return j.write(ctx, func(ctx context.Context, to *clusterapi.Client) error {
		return to.DeletePoints(ctx, j.shardName.collection, j.key, gone)
	})
}

func (j *job) write(ctx context.Context, send func(context.Context, *clusterapi.Client) error) error {
	to, err := j.copyReader()
	if err != nil {
		return err
	}
	if err := j.standby.checkFollowing(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	return send(ctx, to.Client)
}

// copyReader returns an Active replica of the standby.
func (j *job) copyReader() (replicaReader, error) {
	active := j.standby.active(j.shardName)
	if len(active) == 0 {
		return replicaReader{}, errNoReplica
	}
	return j.standby.reader(active[int(j.id)%len(active)], j.shardName), nil
}

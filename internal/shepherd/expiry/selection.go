// Package expiry deletes points: those that are older than their collection's retention, and those of one subject.
package expiry

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// collection reads and deletes points within the limits of its strict mode.
type collection struct {
	peer *clusterapi.Client
	name string
	clusterapi.Definition
	strict    collectionconfig.Strict
	shardKeys []json.RawMessage
	keyOf     map[clusterapi.ShardID]json.RawMessage
	writes    throttle
}

// open refuses a collection whose points a restore or the follower is writing.
func open(ctx context.Context, peer *clusterapi.Client, name string) (collection, error) {
	d, err := peer.Definition(ctx, name)
	if err != nil {
		return collection{}, err
	}
	if err := marks.CheckWritable(d.Config); err != nil {
		return collection{}, err
	}
	keys, err := peer.ShardKeys(ctx, name)
	if err != nil {
		return collection{}, err
	}
	distinct := map[string]json.RawMessage{}
	for _, key := range keys {
		distinct[string(key)] = key
	}
	strict := collectionconfig.StrictMode(d.Config)
	return collection{
		peer:       peer,
		name:       name,
		Definition: d,
		strict:     strict,
		writes:     newThrottle(strict.WriteRateLimit()),
		keyOf:      keys,
		shardKeys:  slices.Collect(maps.Values(distinct)),
	}, nil
}

// hasNoShard reports whether the collection has custom sharding and no key yet. The server refuses a delete then.
func (c collection) hasNoShard() bool {
	return collectionconfig.HasShardKeys(c.Config) && c.shardKeys == nil
}

func (c collection) indexType(field string) any {
	return collectionconfig.Index(c.Indexes[field])["type"]
}

// reader reads a page of a collection or of a replica.
type reader func(context.Context, clusterapi.ScrollRequest) (clusterapi.Page, error)

func (c collection) readCollection(ctx context.Context, request clusterapi.ScrollRequest) (clusterapi.Page, error) {
	return c.peer.Scroll(ctx, c.name, request)
}

// eachPage calls a function with each page that has points.
func eachPage(ctx context.Context, read reader, request clusterapi.ScrollRequest, each func([]clusterapi.Point) error) error {
	for {
		var page clusterapi.Page
		err := whileLimited(ctx, func() (err error) {
			page, err = read(ctx, request)
			return err
		})
		if err != nil || len(page.Points) == 0 {
			return err
		}
		if err := each(page.Points); err != nil {
			return err
		}
		if page.Next == nil {
			return nil
		}
		request.Offset = page.Next
	}
}

// scroll calls a function with each page of the ids that match, and returns how many it has accepted.
func (c collection) scroll(
	ctx context.Context, filter clusterapi.Object, pageSize int, each func(ids []clusterapi.PointID) error,
) (n int, err error) {
	encoded, _ := json.Marshal(filter) // it has only texts, numbers and times
	request := clusterapi.ScrollRequest{Limit: c.strict.MostIDs(pageSize), Filter: encoded}
	err = eachPage(ctx, c.readCollection, request, func(points []clusterapi.Point) error {
		ids := make([]clusterapi.PointID, len(points))
		for i, point := range points {
			ids[i] = point.ID
		}
		if err := each(ids); err != nil {
			return err
		}
		n += len(ids)
		return nil
	})
	return n, err
}

// count is exact, except for the whole of a collection whose strict mode refuses that.
func (c collection) count(ctx context.Context, filter clusterapi.Object) (n int, err error) {
	exact := c.strict.AllowsExactCount()
	if !exact && filter != nil {
		return c.scroll(ctx, filter, batchSize, func([]clusterapi.PointID) error { return nil })
	}
	err = whileLimited(ctx, func() (err error) {
		n, err = c.peer.Count(ctx, c.name, filter, exact)
		return err
	})
	return n, err
}

// delete repeats the filter beside the ids, so that a point stays that has changed since it was read.
func (c collection) delete(ctx context.Context, filter clusterapi.Object) (int, error) {
	return c.scroll(ctx, filter, c.writes.batch, func(ids []clusterapi.PointID) error {
		unchanged := clusterapi.Object{"must": []clusterapi.Object{{"has_id": ids}, filter}}
		return c.writes.send(ctx, len(ids), func() error { return c.peer.DeleteMatching(ctx, c.name, c.shardKeys, unchanged) })
	})
}

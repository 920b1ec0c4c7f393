package searchtuning

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/fieldsample"
	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	pageSize = 1000
	// pagePause leaves the server to its clients.
	pagePause = 20 * time.Millisecond
)

// checkValues reads the field in all points, and returns how many have it. It goes replica by replica, because a scroll of the
// collection shows only one of the points that have the same id under several shard keys.
func (x Index) checkValues(ctx context.Context, s survey) (points int, err error) {
	holders, path := s.collections[x.Collection].holders, payloadpath.Parse(x.Field)
	for _, shard := range slices.Sorted(maps.Keys(holders)) {
		err := x.eachPayload(ctx, s.Clients[holders[shard]], shard, func(id clusterapi.PointID, payload map[string]any) error {
			values := fieldsample.Elements(path.Values(payload))
			points += min(1, len(values))
			if slices.ContainsFunc(values, func(value any) bool { return !fits(x.Type, value) }) {
				return fmt.Errorf("point %s has a value that does not fit an index of the type %s, which would change what matches; "+
					"give all values one type, or choose another --type", id, x.Type)
			}
			return nil
		})
		if err != nil {
			return 0, err
		}
	}
	if points == 0 {
		return 0, errors.New("no point has that field; correct the filter, or create the index with Qdrant's API if points will get it")
	}
	return points, nil
}

func (x Index) eachPayload(ctx context.Context, peer *clusterapi.Client, shard clusterapi.ShardID, each func(clusterapi.PointID, map[string]any) error) error {
	request := clusterapi.ScrollRequest{Limit: pageSize, PayloadFields: []string{payloadpath.Parse(x.Field).Selector()}}
	for {
		page, err := x.readPage(ctx, peer, shard, &request)
		if err != nil {
			return err
		}
		for _, point := range page.Points {
			payload, err := decodePayload(point)
			if err != nil {
				return err
			}
			if err := each(point.ID, payload); err != nil {
				return err
			}
		}
		if page.Next == nil {
			return nil
		}
		request.Offset = page.Next
		if err := wait.Sleep(ctx, pagePause); err != nil {
			return err
		}
	}
}

// readPage lowers the limit of the request until a page fits into the memory.
func (x Index) readPage(ctx context.Context, peer *clusterapi.Client, shard clusterapi.ShardID, request *clusterapi.ScrollRequest) (clusterapi.Page, error) {
	const shareOfMemory = 16 // decoded, a page takes many times its size
	ctx, cancel := context.WithTimeout(clusterapi.ShareMemory(ctx, shareOfMemory), measureTimeout)
	defer cancel()
	for ; ; request.Limit /= 2 {
		page, err := peer.ScrollReplica(ctx, x.Collection, shard, *request)
		if !errors.Is(err, clusterapi.ErrTooLarge) || request.Limit == 1 {
			return page, err
		}
	}
}

func decodePayload(point clusterapi.Point) (payload clusterapi.Object, err error) {
	text, err := json.Marshal(point.Payload)
	if err == nil {
		err = json.Unmarshal(text, &payload)
	}
	if err != nil {
		return nil, fmt.Errorf("decoding the payload of point %s: %w", point.ID, err)
	}
	return payload, nil
}

package clusterapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
)

// Manifest lists the segments of one replica by their uuids. The routes of partial snapshots are not in Qdrant's OpenAPI
// description (src/actix/api/snapshot_api.rs).
type Manifest map[string]Segment

// Segment is a segment in a Manifest. Versions are positions in the WAL of one replica.
type Segment struct {
	ID      string `json:"segment_id"`
	Version uint64 `json:"segment_version"`
	// Files has the version of each file; nil stands for that of the segment.
	Files map[string]*uint64 `json:"file_versions"`
}

func partialPath(collection string, shard ShardID, operation string) string {
	return collectionPath(collection, "shards", fmt.Sprint(shard), "snapshot", "partial", operation)
}

// Manifest returns the manifest of this peer's replica of a shard.
func (c *Client) Manifest(ctx context.Context, collection string, shard ShardID) (Manifest, error) {
	answer, err := c.manifest(ctx, collection, shard)
	return answer.segments, err
}

func (c *Client) manifest(ctx context.Context, collection string, shard ShardID) (wireManifest, error) {
	act := fmt.Sprintf("reading the manifest of shard %d of collection %s", shard, collection)
	return result[wireManifest](ctx, c, act, http.MethodGet, partialPath(collection, shard, "manifest"), nil)
}

// wireManifest is a Manifest in the form of one server. From Qdrant 1.21 on, it is wrapped in the field "segments".
type wireManifest struct {
	segments Manifest
	wrapped  bool
}

// UnmarshalJSON refuses any third form, which would otherwise pass for segments without a write.
func (m *wireManifest) UnmarshalJSON(data []byte) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(data, &fields); err != nil {
		return err
	}
	if inner, wrapped := fields["segments"]; wrapped {
		data, m.wrapped = inner, true
	}
	if err := json.Unmarshal(data, &m.segments); err != nil {
		return err
	}
	for id, segment := range m.segments {
		if segment.ID != id {
			return fmt.Errorf("the manifest has an unknown form: its field %s is no segment", id)
		}
	}
	return nil
}

// Version returns the index of the last write that has begun to change a segment. A later one can have changed nothing, or only
// the segments that an optimizer or a snapshot holds.
func (m Manifest) Version() (latest uint64) {
	for _, segment := range m {
		latest = max(latest, segment.Version)
	}
	return latest
}

// StreamPartial is like StreamShard, but leaves out the files that are not newer than in the baseline. The status is 304 if the
// baseline is the replica's manifest.
func (c *Client) StreamPartial(ctx context.Context, collection string, shard ShardID, baseline Manifest) (io.ReadCloser, error) {
	act := fmt.Sprintf("streaming the changes of shard %d of collection %s", shard, collection)
	// Each server takes only its own form.
	own, err := c.manifest(ctx, collection, shard)
	if err != nil {
		return nil, err
	}
	var request any = baseline
	if own.wrapped {
		request = Object{"segments": baseline} // without generations, the server takes the baseline as it is
	}
	return c.open(ctx, act, http.MethodPost, partialPath(collection, shard, "create"), request)
}

// CollectionDetails is one peer's view of a collection, with exact settings and shard keys.
type CollectionDetails struct {
	Name       string         `json:"id"`
	Config     Object         `json:"config"`
	Shards     []ShardDetails `json:"shards"`
	Resharding []Object       `json:"resharding"`
}

// ShardDetails is a shard in CollectionDetails.
type ShardDetails struct {
	ID ShardID `json:"id"`
	// Key is null without custom sharding.
	Key json.RawMessage `json:"key"`
	// Local is nil if the peer has no replica.
	Local  *ReplicaStatus          `json:"local"`
	States map[PeerID]ReplicaState `json:"replicate_states"`
}

// Details returns all collections by name, each with its shards in order.
func (c *Client) Details(ctx context.Context) (map[string]CollectionDetails, error) {
	all, _, err := c.DetailsAndProcess(ctx)
	return all, err
}

// DetailsAndProcess is Details and Process in one request.
func (c *Client) DetailsAndProcess(ctx context.Context) (all map[string]CollectionDetails, process Process, err error) {
	all = map[string]CollectionDetails{}
	err = readTelemetry(ctx, c, "reading the collections", shardsLevel, &process, func(one CollectionDetails) {
		slices.SortFunc(one.Shards, func(a, b ShardDetails) int { return cmp.Compare(a.ID, b.ID) })
		all[one.Name] = one
	})
	return all, process, err
}

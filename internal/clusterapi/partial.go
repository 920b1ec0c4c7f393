package clusterapi

import (
	"bytes"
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
	act := fmt.Sprintf("reading the manifest of shard %d of collection %s", shard, collection)
	return result[Manifest](ctx, c, act, http.MethodGet, partialPath(collection, shard, "manifest"), nil)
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
	body, _ := json.Marshal(baseline) // it has only texts and numbers
	header := http.Header{"Content-Type": {"application/json"}, "Accept-Encoding": {"identity"}}
	return c.send(ctx, act, http.MethodPost, partialPath(collection, shard, "create"), header, bytes.NewReader(body))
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
	all := map[string]CollectionDetails{}
	return all, eachCollectionAt(ctx, c, "reading the collections", shardsLevel, func(one CollectionDetails) {
		slices.SortFunc(one.Shards, func(a, b ShardDetails) int { return cmp.Compare(a.ID, b.ID) })
		all[one.Name] = one
	})
}

package clusterapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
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

// StreamPartial is like StreamShard, but leaves out the files that are not newer than in the baseline, and asks for
// zstd. The status is 304 if the baseline is the replica's manifest.
func (c *Client) StreamPartial(ctx context.Context, collection string, shard ShardID, baseline Manifest) (io.ReadCloser, error) {
	return c.streamPartial(ctx, collection, shard, baseline, "zstd")
}

// StreamPartialPlain is StreamPartial without compression, for a caller in the server's own network.
func (c *Client) StreamPartialPlain(ctx context.Context, collection string, shard ShardID, baseline Manifest) (io.ReadCloser, error) {
	return c.streamPartial(ctx, collection, shard, baseline, "identity")
}

func (c *Client) streamPartial(ctx context.Context, collection string, shard ShardID, baseline Manifest, encoding string) (io.ReadCloser, error) {
	act := fmt.Sprintf("streaming the changes of shard %d of collection %s", shard, collection)
	body, _ := json.Marshal(baseline) // it has only texts and numbers
	header := http.Header{"Content-Type": {"application/json"}, "Accept-Encoding": {encoding}}
	return c.send(ctx, act, http.MethodPost, partialPath(collection, shard, "create"), header, bytes.NewReader(body))
}

// RecoverPartial merges a partial snapshot into this peer's replica, once the reader has ended without an error. The server may
// answer 500 after a success (shard_holder/mod.rs), so only the manifest tells.
func (c *Client) RecoverPartial(ctx context.Context, collection string, shard ShardID, snapshot io.Reader) error {
	act := fmt.Sprintf("applying changes to shard %d of collection %s", shard, collection)
	return c.upload(ctx, act, partialPath(collection, shard, "recover")+"?wait=true", snapshot)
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
	Local   *ReplicaStatus          `json:"local"`
	States  map[PeerID]ReplicaState `json:"replicate_states"`
	Partial struct {
		Recovering bool `json:"is_recovering"`
	} `json:"partial_snapshot"`
}

func (d CollectionDetails) mayBeOptimizing() bool {
	yellow := func(s ShardDetails) bool { return s.Local != nil && s.Local.Status == "yellow" }
	return slices.ContainsFunc(d.Shards, yellow) && !hasNoThreads(d.Config.Child("optimizer_config"))
}

// Details returns all collections by name, each with its shards in order.
func (c *Client) Details(ctx context.Context) (map[string]CollectionDetails, error) {
	return c.detailsAt(ctx, shardsLevel)
}

// OptimizerDetails is Details with the Optimizations of yellow replicas.
func (c *Client) OptimizerDetails(ctx context.Context) (map[string]CollectionDetails, error) {
	all, err := c.Details(ctx)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(slices.Collect(maps.Values(all)), CollectionDetails.mayBeOptimizing) {
		return all, nil
	}
	if detailed, err := c.detailsAt(ctx, optimizationsLevel); err == nil {
		return detailed, nil
	}
	// The proxy of an earlier release refuses that level. Yellow replicas then count as optimizing.
	return all, nil
}

func (c *Client) detailsAt(ctx context.Context, level int) (map[string]CollectionDetails, error) {
	all := map[string]CollectionDetails{}
	return all, eachCollectionAt(ctx, c, "reading the collections", level, func(one CollectionDetails) {
		slices.SortFunc(one.Shards, func(a, b ShardDetails) int { return cmp.Compare(a.ID, b.ID) })
		all[one.Name] = one
	})
}

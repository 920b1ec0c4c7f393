package clusterapi

import (
	"context"
	"fmt"
	"net/http"
)

// DigestsPath is a route of the sidecar, like those in log.go. Package shepherd/changes serves it.
const DigestsPath = "/changes/digests"

// DigestRange names the points of a replica from an id on. Offset is nil for the first one.
type DigestRange struct {
	Collection string   `json:"collection"`
	Shard      ShardID  `json:"shard"`
	Offset     *PointID `json:"offset,omitempty"`
}

// DigestPage has all points of a DigestRange below Next, which is nil at the end of the replica.
type DigestPage struct {
	Points []PointDigest `json:"points"`
	Next   *PointID      `json:"next"`
}

// PointDigest stands for the payload and the vectors of a point.
type PointDigest struct {
	ID     PointID `json:"id"`
	Digest uint64  `json:"digest"`
}

// Digests has the sidecar read a page of points beside their server.
func (c *Client) Digests(ctx context.Context, r DigestRange) (DigestPage, error) {
	act := fmt.Sprintf("reading the digests of shard %d of collection %s", r.Shard, r.Collection)
	return result[DigestPage](ctx, c, act, http.MethodPost, DigestsPath, r)
}

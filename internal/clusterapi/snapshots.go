package clusterapi

import (
	"context"
	"net/http"
	"net/url"
	"slices"
)

// This file lists the snapshots that a peer keeps. Each is named by its path, which downloads it with GET and deletes it
// with DELETE.

// FullSnapshots returns this peer's snapshots of its whole storage.
func (c *Client) FullSnapshots(ctx context.Context) ([]string, error) {
	return c.snapshots(ctx, "/snapshots")
}

// CollectionSnapshots returns this peer's snapshots of a collection, including the uploaded ones.
func (c *Client) CollectionSnapshots(ctx context.Context, collection string) ([]string, error) {
	return c.snapshots(ctx, collectionPath(collection, "snapshots"))
}

// ShardSnapshots returns this peer's snapshots of a shard. It fails if the peer has no replica of that.
func (c *Client) ShardSnapshots(ctx context.Context, collection string, shard ShardID) ([]string, error) {
	return c.snapshots(ctx, snapshotsPath(collection, shard))
}

func (c *Client) snapshots(ctx context.Context, directory string) (paths []string, err error) {
	type description struct {
		Name string `json:"name"`
	}
	listed, err := result[[]description](ctx, c, "listing "+directory, http.MethodGet, directory, nil)
	if err != nil {
		return nil, err
	}
	for _, snapshot := range listed {
		path := directory + "/" + url.PathEscape(snapshot.Name)
		// A server that keeps snapshots in S3 also lists those of the directories below, by their bare names.
		body, err := c.open(ctx, "opening "+path, http.MethodGet, path, nil)
		if HasStatus(err, http.StatusNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		_ = body.Close() // the status was the answer
		paths = append(paths, path)
	}
	slices.Sort(paths)
	return paths, nil
}

// RunningSnapshots returns the collections of which this peer is writing a snapshot. Each has the name that the request
// has used, which may be an alias.
func (c *Client) RunningSnapshots(ctx context.Context) (names []string, err error) {
	telemetry, err := result[struct {
		Collections struct {
			Snapshots []struct {
				Name    string `json:"id"`
				Running int    `json:"running_snapshots"`
			} `json:"snapshots"`
		} `json:"collections"`
	}](ctx, c, "reading the running snapshots", http.MethodGet, "/telemetry?details_level=2", nil)
	for _, collection := range telemetry.Collections.Snapshots {
		if collection.Running > 0 {
			names = append(names, collection.Name)
		}
	}
	return names, err
}

package clusterapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

// TemplateCollection is the name of the collection that CreateEmptyReplica creates and deletes.
const TemplateCollection = "shepherd-empty-shard"

// CreateEmptyReplica gives this peer an empty replica of a shard that no peer can send. The replica is Dead. The server
// has no call for that, but it accepts a snapshot of a shard that it does not have: that of another collection with the
// same vectors, which has no points and is deleted afterwards.
func (c *Client) CreateEmptyReplica(ctx context.Context, collection string, shard ShardID) (err error) {
	act := fmt.Sprintf("creating an empty replica of shard %d of collection %s", shard, collection)
	settings, err := c.vectors(ctx, collection)
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	// An earlier attempt may have been interrupted. With a copy on every peer, one is on this peer.
	settings["shard_number"], settings["replication_factor"] = 1, max(1, len(cluster.Peers))
	if err := c.DeleteCollection(ctx, TemplateCollection); err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	if _, err := c.call(ctx, act, http.MethodPut, collectionPath(TemplateCollection), settings); err != nil {
		return err
	}
	defer func() {
		clean, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
		defer cancel()
		err = errors.Join(err, c.DeleteCollection(clean, TemplateCollection))
	}()
	name, err := c.SnapshotShard(ctx, TemplateCollection, 0)
	if err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	snapshot, err := c.call(ctx, act, http.MethodGet, snapshotsPath(TemplateCollection, 0, url.PathEscape(name)), nil)
	if err != nil {
		return err
	}
	return c.upload(ctx, act, snapshotsPath(collection, shard, "upload")+"?priority=snapshot&wait=true", bytes.NewReader(snapshot))
}

// vectors returns what a collection says of its vectors, as a request to create a collection takes it.
func (c *Client) vectors(ctx context.Context, collection string) (found Object, err error) {
	err = c.EachConfig(ctx, func(name string, config Object) {
		if params := config.Child("params"); name == collection {
			found = Object{"vectors": params["vectors"], "sparse_vectors": params["sparse_vectors"]}
		}
	})
	if err == nil && found == nil {
		err = fmt.Errorf("asking %s: it does not have collection %s", c.base, collection)
	}
	return found, err
}

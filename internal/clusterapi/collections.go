package clusterapi

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"

	"github.com/qdrant-shepherd/shepherd/client/bounds"
)

// Object is a JSON object that keeps every field, and every number exactly.
type Object map[string]any

// UnmarshalJSON decodes numbers as json.Number.
func (o *Object) UnmarshalJSON(data []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return decoder.Decode((*map[string]any)(o))
}

// Child returns the object in a field, or nil.
func (o Object) Child(field string) Object {
	child, _ := o[field].(map[string]any)
	return child
}

// Definition is what it takes to create a collection again, in the server's own JSON.
type Definition struct {
	Config Object `json:"config"`
	// Indexes has the schema of each payload index by its field, as a request takes it.
	Indexes Object `json:"indexes"`
}

// Definition returns the definition of a collection.
func (c *Client) Definition(ctx context.Context, name string) (Definition, error) {
	described, err := c.Describe(ctx, name)
	return Definition{Config: described.Config, Indexes: described.Indexes()}, err
}

// EachConfig calls a function with the configuration of each collection. It reads the telemetry, because the description
// of a collection fails while one of its shards is away.
func (c *Client) EachConfig(ctx context.Context, each func(name string, config Object)) error {
	type collection struct {
		ID     string `json:"id"`
		Config Object `json:"config"`
	}
	return eachCollection(ctx, c, "reading the settings of the collections", func(one collection) { each(one.ID, one.Config) })
}

// The lowest levels of the telemetry with the shards, and with their segments.
const (
	shardsLevel   = 3
	segmentsLevel = 4
)

// eachCollection decodes the collections of the telemetry one at a time.
func eachCollection[T any](ctx context.Context, c *Client, act string, each func(T)) error {
	return eachCollectionAt(ctx, c, act, shardsLevel, each)
}

func eachCollectionAt[T any](ctx context.Context, c *Client, act string, level int, each func(T)) error {
	return readTelemetry(ctx, c, act, level, new(Process), each)
}

// readTelemetry is eachCollectionAt, and decodes the server's process too.
func readTelemetry[T any](ctx context.Context, c *Client, act string, level int, process *Process, each func(T)) error {
	body, err := c.open(ctx, act, http.MethodGet, fmt.Sprint("/telemetry?details_level=", level), nil)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	d := jsontext.NewDecoder(io.LimitReader(body, maxTelemetry), jsontext.AllowDuplicateNames(true))
	within := func(name string, then func() error) func() error {
		return func() error {
			return eachMember(d, func(member string) error {
				if member != name {
					return d.SkipValue()
				}
				return then()
			})
		}
	}
	element := func() error {
		var one T
		err := jsonv2.UnmarshalDecode(d, &one)
		if err == nil {
			each(one)
		}
		return err
	}
	section := func(name string) error {
		switch name {
		case "app":
			return jsonv2.UnmarshalDecode(d, process)
		case "collections":
			return within("collections", func() error { return eachElement(d, element) })()
		}
		return d.SkipValue()
	}
	if err := within("result", func() error { return eachMember(d, section) })(); err != nil {
		return fmt.Errorf("%s: decoding the answer of %s: %w", act, c.base, err)
	}
	return nil
}

// patiently lets the server wait for the consensus longer than its default of 10 seconds.
const patiently = "?timeout=120"

// CreateCollection creates a collection, unless that would stop the consensus.
func (c *Client) CreateCollection(ctx context.Context, name string, request Object) error {
	act := "creating collection " + name
	body, err := json.Marshal(request)
	if err := errors.Join(err, bounds.CheckName(name), bounds.CheckJSON(body)); err != nil {
		return fmt.Errorf("%s: %w", act, err)
	}
	_, err = c.call(ctx, act, http.MethodPut, collectionPath(name)+patiently, request)
	return err
}

// UpdateCollection changes the settings that the request names. Like CreateVector and DeleteVector, it can fail with ErrOldPeer.
func (c *Client) UpdateCollection(ctx context.Context, name string, request Object) error {
	act, path := "updating collection "+name, collectionPath(name)+patiently
	// The metadata is no setting, and leaves the optimizers alone. A standby stores its progress there, and is promoted by it.
	if len(request) == 1 && request["metadata"] != nil {
		_, err := c.call(ctx, act, http.MethodPatch, path, request)
		return err
	}
	return c.alter(ctx, act, http.MethodPatch, path, request)
}

// DeleteCollection deletes a collection if it exists.
func (c *Client) DeleteCollection(ctx context.Context, name string) error {
	_, err := c.call(ctx, "deleting collection "+name, http.MethodDelete, collectionPath(name), nil)
	return err
}

// CreateIndex creates a payload index, and waits for it.
func (c *Client) CreateIndex(ctx context.Context, collection, field string, schema any) error {
	return c.putIndex(ctx, collection, field, schema, true)
}

// StartIndex returns when the consensus has a new payload index. The replicas build it afterwards.
func (c *Client) StartIndex(ctx context.Context, collection, field string, schema any) error {
	return c.putIndex(ctx, collection, field, schema, false)
}

func (c *Client) putIndex(ctx context.Context, collection, field string, schema any, wait bool) error {
	act := fmt.Sprintf("creating the index of field %s of collection %s", field, collection)
	_, err := c.call(ctx, act, http.MethodPut, collectionPath(collection, "index")+fmt.Sprint("?wait=", wait), Object{"field_name": field, "field_schema": schema})
	return err
}

// DeleteIndex deletes a payload index, and waits for it.
func (c *Client) DeleteIndex(ctx context.Context, collection, field string) error {
	act := fmt.Sprintf("deleting the index of field %s of collection %s", field, collection)
	_, err := c.call(ctx, act, http.MethodDelete, collectionPath(collection, "index", url.PathEscape(field))+"?wait=true", nil)
	return err
}

// CreateVector adds a named vector, and waits for it.
func (c *Client) CreateVector(ctx context.Context, collection, name string, schema Object) error {
	act := fmt.Sprintf("creating vector %s of collection %s", name, collection)
	return c.alter(ctx, act, http.MethodPut, collectionPath(collection, "vectors", url.PathEscape(name))+"?wait=true", schema)
}

// DeleteVector removes a named vector from all points, and waits for it.
func (c *Client) DeleteVector(ctx context.Context, collection, name string) error {
	act := fmt.Sprintf("deleting vector %s of collection %s", name, collection)
	return c.alter(ctx, act, http.MethodDelete, collectionPath(collection, "vectors", url.PathEscape(name))+"?wait=true", nil)
}

// ShardKeys returns the key of each shard that has one. The keys are JSON, because 7 and "7" are different keys.
func (c *Client) ShardKeys(ctx context.Context, collection string) (map[ShardID]json.RawMessage, error) {
	type shard struct {
		ID  ShardID         `json:"shard_id"`
		Key json.RawMessage `json:"shard_key"`
	}
	view, err := result[struct {
		Local  []shard `json:"local_shards"`
		Remote []shard `json:"remote_shards"`
	}](ctx, c, "reading the shard keys of collection "+collection, http.MethodGet, collectionPath(collection, "cluster"), nil)
	keys := map[ShardID]json.RawMessage{}
	for _, s := range slices.Concat(view.Local, view.Remote) {
		if s.Key != nil {
			keys[s.ID] = s.Key
		}
	}
	return keys, err
}

// CreateShardKey creates a shard key. Its shards get the ids after the highest one of the collection, from 1.
func (c *Client) CreateShardKey(ctx context.Context, collection string, key json.RawMessage, shards, replicas int) error {
	act := fmt.Sprintf("creating shard key %s of collection %s", key, collection)
	_, err := c.call(ctx, act, http.MethodPut, collectionPath(collection, "shards")+patiently, Object{"shard_key": key, "shards_number": shards, "replication_factor": replicas})
	return err
}

// CreatePartialShardKey creates a shard key whose only replica serves no reads.
func (c *Client) CreatePartialShardKey(ctx context.Context, collection, key string) error {
	act := fmt.Sprintf("creating shard key %s of collection %s", key, collection)
	_, err := c.call(ctx, act, http.MethodPut, collectionPath(collection, "shards")+patiently, Object{"shard_key": key, "initial_state": "Partial"})
	return err
}

// DeleteShardKey deletes a shard key with its points.
func (c *Client) DeleteShardKey(ctx context.Context, collection string, key json.RawMessage) error {
	act := fmt.Sprintf("deleting shard key %s of collection %s", key, collection)
	_, err := c.call(ctx, act, http.MethodPost, collectionPath(collection, "shards", "delete")+patiently, Object{"shard_key": key})
	return err
}

type alias struct {
	Name       string `json:"alias_name"`
	Collection string `json:"collection_name"`
}

// Aliases returns the collection of each alias.
func (c *Client) Aliases(ctx context.Context) (map[string]string, error) {
	list, err := result[struct {
		Aliases []alias `json:"aliases"`
	}](ctx, c, "listing aliases", http.MethodGet, "/aliases", nil)
	aliases := map[string]string{}
	for _, a := range list.Aliases {
		aliases[a.Name] = a.Collection
	}
	return aliases, err
}

// SetAliases creates aliases, or points them to other collections, in one operation.
func (c *Client) SetAliases(ctx context.Context, aliases map[string]string) error {
	actions := []Object{}
	for name, collection := range aliases {
		actions = append(actions, Object{"create_alias": alias{name, collection}})
	}
	_, err := c.call(ctx, "setting aliases", http.MethodPost, "/collections/aliases"+patiently, Object{"actions": actions})
	return err
}

// DeleteAlias deletes an alias.
func (c *Client) DeleteAlias(ctx context.Context, name string) error {
	actions := []Object{{"delete_alias": Object{"alias_name": name}}}
	_, err := c.call(ctx, "deleting alias "+name, http.MethodPost, "/collections/aliases"+patiently, Object{"actions": actions})
	return err
}

// CountReplica counts the points of this peer's replica of a shard. Strict mode may refuse an exact count.
func (c *Client) CountReplica(ctx context.Context, collection string, shard ShardID, exact bool) (int64, error) {
	act := fmt.Sprintf("counting the points of shard %d of collection %s", shard, collection)
	answer, err := result[struct {
		Count int64 `json:"count"`
	}](ctx, c, act, http.MethodPost, collectionPath(collection, "shards", fmt.Sprint(shard), "points", "count"), Object{"exact": exact})
	return answer.Count, err
}

// Nearest returns the points that are nearest to a vector. using is the name of the vector, or empty.
func (c *Client) Nearest(ctx context.Context, collection, using string, vector json.RawMessage) ([]Point, error) {
	page, err := result[Page](ctx, c, "searching collection "+collection, http.MethodPost, collectionPath(collection, "points", "query"), Object{"query": vector, "using": using})
	return page.Points, err
}

// StreamShard returns a snapshot of this peer's replica of a shard as a tar, which the server writes while the caller
// reads. If the server fails on the way, the stream ends without an error. It also ends after five minutes without a read.
func (c *Client) StreamShard(ctx context.Context, collection string, shard ShardID) (io.ReadCloser, error) {
	// Go asks for gzip by default, and the server would spend its processors on that.
	return c.streamShard(ctx, collection, shard, "identity")
}

// StreamShardCompressed is StreamShard, and asks for zstd. A gateway may drop that header.
func (c *Client) StreamShardCompressed(ctx context.Context, collection string, shard ShardID) (io.ReadCloser, error) {
	return c.streamShard(ctx, collection, shard, "zstd")
}

func (c *Client) streamShard(ctx context.Context, collection string, shard ShardID, encoding string) (io.ReadCloser, error) {
	act := fmt.Sprintf("streaming shard %d of collection %s", shard, collection)
	return c.send(ctx, act, http.MethodGet, collectionPath(collection, "shards", fmt.Sprint(shard), "snapshot"), http.Header{"Accept-Encoding": {encoding}}, nil)
}

// ReadSnapshot has this peer write a snapshot of a collection, passes its tar to a function, and deletes it again. Unlike
// that of a shard, it has the files of the WAL.
func (c *Client) ReadSnapshot(ctx context.Context, collection string, read func(io.Reader) error) (err error) {
	snapshot, err := result[struct {
		Name string `json:"name"`
	}](ctx, c, "taking a snapshot of collection "+collection, http.MethodPost, collectionPath(collection, "snapshots")+"?wait=true", nil)
	if err != nil {
		return err
	}
	path := collectionPath(collection, "snapshots", url.PathEscape(snapshot.Name))
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
		defer cancel()
		_, deleteErr := c.call(ctx, "deleting snapshot "+snapshot.Name, http.MethodDelete, path+"?wait=true", nil)
		err = errors.Join(err, deleteErr)
	}()
	body, err := c.open(ctx, "reading snapshot "+snapshot.Name, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	return read(body)
}

// UploadShard replaces this peer's replica of a shard with a snapshot, and leaves the other replicas alone. The server
// first writes the snapshot to its snapshots volume, and changes nothing if the reader fails.
func (c *Client) UploadShard(ctx context.Context, collection string, shard ShardID, snapshot io.Reader) error {
	act := fmt.Sprintf("restoring shard %d of collection %s", shard, collection)
	return c.upload(ctx, act, snapshotsPath(collection, shard, "upload")+"?priority=no_sync&wait=true", snapshot)
}

// upload sends a file as a form, without keeping it in memory.
func (c *Client) upload(ctx context.Context, act, path string, file io.Reader) error {
	var frame bytes.Buffer // writes to it cannot fail
	form := multipart.NewWriter(&frame)
	_, _ = form.CreateFormFile("snapshot", "shard.snapshot")
	head := frame.Len()
	_ = form.Close()
	body := io.MultiReader(bytes.NewReader(frame.Bytes()[:head]), file, bytes.NewReader(frame.Bytes()[head:]))
	answer, err := c.send(ctx, act, http.MethodPost, path, http.Header{"Content-Type": {form.FormDataContentType()}}, body)
	if err != nil {
		return err
	}
	return answer.Close()
}

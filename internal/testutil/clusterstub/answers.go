package clusterstub

import (
	"archive/tar"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

type object = map[string]any

// call is a request with the objects that its path names.
type call struct {
	Request
	// route is the line with * for the name of a collection, the id of a shard and a key of the metadata.
	route      string
	name       string
	collection *Collection
	replica    *Replica
}

var (
	namedInPath = regexp.MustCompile(`^(\w+ /(?:collections|cluster/metadata/keys)/)([^/]+)(.*)`)
	shardInPath = regexp.MustCompile(`/shards/(\d+)`)
)

func (c *Cluster) parse(r Request) call {
	parts := namedInPath.FindStringSubmatch(r.Line)
	if parts == nil || parts[2] == "aliases" {
		return call{Request: r, route: r.Line}
	}
	parsed := call{Request: r, name: parts[2], collection: c.Collections[parts[2]]}
	parsed.route = parts[1] + "*" + shardInPath.ReplaceAllString(parts[3], "/shards/*")
	if id := shardInPath.FindStringSubmatch(parts[3]); id != nil && parsed.collection != nil {
		for _, shard := range parsed.collection.Shards {
			if fmt.Sprint(shard.ID) == id[1] {
				parsed.replica = shard.Replicas[r.Peer]
			}
		}
	}
	return parsed
}

func (c *Cluster) answer(w http.ResponseWriter, request Request) {
	r := c.parse(request)
	noCollection := strings.Contains(r.route, "/collections/*") && r.collection == nil && r.route != "PUT /collections/*"
	noReplica := strings.Contains(r.route, "/shards/*") && r.replica == nil
	switch {
	case noCollection, noReplica:
		http.Error(w, "it does not exist", http.StatusNotFound)
	case r.Matches("/points/(scroll|count) ") && collectionconfig.RequiresTenant(r.collection.Config, r.collection.Indexes):
		http.Error(w, "Request is not restricted to tenants", http.StatusBadRequest)
	case strings.HasSuffix(r.route, "/manifest") && r.replica.Version == 0:
		http.Error(w, "it is not loaded", http.StatusInternalServerError)
	case strings.HasSuffix(r.route, "/snapshot"), strings.HasSuffix(r.route, "/partial/create"):
		writeSnapshot(w, r.replica.Content)
	case r.route == "POST "+clusterapi.DigestsPath:
		http.Error(w, "the caller is to read the points itself", http.StatusNotFound)
	case r.route == "POST "+clusterapi.LogIDsPath:
		c.answerLogIDs(w, request)
	case strings.HasPrefix(r.route, "GET ") && strings.Contains(r.route, "/snapshots"):
		c.answerForSnapshots(w, request)
	default:
		result, isRead := c.read(r)
		if !isRead {
			c.changes = append(c.changes, request)
			c.change(r)
		}
		_ = json.NewEncoder(w).Encode(object{"result": result, "version": c.version()})
	}
}

func (c *Cluster) version() string { return cmp.Or(c.Version, Version) }

func (c *Cluster) read(r call) (result any, isRead bool) {
	switch r.route {
	case "GET /":
		return nil, true
	case "GET /cluster":
		return c.cluster(r.Peer), true
	case "GET /cluster/metadata/keys/*":
		return c.Metadata[r.name], true
	case "GET " + clusterapi.LogEndsPath:
		return c.logEnds(r.Peer), true
	case "GET /telemetry":
		return c.telemetry(r.Peer), true
	case "GET /collections":
		return object{"collections": listOf(c.Collections, func(name string, _ *Collection) any { return object{"name": name} })}, true
	case "GET /aliases":
		describe := func(alias, collection string) any { return object{"alias_name": alias, "collection_name": collection} }
		return object{"aliases": listOf(c.Aliases, describe)}, true
	}
	if r.collection == nil {
		return nil, false
	}
	return r.collection.read(r)
}

func (c *Collection) read(r call) (result any, isRead bool) {
	switch r.route {
	case "GET /collections/*":
		schema := object{}
		for field, kind := range c.Indexes {
			schema[field] = object{"data_type": kind}
			if params, has := kind.(object); has {
				schema[field] = object{"data_type": params["type"], "params": params}
			}
		}
		return object{"config": c.Config, "payload_schema": schema}, true
	case "GET /collections/*/cluster":
		return c.replicas(r.Peer), true
	case "POST /collections/*/points/scroll":
		return object{"points": c.Points}, true
	case "POST /collections/*/points/count":
		if c.Count == nil {
			return object{"count": len(c.Points)}, true
		}
		var body struct{ Filter json.RawMessage }
		_ = json.Unmarshal([]byte(r.Body), &body)
		return object{"count": c.Count(string(body.Filter))}, true
	case "POST /collections/*/shards/*/points/count":
		return object{"count": len(r.replica.IDs)}, true
	case "POST /collections/*/shards/*/points/scroll":
		return object{"points": r.replica.scroll(r.Body)}, true
	case "POST /collections/*/shards/*/points":
		return r.replica.retrieve(r.Body), true
	case "GET /collections/*/shards/*/snapshot/partial/manifest":
		return object{"segments": clusterapi.Manifest{"s": {ID: "s", Version: r.replica.Version}}}, true
	}
	return nil, false
}

func listOf[T any](values map[string]T, describe func(string, T) any) []any {
	list := []any{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		list = append(list, describe(name, values[name]))
	}
	return list
}

func (c *Cluster) cluster(peer clusterapi.PeerID) object {
	peers := object{}
	for _, id := range c.Peers {
		peers[id.String()] = object{"uri": "http://" + id.String()}
	}
	return object{
		"status": "enabled", "peer_id": peer, "peers": peers, "raft_info": object{"leader": c.Peers[0], "commit": c.Commit},
		"consensus_thread_status": object{"consensus_thread_status": "working"},
	}
}

func (c *Cluster) telemetry(peer clusterapi.PeerID) object {
	collections := listOf(c.Collections, func(name string, collection *Collection) any {
		shards, resharding := []object{}, []object{}
		for _, shard := range collection.Shards {
			shards = append(shards, shard.telemetry(peer))
		}
		if collection.Resharding {
			resharding = append(resharding, object{})
		}
		return object{"id": name, "config": collection.Config, "shards": shards, "resharding": resharding}
	})
	return object{
		"app":         object{"version": c.version(), "startup": time.Unix(1+c.Restarts[peer], 0)},
		"collections": object{"number_of_collections": len(collections), "collections": collections, "snapshots": c.runningSnapshots(peer)},
		"cluster":     object{"status": object{"peer_id": peer}},
	}
}

func (s *Shard) telemetry(peer clusterapi.PeerID) object {
	states := clusterclient.States{}
	for id, replica := range s.Replicas {
		states[id] = replica.State
	}
	report := object{"id": s.ID, "key": s.Key, "replicate_states": states}
	if own := s.Replicas[peer]; own != nil {
		queue := object{"length": own.Queued, "op_num": own.Version}
		local := object{"status": own.Status, "num_points": len(own.IDs), "update_queue": queue}
		local["segments"] = []object{own.segment()}
		report["local"] = local
	}
	return report
}

func (r *Replica) segment() object {
	vectors := object{}
	if r.Threshold > 0 {
		vectors[""] = object{"index": object{"options": object{"full_scan_threshold": r.Threshold}}}
	}
	return object{"info": object{"num_deferred_points": r.Hidden}, "config": object{"vector_data": vectors}}
}

func (c *Collection) replicas(peer clusterapi.PeerID) object {
	var local, remote []object
	var transfers []clusterapi.Transfer
	for _, shard := range c.Shards {
		transfers = append(transfers, shard.Transfers...)
		for id, replica := range shard.Replicas {
			report := object{"shard_id": shard.ID, "peer_id": id, "state": replica.State}
			if shard.Key != nil {
				report["shard_key"] = shard.Key
			}
			if id == peer {
				report["points_count"] = len(replica.IDs)
				local = append(local, report)
				continue
			}
			remote = append(remote, report)
		}
	}
	return object{"peer_id": peer, "local_shards": local, "remote_shards": remote, "shard_transfers": transfers}
}

func (r *Replica) scroll(body string) []object {
	var request struct{ Offset int }
	_ = json.Unmarshal([]byte(body), &request)
	points := []object{}
	for _, id := range r.IDs {
		if id >= request.Offset {
			points = append(points, object{"id": id, "payload": r.Payload})
		}
	}
	return points
}

func (r *Replica) retrieve(body string) []object {
	var request struct{ IDs []int }
	_ = json.Unmarshal([]byte(body), &request)
	points := []object{}
	for _, id := range r.IDs {
		if slices.Contains(request.IDs, id) {
			points = append(points, object{"id": id})
		}
	}
	return points
}

func writeSnapshot(to io.Writer, content Content) {
	manifest, _ := json.Marshal(struct {
		ID string `json:"segment_id"`
		Content
	}{"s", content})
	entries := tar.NewWriter(to)
	for _, name := range []string{"segments/s/files/segment_manifest.json", "wal/log", "shard_config.json"} {
		_ = entries.WriteHeader(&tar.Header{Name: name, Size: int64(len(manifest))})
		_, _ = entries.Write(manifest)
	}
	_ = entries.Close()
}

var contentInSnapshot = regexp.MustCompile(`\{"segment_id"[^}]*\}`)

// change applies those changes that the code under test reads back.
func (c *Cluster) change(r call) {
	var body clusterapi.Object
	_ = json.Unmarshal([]byte(r.Body), &body) // some bodies are no objects
	if !strings.Contains(r.route, "/points") && !strings.Contains(r.route, "/snapshot") {
		c.Commit++
	}
	switch r.route {
	case "PUT /cluster/metadata/keys/*":
		var text string
		_ = json.Unmarshal([]byte(r.Body), &text) // shepherd stores only texts
		c.Metadata[r.name] = text
	case "PUT /collections/*":
		created := c.Add(r.name)
		maps.Copy(created.Metadata(), body.Child("metadata"))
		for _, replica := range created.Shards[0].Replicas {
			replica.Content = Content{Version: 1}
		}
	case "DELETE /collections/*":
		delete(c.Collections, r.name)
	case "PATCH /collections/*":
		maps.Copy(r.collection.Metadata(), body.Child("metadata"))
		maps.DeleteFunc(r.collection.Metadata(), func(_ string, value any) bool { return value == nil })
	case "PUT /collections/*/points":
		r.collection.addIDs(r.Body)
	case "POST /collections/*/points/delete":
		r.collection.deleteIDs(r.Body)
	case "POST /collections/*/shards/*/snapshots/upload":
		r.replica.Content = Content{}
		_ = json.Unmarshal([]byte(contentInSnapshot.FindString(r.Body)), &r.replica.Content)
	}
}

func (c *Collection) addIDs(body string) {
	var request struct{ Points []struct{ ID int } }
	if json.Unmarshal([]byte(body), &request) != nil {
		return // replicas have no UUIDs
	}
	for _, replica := range c.Shards[0].Replicas {
		ids := slices.Clone(replica.IDs)
		for _, point := range request.Points {
			ids = append(ids, point.ID)
		}
		slices.Sort(ids)
		replica.IDs = slices.Compact(ids)
	}
}

func (c *Collection) deleteIDs(body string) {
	var request struct{ Points []int }
	_ = json.Unmarshal([]byte(body), &request) // replicas have no UUIDs
	for _, shard := range c.Shards {
		for _, replica := range shard.Replicas {
			replica.IDs = slices.DeleteFunc(slices.Clone(replica.IDs), func(id int) bool { return slices.Contains(request.Points, id) })
		}
	}
}

// Package clusterstub answers Qdrant's REST API from a state that a test sets, and records the requests that would change
// it. It shows which requests the code sends in a situation, and above all which it does not. It is no model of the
// server: it ignores filters and most updates. What the server does with a request is tested on a real one.
package clusterstub

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// Version is that of the servers.
const Version = serverversion.Newest

// Cluster is the state of all peers. A test changes it before the code runs, or within Before.
type Cluster struct {
	// Peers has the leader first.
	Peers []clusterapi.PeerID
	// Away has the peers that do not answer.
	Away        map[clusterapi.PeerID]bool
	Restarts    map[clusterapi.PeerID]int64
	Commit      uint64
	Metadata    map[string]string
	Aliases     map[string]string
	Collections map[string]*Collection
	// Snapshots has the paths of each peer's snapshots, and Snapshotting the collection or alias of which it is writing one.
	Snapshots    map[clusterapi.PeerID][]string
	Snapshotting map[clusterapi.PeerID]string
	// Version replaces the default, unless it is empty.
	Version string
	// Before is called ahead of each answer. If it returns a status, that is the answer and nothing changes.
	Before func(Request) (status int)

	mu      sync.Mutex
	changes []Request
}

// Collection is a collection whose configuration and indexes are as the server reports them.
type Collection struct {
	Config, Indexes clusterapi.Object
	Shards          []*Shard
	Resharding      bool
	// Points answer every scroll of the collection.
	Points []clusterapi.Object
	// Count answers a count with a filter, which is "null" if there is none. Without it, Points are counted.
	Count func(filter string) int
}

// Shard is a shard. Key is nil without custom sharding.
type Shard struct {
	ID        clusterapi.ShardID
	Key       any
	Replicas  map[clusterapi.PeerID]*Replica
	Transfers []clusterapi.Transfer
}

// Replica is a replica with one segment.
type Replica struct {
	State  clusterapi.ReplicaState
	Status string
	// Content is what a snapshot carries.
	Content
	// Payload is that of each of its points in a scroll.
	Payload clusterapi.Object
	Queued  int
	// Hidden is the number of points that its segment hides.
	Hidden int
	// Threshold is the full_scan_threshold with which the graph of its segment was built. With 0, that has no graph.
	Threshold int
	Log
}

// Content is the data of a replica.
type Content struct {
	// Version is that of the segment. With 0, the peer could not load the replica.
	Version uint64 `json:"segment_version"`
	IDs     []int  `json:"ids"`
}

// Request is a request to one peer.
type Request struct {
	Peer clusterapi.PeerID
	// Line is the method and the path, such as "DELETE /collections/c".
	Line, Body string
}

// Matches reports whether a regular expression matches the line, followed by a space and the body.
func (r Request) Matches(pattern string) bool {
	return regexp.MustCompile("(?s)" + pattern).MatchString(r.Line + " " + r.Body)
}

// New returns a cluster without collections.
func New(peers ...clusterapi.PeerID) *Cluster {
	return &Cluster{
		Peers:       peers,
		Away:        map[clusterapi.PeerID]bool{},
		Restarts:    map[clusterapi.PeerID]int64{},
		Commit:      100,
		Metadata:    map[string]string{},
		Aliases:     map[string]string{},
		Collections: map[string]*Collection{},
	}
}

// Add adds a collection with one shard, of which every peer has an Active replica with the points 1 to 4.
func (c *Cluster) Add(name string) *Collection {
	collection := &Collection{Indexes: clusterapi.Object{}, Shards: []*Shard{c.NewShard(0, nil)}}
	_ = json.Unmarshal([]byte(`{
		"uuid": "first", "metadata": {}, "hnsw_config": {"m": 16, "full_scan_threshold": 10}, "optimizer_config": {},
		"params": {"vectors": {"size": 4, "distance": "Dot"}, "shard_number": 1, "replication_factor": 1, "write_consistency_factor": 1}
	}`), &collection.Config)
	c.Collections[name] = collection
	return collection
}

// NewShard returns a shard like that of Add.
func (c *Cluster) NewShard(id clusterapi.ShardID, key any) *Shard {
	shard := &Shard{ID: id, Key: key, Replicas: map[clusterapi.PeerID]*Replica{}}
	for _, peer := range c.Peers {
		shard.Replicas[peer] = &Replica{State: clusterapi.Active, Status: "green", Version: 7, IDs: []int{1, 2, 3, 4}}
	}
	return shard
}

// Metadata returns the metadata of the collection, which the caller may change.
func (c *Collection) Metadata() clusterapi.Object { return c.Config.Child("metadata") }

// RequireTenant makes the collection refuse every scroll and count.
func (c *Collection) RequireTenant() {
	c.Config["strict_mode_config"] = map[string]any{"enabled": true, "require_tenant_filter": true}
	c.Indexes["tenant"] = map[string]any{"type": "keyword", "is_tenant": true}
}

// Replica returns a peer's replica of the first shard.
func (c *Collection) Replica(peer clusterapi.PeerID) *Replica { return c.Shards[0].Replicas[peer] }

// Fail makes the requests that match a pattern fail, after so many of them have been answered.
func (c *Cluster) Fail(pattern string, after int) {
	c.Before = func(r Request) int {
		if !r.Matches(pattern) {
			return 0
		}
		after--
		if after >= 0 {
			return 0
		}
		return http.StatusServiceUnavailable
	}
}

// On calls a function ahead of each request that matches a pattern.
func (c *Cluster) On(pattern string, do func()) {
	c.Before = func(r Request) int {
		if r.Matches(pattern) {
			do()
		}
		return 0
	}
}

// Changes returns the changes so far that match a pattern.
func (c *Cluster) Changes(pattern string) []Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.changes), func(r Request) bool { return !r.Matches(pattern) })
}

// Client reaches the peers without a network, so it works in a synctest bubble.
func (c *Cluster) Client() clusterclient.Cluster {
	var cluster clusterclient.Cluster
	for _, peer := range c.Peers {
		cluster.Seeds = append(cluster.Seeds, clusterapi.NewWithHTTP("http://"+peer.String(), "", &http.Client{Transport: c}))
	}
	return cluster
}

// RoundTrip answers as the peer whose id is the host.
func (c *Cluster) RoundTrip(r *http.Request) (*http.Response, error) {
	id, err := strconv.ParseUint(r.URL.Host, 10, 64)
	if err != nil {
		return nil, err
	}
	recorder := httptest.NewRecorder()
	if err := c.serve(recorder, r, clusterapi.PeerID(id)); err != nil {
		return nil, err
	}
	return recorder.Result(), nil
}

// ServeHTTP answers as the leader.
func (c *Cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if err := c.serve(w, r, c.Peers[0]); err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
	}
}

func (c *Cluster) serve(w http.ResponseWriter, r *http.Request, peer clusterapi.PeerID) error {
	// As on the server, an upload that breaks off has no effect.
	var body bytes.Buffer
	if r.Body != nil {
		if _, err := body.ReadFrom(r.Body); err != nil {
			return err
		}
	}
	if err := r.Context().Err(); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Away[peer] {
		return errors.New("the peer is away")
	}
	request := Request{Peer: peer, Line: r.Method + " " + r.URL.Path, Body: body.String()}
	if c.Before != nil {
		if status := c.Before(request); status != 0 {
			http.Error(w, "the test says no", status)
			return nil
		}
	}
	c.answer(w, request)
	return nil
}

// ForgetChanges empties the list of changes, for example after a test has set up its situation by requests.
func (c *Cluster) ForgetChanges() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes = nil
}

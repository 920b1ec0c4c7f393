package vector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant/go-client/qdrant"
)

// Status is the state of a cluster as seen by the peer that answered.
type Status struct {
	// Version is the version of the server, such as "1.18.3".
	Version string
	// Peers is the number of addresses that calls go to.
	Peers int
	// Collections is sorted by name.
	Collections []CollectionStatus
}

// CollectionStatus is the state of a collection.
type CollectionStatus struct {
	Name string
	// Color is green (healthy), yellow (optimizing), grey (optimizations wait for a write) or red (a part failed).
	Color string
	// Optimizer is "ok" or the error of the optimizer.
	Optimizer string
	// Points is the estimated number of points. Indexed is the number of vectors in a graph or an index. Both count
	// all shards, with one replica of each.
	Points, Indexed uint64
	Segments        uint64
	Shards          []ShardStatus // by id
	Transfers       []Transfer
	// ShardsHidden reports that Shards and Transfers are empty because the API key may not see them, as with a token
	// whose access is "prw".
	ShardsHidden bool
}

// ShardStatus is the state of a shard and its replicas.
type ShardStatus struct {
	ID       uint32
	Key      string          // "" where the collection has no shard keys
	Replicas []ReplicaStatus // by peer
}

// ReplicaStatus is the state of a replica on a peer.
type ReplicaStatus struct {
	Peer uint64
	// State is "Active" for a replica that answers reads, or another state of the server such as "Dead" or
	// "Recovery".
	State string
}

// Transfer is the transfer of a shard from one peer to another.
type Transfer struct {
	Shard    uint32
	From, To uint64
	// Sync: the old copy stays.
	Sync bool
}

// Whole reports whether all replicas of all shards are known to be active and there are no transfers.
func (c CollectionStatus) Whole() bool {
	return !c.ShardsHidden && len(c.Transfers) == 0 && !slices.ContainsFunc(c.Shards, func(s ShardStatus) bool {
		return slices.ContainsFunc(s.Replicas, func(r ReplicaStatus) bool { return r.State != qdrant.ReplicaState_Active.String() })
	})
}

// Ready returns an error unless a peer answers and accepts the API key.
func (db *DB) Ready(ctx context.Context) error {
	const act = "checking the database"
	if _, err := db.client.HealthCheck(ctx); err != nil {
		return wrap(act, err)
	}
	// The health check needs no key (src/tonic/auth.rs); this does, and is answered from memory.
	_, err := db.client.ListCollections(ctx)
	return wrap(act, err)
}

// Status returns the state of all collections that the API key may read. It makes two calls for each collection. It
// omits a collection that is deleted meanwhile.
func (db *DB) Status(ctx context.Context) (Status, error) {
	health, err := db.client.HealthCheck(ctx)
	if err != nil {
		return Status{}, wrap("reading the status of the database", err)
	}
	names, err := db.client.ListCollections(ctx)
	if err != nil {
		return Status{}, wrap("listing the collections", err)
	}
	slices.Sort(names)
	s := Status{Version: health.GetVersion(), Peers: db.peers()}
	for _, name := range names {
		collection, err := db.CollectionStatus(ctx, name)
		switch {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return Status{}, err
		default:
			s.Collections = append(s.Collections, collection)
		}
	}
	return s, nil
}

// CollectionStatus returns the state of the collection with the given name or alias, under that name. It also works with
// a token for an alias, for which Status lists nothing.
func (db *DB) CollectionStatus(ctx context.Context, name string) (CollectionStatus, error) {
	act := "reading the status of collection " + name
	info, err := db.client.GetCollectionInfo(ctx, name)
	if err != nil {
		return CollectionStatus{}, wrap(act, err)
	}
	cluster, err := db.client.GetCollectionClusterInfo(ctx, name)
	hidden := errors.Is(err, ErrUnauthorized)
	if err != nil && !hidden {
		return CollectionStatus{}, wrap(act, err)
	}
	c := statusOf(name, info, cluster)
	c.ShardsHidden = hidden
	return c, nil
}

// statusOf combines the two responses about a collection.
func statusOf(name string, info *qdrant.CollectionInfo, cluster *qdrant.CollectionClusterInfoResponse) CollectionStatus {
	c := CollectionStatus{
		Name: name, Color: strings.ToLower(info.GetStatus().String()), Optimizer: "ok",
		Points: info.GetPointsCount(), Indexed: info.GetIndexedVectorsCount(), Segments: info.GetSegmentsCount(),
	}
	if status := info.GetOptimizerStatus(); !status.GetOk() {
		c.Optimizer = cmp.Or(status.GetError(), "unknown")
	}
	shards := map[uint32]*ShardStatus{}
	add := func(id uint32, key *qdrant.ShardKey, peer uint64, state qdrant.ReplicaState) {
		if shards[id] == nil {
			shards[id] = &ShardStatus{ID: id, Key: keyText(key)}
		}
		shards[id].Replicas = append(shards[id].Replicas, ReplicaStatus{Peer: peer, State: state.String()})
	}
	for _, local := range cluster.GetLocalShards() {
		add(local.GetShardId(), local.GetShardKey(), cluster.GetPeerId(), local.GetState())
	}
	for _, remote := range cluster.GetRemoteShards() {
		add(remote.GetShardId(), remote.GetShardKey(), remote.GetPeerId(), remote.GetState())
	}
	for _, id := range slices.Sorted(maps.Keys(shards)) {
		slices.SortFunc(shards[id].Replicas, func(a, b ReplicaStatus) int { return cmp.Compare(a.Peer, b.Peer) })
		c.Shards = append(c.Shards, *shards[id])
	}
	for _, t := range cluster.GetShardTransfers() {
		c.Transfers = append(c.Transfers, Transfer{Shard: t.GetShardId(), From: t.GetFrom(), To: t.GetTo(), Sync: t.GetSync()})
	}
	return c
}

// keyText returns a shard key as text, or "" if there is none.
func keyText(key *qdrant.ShardKey) string {
	switch key := key.GetKey().(type) {
	case *qdrant.ShardKey_Keyword:
		return key.Keyword
	case *qdrant.ShardKey_Number:
		return strconv.FormatUint(key.Number, 10)
	default:
		return ""
	}
}

// version is the part of a server version that determines its features.
type version struct{ major, minor int }

// parseVersion parses "1.18.3" and the suffixes of development builds.
func parseVersion(s string) (version, error) {
	parts := strings.SplitN(s, ".", 3)
	if len(parts) >= 2 {
		major, err1 := strconv.Atoi(parts[0])
		minor, err2 := strconv.Atoi(parts[1])
		if err1 == nil && err2 == nil {
			return version{major, minor}, nil
		}
	}
	return version{}, fmt.Errorf("the server says that its version is %q", s)
}

func (v version) before(w version) bool {
	return v.major < w.major || v.major == w.major && v.minor < w.minor
}

func (v version) String() string { return fmt.Sprintf("%d.%d", v.major, v.minor) }

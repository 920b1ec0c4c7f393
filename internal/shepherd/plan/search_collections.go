package plan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// searchedCollection is a collection that may get search replicas.
type searchedCollection struct {
	topology.Collection
	shards []*shard
	// bytes count each shard once, and percent is their part of all collections.
	bytes, percent int64
}

// searchBounds limit the collections with search replicas. Those for keeping them are wider than those for adding them,
// so that a collection near a bound is not copied again and again.
type searchBounds struct {
	// dataPercent is the least part of all data that the collection has.
	dataPercent int64
	// memoryPercent is the most of a peer's memory that all its replicas would take.
	memoryPercent int64
	// spareDisk is how many times all its replicas would fit into its free space once more.
	spareDisk int64
}

var (
	toAdd  = searchBounds{dataPercent: 10, memoryPercent: 60, spareDisk: 2}
	toKeep = searchBounds{dataPercent: 5, memoryPercent: 80, spareDisk: 1}
)

// mostReplicasForSearch bounds the replicas of one collection, and so the records in the ConfigMap.
const mostReplicasForSearch = 300

// searchedCollections returns all collections, the largest first.
func (d *draft) searchedCollections() []searchedCollection {
	var all []searchedCollection
	var total int64
	rest := d.shards // in the order of the collections
	for _, collection := range d.picture.Collections {
		c := searchedCollection{Collection: collection, shards: rest[:len(collection.Shards)]}
		rest = rest[len(c.shards):]
		for _, s := range c.shards {
			c.bytes += s.size()
		}
		total += c.bytes
		all = append(all, c)
	}
	for i := range all {
		all[i].percent = 100 * all[i].bytes / max(total, 1)
	}
	slices.SortStableFunc(all, func(a, b searchedCollection) int { return cmp.Compare(b.bytes, a.bytes) })
	return all
}

// suits reports whether every peer is to have all shards of the collection. If one lacks the room, none gets search
// replicas, so that balancing can still relieve it.
func (d *draft) suits(c searchedCollection) bool {
	bounds := toAdd
	if d.multiplied[c.Name] {
		bounds = toKeep
	}
	if !d.goal.Search.Wanted || c.percent < bounds.dataPercent || !d.mayMultiply(c) {
		return false
	}
	if slices.ContainsFunc(d.blocked, func(b Block) bool { return b.Cause == NoRoom }) {
		return false
	}
	return !slices.ContainsFunc(d.targets, func(id clusterapi.PeerID) bool { return !d.fitsWhole(c, id, bounds) })
}

func (d *draft) mayMultiply(c searchedCollection) bool {
	// With more replicas than were declared, peers that are cut off could acknowledge a write that the others lack. A
	// collection with one replica is safe from that too.
	safeInPartitions := c.WriteConsistencyFactor > 1 || c.ReplicationFactor < 2
	placedByUser := c.Keyed || d.goal.Untouched[c.Name] || slices.Contains(d.goal.Search.Except, c.Name)
	tooMany := len(c.shards)*len(d.targets) > mostReplicasForSearch
	return !safeInPartitions && !placedByUser && !tooMany && !strings.HasPrefix(c.Name, marks.SmokePrefix)
}

// fitsWhole counts the shards that the peer lacks too, so that the drop of a search replica does not change the answer.
func (d *draft) fitsWhole(c searchedCollection, id clusterapi.PeerID, bounds searchBounds) bool {
	var missing int64
	for _, s := range c.shards {
		if _, holds := s.On(id); !holds {
			missing += s.size()
		}
	}
	return d.goal.Search.Memory > 0 && d.fitsMore(id, missing, 0, bounds)
}

// fitsMore reports whether a peer stays within the bounds with more bytes, after those that are on their way to it. Memory
// without a known size is no bound.
func (d *draft) fitsMore(id clusterapi.PeerID, more, arriving int64, bounds searchBounds) bool {
	stored := d.loads.bytes[id] + more
	memory := d.goal.Search.Memory
	lacksMemory := memory > 0 && 100*stored > bounds.memoryPercent*memory
	_, lacksDisk := d.goal.lacks(id, arriving, more+bounds.spareDisk*stored)
	overQuota := d.goal.Full[id] || d.goal.Filled[id]
	return !lacksMemory && !lacksDisk && !overQuota
}

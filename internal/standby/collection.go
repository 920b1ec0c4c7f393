package standby

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// collection is what the follower knows of one copy. Losing it makes recovery points older, never newer.
type collection struct {
	name string
	// requiresTenant is true if the primary refuses the follower's reads of points.
	requiresTenant atomic.Bool
	// working is true while the copy is being defined. The fields up to mu then belong to that work.
	working atomic.Bool
	// adopted is the serial of the observation that the shards are from, and uuid that of the copy in it.
	adopted uint64
	uuid    string
	// defined has the serials of the observations in which the copy had the primary's definition.
	defined [2]uint64
	// lacksKeys says why a shard key of the primary was left out then, or is nil.
	lacksKeys error
	// indexes are the primary's, and indexesOf its state for which they hold.
	indexes   object
	indexesOf string
	// copiedIndexes are the standby's, and copiedFor the digest of the schema in its mark when they were read.
	copiedIndexes object
	copiedFor     string
	// rebuilding is when the standby was last seen not to have finished a rebuild of the graphs.
	rebuilding time.Time

	mu     sync.Mutex
	shards map[clusterapi.ShardID]*shard
	// storing keeps the records in the order in which they were read, and guards stored.
	storing sync.Mutex
	stored  time.Time
}

// shard is a shard of a copy. The work on it owns the fields after the record.
type shard struct {
	shardName
	// key is nil without custom sharding.
	key json.RawMessage
	of  *collection
	// working is locked while a cycle works on the shard, and cancel ends that.
	working  sync.Mutex
	cancel   context.CancelFunc
	auditDue atomic.Bool

	// of.mu guards the record, and the one that the standby has.
	current, stored record

	following following
	whole     wholeCopies
	// perRead is how many points fit into one read.
	perRead int
}

func (f *Follower) collection(name string) *collection {
	if f.copies[name] == nil {
		f.copies[name] = &collection{name: name, shards: map[clusterapi.ShardID]*shard{}}
	}
	return f.copies[name]
}

func (f *Follower) forget(name string) {
	delete(f.copies, name)
	f.board.forget(name)
}

func (f *Follower) workingCollections() map[string]bool {
	working := map[string]bool{}
	for name, copied := range f.copies {
		working[name] = copied.working.Load()
	}
	return working
}

// all returns the shards in order.
func (c *collection) all() []*shard {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.SortedFunc(maps.Values(c.shards), func(a, b *shard) int { return a.compare(b.shardName) })
}

// stop returns when no cycle works on the shards. Only the holder of the collection starts such work.
func (c *collection) stop() {
	for _, s := range c.all() {
		s.stop()
	}
}

func (s *shard) stop() {
	if s.cancel != nil {
		s.cancel()
	}
	s.working.Lock()
	defer s.working.Unlock()
	s.cancel = nil
}

// drop forgets the shards that a function chooses.
func (c *collection) drop(chosen func(*shard) bool) {
	for _, s := range c.all() {
		if chosen(s) {
			s.stop()
			c.mu.Lock()
			delete(c.shards, s.id)
			c.mu.Unlock()
		}
	}
}

// adopt gives a collection the shards that its copy has, and reads the records of the new ones.
func (f *Follower) adopt(ctx context.Context, c *collection, standby observation) {
	if c.adopted == standby.serial {
		return
	}
	copied := standby.collections[c.name]
	replaced := c.uuid != collectionconfig.UUID(copied.Config)
	c.adopted, c.uuid = standby.serial, collectionconfig.UUID(copied.Config)
	c.drop(func(s *shard) bool {
		return replaced || !slices.ContainsFunc(copied.Shards, func(d clusterapi.ShardDetails) bool {
			return d.ID == s.id && string(d.Key) == string(s.key)
		})
	})
	f.board.setShards(copied)
	known := c.all()
	for _, d := range copied.Shards {
		if slices.ContainsFunc(known, func(s *shard) bool { return s.id == d.ID }) {
			continue
		}
		s := &shard{shardName: shardName{c.name, d.ID}, key: d.Key, of: c, stored: marks.RecordOf(copied.Config, d.ID)}
		s.current = s.stored
		s.current.Writes = standby.progress.RecoveryPoint(c.name, d.ID, s.stored)
		if s.current.IsPartial() && s.current.Replacing == nil {
			s.current.Writes = standby.partialRecoveryPoint(ctx, s.shardName, s.current)
		}
		c.mu.Lock()
		c.shards[d.ID] = s
		c.mu.Unlock()
		f.board.setShard(s.shardName, shardStatus{writes: s.current.Writes, uncompared: s.current.Uncompared, problem: haltOf(s.current)})
	}
}

func (s *shard) record() record {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	r := s.current
	r.Logs = ends{}
	maps.Copy(r.Logs, s.current.Logs)
	return r
}

// change alters the record in memory. That suffices for a change whose loss only makes the follower repeat some work.
func (s *shard) change(alter func(*record)) {
	r := s.record()
	alter(&r)
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.current = r
}

// startCollection defines a copy, and then starts the work on those of its shards that have none.
func (c *cycle) startCollection(ctx context.Context, copied *collection) {
	copied.working.Store(true)
	c.start(func() {
		defer copied.working.Store(false)
		standby, err := c.define(ctx, copied)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			c.board.conclude(copied.name, err)
			return
		}
		copied.requiresTenant.Store(collectionconfig.RequiresTenant(c.primary.config(copied.name), copied.indexes))
		c.board.setDefined(copied.name, c.primary.at, c.notesOn(copied), copied.lacksKeys)
		for _, s := range copied.all() {
			// The key of a halted shard stays, with its other shards, although the primary may have given their ids to another.
			orphaned := isKey(s.key) && !c.primary.hasShard(s.shardName, s.key)
			if s.record().Halt == "" && !orphaned {
				c.startShard(ctx, s, standby, copied.lacksKeys != nil)
			}
		}
	})
}

// haltedKeys returns those of some keys that have a halted shard.
func (c *collection) haltedKeys(keys []shardKey) []shardKey {
	halted := slices.DeleteFunc(c.all(), func(s *shard) bool { return s.record().Halt == "" })
	return slices.DeleteFunc(slices.Clone(keys), func(k shardKey) bool {
		return !slices.ContainsFunc(halted, func(s *shard) bool { return k.has(s.id) })
	})
}

func (c *cycle) startShard(ctx context.Context, s *shard, standby observation, holdsAge bool) {
	if !s.working.TryLock() {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	s.cancel = cancel
	c.start(func() {
		defer s.working.Unlock()
		defer cancel()
		j := c.jobOn(s, standby)
		j.holdsAge = holdsAge
		err := j.run(ctx)
		if ctx.Err() != nil {
			err = haltOf(s.record())
		}
		r := s.record()
		c.board.setShard(s.shardName, shardStatus{
			writes: r.Writes, bytes: j.received, whole: s.whole.last, uncompared: r.Uncompared, disputed: s.following.pass.disputed, problem: err,
		})
	})
}

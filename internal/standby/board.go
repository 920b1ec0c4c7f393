package standby

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// board collects the status while the cycles run.
type board struct {
	metrics
	mu          sync.Mutex
	status      Status
	collections map[string]*entry
	objections  []objection
}

type entry struct {
	name    string
	problem error
	dropped string
	notes   notes
	shards  map[clusterapi.ShardID]shardStatus
	// defined is when the primary last had no other shards.
	defined time.Time
}

// shardStatus is the result of the last work on a shard.
type shardStatus struct {
	writes time.Time
	bytes  int64
	whole  wholeCost
	// These are as in the record, and in the pass of its comparison.
	uncompared, disputed bool
	problem              error
}

// firstProblem prefers a halt.
func (e *entry) firstProblem() error {
	first := e.problem
	for _, id := range slices.Sorted(maps.Keys(e.shards)) {
		if problem := e.shards[id].problem; problem != nil && (first == nil || halted(problem) && !halted(first)) {
			first = fmt.Errorf("%s: %w", shardName{e.name, id}, problem)
		}
	}
	return first
}

// recoveryPoint is that of the oldest shard.
func (e *entry) recoveryPoint() time.Time {
	if len(e.shards) == 0 {
		return e.defined
	}
	return slices.MinFunc(slices.Collect(maps.Values(e.shards)), func(a, b shardStatus) int { return a.writes.Compare(b.writes) }).writes
}

func (e *entry) status() CollectionStatus {
	problem, at := e.firstProblem(), e.recoveryPoint()
	s := CollectionStatus{Name: e.name, Writes: at, Deletes: at, Problem: message(problem), Halted: halted(problem), Dropped: e.dropped}
	var whole wholeCost
	for _, shard := range e.shards {
		s.Bytes += shard.bytes
		whole = wholeCost{whole.bytes + shard.whole.bytes, whole.took + shard.whole.took, whole.outrun || shard.whole.outrun}
	}
	s.Notes = e.notes.texts(whole)
	return s
}

func newBoard(o Options) *board {
	return &board{metrics: newMetrics(o), status: Status{Problem: "the first cycle is beginning"}, collections: map[string]*entry{}}
}

func (b *board) update(change func(*Status)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change(&b.status)
}

// with changes the entry of a collection, and creates it if it is missing.
func (b *board) with(name string, change func(*entry)) {
	b.update(func(*Status) {
		if b.collections[name] == nil {
			b.collections[name] = &entry{name: name, shards: map[clusterapi.ShardID]shardStatus{}}
		}
		change(b.collections[name])
	})
}

// list makes the collections those of the primary, and the copies.
func (b *board) list(standby, primary observation) {
	b.update(func(*Status) {
		maps.DeleteFunc(b.collections, func(name string, _ *entry) bool { return !marks.IsFollowed(standby.config(name)) && !primary.has(name) })
	})
	for _, name := range primary.lasting() {
		b.with(name, func(*entry) {})
	}
}

func (b *board) setProblem(err error) { b.update(func(s *Status) { s.Problem = message(err) }) }

func (b *board) setObjections(list []objection) { b.update(func(*Status) { b.objections = list }) }

func (b *board) knownObjections() (list []objection) {
	b.update(func(*Status) { list = b.withComparisons(b.objections) })
	return list
}

// andComparisons adds the objections to the shards that are not known to equal their sources.
func (b *board) andComparisons(others []objection) (list []objection) {
	b.update(func(*Status) { list = b.withComparisons(others) })
	return list
}

// withComparisons needs b.mu.
func (b *board) withComparisons(others []objection) []objection {
	var uncompared, disputed []shardName
	for name, e := range b.collections {
		for id, s := range e.shards {
			if s.disputed {
				disputed = append(disputed, shardName{name, id})
			} else if s.uncompared {
				uncompared = append(uncompared, shardName{name, id})
			}
		}
	}
	return withComparisonObjections(others, uncompared, disputed)
}

func (b *board) forget(name string) { b.update(func(*Status) { delete(b.collections, name) }) }

func (b *board) setShards(c details) {
	b.with(c.Name, func(e *entry) {
		shards := map[clusterapi.ShardID]shardStatus{}
		for _, s := range c.Shards {
			shards[s.ID] = e.shards[s.ID]
		}
		e.shards = shards
	})
}

func (b *board) setShard(s shardName, status shardStatus) {
	b.with(s.collection, func(e *entry) { e.shards[s.id] = status })
}

// setDefined notes that a copy has the primary's definition of some time, but for the shard keys that an error names.
func (b *board) setDefined(name string, at time.Time, n notes, lacksKeys error) {
	b.with(name, func(e *entry) {
		e.notes, e.problem = n, lacksKeys
		if lacksKeys == nil {
			e.defined = at
		}
	})
}

func (b *board) setDropped(name, dropped string) (changed bool) {
	b.with(name, func(e *entry) {
		changed = e.dropped != dropped
		e.dropped = dropped
	})
	return changed
}

// conclude sets the problem that concerns all shards of a collection.
func (b *board) conclude(name string, err error) { b.with(name, func(e *entry) { e.problem = err }) }

func (b *board) halted(name string) (is bool) {
	b.with(name, func(e *entry) { is = halted(e.firstProblem()) })
	return is
}

func (b *board) problemsOf(names []string) (all error) {
	for _, name := range names {
		b.with(name, func(e *entry) {
			if err := e.firstProblem(); err != nil {
				all = errors.Join(all, fmt.Errorf("collection %s: %w", name, err))
			}
		})
	}
	return all
}

// copiedUntil returns the collections that have no problem, and every change from before a time.
func (b *board) copiedUntil(t time.Time) map[string]bool {
	copied := map[string]bool{}
	b.update(func(*Status) {
		for name, e := range b.collections {
			copied[name] = e.firstProblem() == nil && !e.recoveryPoint().Before(t)
		}
	})
	return copied
}

func (b *board) recoveryPoints() map[shardName]time.Time {
	points := map[shardName]time.Time{}
	b.update(func(*Status) {
		for name, e := range b.collections {
			for id, s := range e.shards {
				points[shardName{name, id}] = s.writes
			}
		}
	})
	return points
}

func (b *board) snapshot() Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.status
	s.Time = time.Now().UTC()
	s.Warnings = slices.Clone(s.Warnings)
	for _, o := range b.withComparisons(b.objections) {
		s.Warnings = append(s.Warnings, o.String())
	}
	s.Collections = []CollectionStatus{}
	for _, name := range slices.Sorted(maps.Keys(b.collections)) {
		s.Collections = append(s.Collections, b.collections[name].status())
	}
	return s
}

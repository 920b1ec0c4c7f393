package standby

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// board collects the status while a cycle runs.
type board struct {
	metrics
	mu          sync.Mutex
	status      Status
	collections map[string]*entry
	objections  []objection
}

type entry struct {
	CollectionStatus
	shards map[clusterapi.ShardID]RecoveryPoint
	// defined is when the primary last had no other shards.
	defined time.Time
}

func (e *entry) status() CollectionStatus {
	s := e.CollectionStatus
	s.RecoveryPoint = oldest(slices.Collect(maps.Values(e.shards)), e.defined)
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
			b.collections[name] = &entry{CollectionStatus: CollectionStatus{Name: name}}
		}
		change(b.collections[name])
	})
}

// list makes the collections those of the primary, and the copies.
func (b *board) list(standby, primary observation) {
	for _, c := range b.snapshot().Collections {
		if !marks.IsFollowed(standby.config(c.Name)) && !primary.has(c.Name) {
			b.forget(c.Name)
		}
	}
	for _, name := range primary.lasting() {
		b.with(name, func(*entry) {})
	}
}

func (b *board) setProblem(err error) { b.update(func(s *Status) { s.Problem = message(err) }) }

func (b *board) setObjections(list []objection) { b.update(func(*Status) { b.objections = list }) }

func (b *board) knownObjections() (list []objection) {
	b.update(func(*Status) { list = b.objections })
	return list
}

func (b *board) forgetAll() {
	b.update(func(*Status) { clear(b.collections) })
	b.setObjections(nil)
}

func (b *board) forget(name string) { b.update(func(*Status) { delete(b.collections, name) }) }

func (b *board) begin(name string) { b.with(name, func(e *entry) { e.Bytes = 0 }) }

func (b *board) setShards(c details) {
	b.with(c.Name, func(e *entry) {
		shards := map[clusterapi.ShardID]RecoveryPoint{}
		for _, s := range c.Shards {
			shards[s.ID] = e.shards[s.ID]
		}
		e.shards = shards
	})
}

func (b *board) setDefined(name string, at time.Time) {
	b.with(name, func(e *entry) { e.defined = at })
}

func (b *board) setDropped(name, dropped string) (changed bool) {
	b.with(name, func(e *entry) {
		changed = e.Dropped != dropped
		e.Dropped = dropped
	})
	return changed
}

func (b *board) setPoint(s shardName, p RecoveryPoint) {
	b.with(s.collection, func(e *entry) { e.shards[s.id] = p })
}

func (b *board) received(name string, bytes int64) {
	b.bytes.Add(float64(bytes))
	b.with(name, func(e *entry) { e.Bytes += bytes })
}

func (b *board) conclude(name string, err error) {
	b.with(name, func(e *entry) { e.Problem, e.Halted = message(err), halted(err) })
}

func (b *board) halted(name string) (is bool) {
	b.with(name, func(e *entry) { is = e.Halted })
	return is
}

func (b *board) snapshot() Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.status
	s.Time = time.Now().UTC()
	s.Warnings = slices.Clone(s.Warnings)
	for _, o := range b.objections {
		s.Warnings = append(s.Warnings, o.String())
	}
	s.Collections = []CollectionStatus{}
	for _, name := range slices.Sorted(maps.Keys(b.collections)) {
		s.Collections = append(s.Collections, b.collections[name].status())
	}
	return s
}

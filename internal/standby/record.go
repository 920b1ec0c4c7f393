package standby

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file stores the records and the progress. Their formats are in package marks, because a backup reads them too. Each
// is an entry of the standby's consensus, so they are written seldom, and a new follower repeats what came after them.

type record = marks.Record

const (
	// positionsEvery is how often the record of a shard that changes is stored, and auditsEvery that of one whose audit has moved.
	positionsEvery = 15 * time.Second
	auditsEvery    = 10 * time.Minute
	progressEvery  = 30 * time.Second
)

// encode returns JSON as a text, which is how marks are stored: the server would round the numbers of an object.
func encode(value any) string {
	text, _ := json.Marshal(value) // all came from JSON
	return string(text)
}

func (o observation) storeMetadata(ctx context.Context, collection string, metadata object) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return o.Leader.UpdateCollection(ctx, collection, collectionconfig.MetadataUpdate(metadata))
}

// store alters the record of the shard, and returns when the standby has that.
func (j *job) store(ctx context.Context, alter func(*record)) error {
	j.shard.change(alter)
	c := j.shard.of
	c.storing.Lock()
	defer c.storing.Unlock()
	if j.shard.isStored() {
		return nil
	}
	// All shards of a peer change their source at once, and the first of them stores the others too.
	shards, _ := c.overdue()
	return c.writeRecords(ctx, j.standby, append(shards, j.shard))
}

func (s *shard) isStored() bool {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	return encode(s.stored) == encode(s.current)
}

func (c *collection) storeRecords(ctx context.Context, standby observation, shards []*shard) error {
	c.storing.Lock()
	defer c.storing.Unlock()
	return c.writeRecords(ctx, standby, shards)
}

// writeRecords needs c.storing.
func (c *collection) writeRecords(ctx context.Context, standby observation, shards []*shard) error {
	// A record must not return to a collection that another follower has promoted.
	if err := standby.checkFollowing(ctx); err != nil {
		return err
	}
	records, metadata := map[*shard]record{}, object{}
	c.mu.Lock()
	for _, s := range shards {
		if c.shards[s.id] == s { // its shard key may have been deleted since
			records[s], metadata[marks.RecordKey(s.id)] = s.current, encode(s.current)
		}
	}
	c.mu.Unlock()
	if err := standby.storeMetadata(ctx, c.name, metadata); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for s, r := range records {
		s.stored = r
	}
	c.stored = time.Now()
	return nil
}

// outdated reports whether a record is to be stored, so long after the last one of its collection.
func outdated(stored, current record, age time.Duration) bool {
	if current.Version == 0 {
		return false
	}
	// The progress does not cover a shard without a time.
	gainsTime := stored.Writes.IsZero() && !current.Writes.IsZero()
	flagged := stored.LacksDeletes != current.LacksDeletes || stored.Hidden != current.Hidden
	doubted := stored.Uncompared != current.Uncompared || stored.Suspect != current.Suspect
	changedSource := !hasSource(stored, current.Peer, current.Started)
	moved := hasMoved(stored, current)
	audited := encode(stored.NextID) != encode(current.NextID) || encode(stored.NextPoint) != encode(current.NextPoint)
	due := moved && age >= positionsEvery || audited && age >= auditsEvery
	urgent := gainsTime || flagged || doubted || changedSource
	return urgent || due
}

// hasMoved reports whether a record has come further in its log or its comparison.
func hasMoved(stored, current record) bool {
	inLog := !maps.Equal(stored.Logs, current.Logs) || stored.Within != current.Within || stored.Seen != current.Seen
	return inLog || stored.Transferred != current.Transferred || encode(stored.NextCompared) != encode(current.NextCompared)
}

// overdue returns the shards whose records are outdated, and when the last one was stored.
func (c *collection) overdue() (shards []*shard, stored time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.shards {
		if outdated(s.stored, s.current, time.Since(c.stored)) {
			shards = append(shards, s)
		}
	}
	return shards, c.stored
}

// storeProgress stores the records of about one collection a second, the oldest first, and then the progress of all.
func (c *cycle) storeProgress(ctx context.Context) error {
	type due struct {
		shards []*shard
		stored time.Time
	}
	var all []due
	for _, copied := range c.standby.followed() {
		if shards, stored := c.collection(copied.Name).overdue(); len(shards) > 0 {
			all = append(all, due{shards, stored})
		}
	}
	slices.SortFunc(all, func(a, b due) int { return a.stored.Compare(b.stored) })
	for _, d := range all[:min(len(all), max(1, int(c.Interval/time.Second)))] {
		if err := d.shards[0].of.storeRecords(ctx, c.standby, d.shards); err != nil {
			return err
		}
	}
	progress := progressOf(c.board.recoveryPoints())
	if progress.Writes.Sub(c.standby.progress.Writes) < progressEvery {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return c.standby.Leader.SetMetadata(ctx, marks.ProgressKey, encode(progress))
}

// sameRound is how much older than the newest a recovery point can be, and still share its time.
const sameRound = 5 * time.Second

// progressOf returns a short form of the recovery points of all shards, in which none is later than it is.
func progressOf(points map[shardName]time.Time) marks.Progress {
	var newest time.Time
	for _, t := range points {
		newest = latest(newest, t)
	}
	p := marks.Progress{Writes: newest, Older: map[string]time.Time{}}
	for s, t := range points {
		switch {
		case newest.Sub(t) > sameRound:
			p.Older[s.argument()] = t
		case t.Before(p.Writes):
			p.Writes = t
		}
	}
	return p
}

package standby

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

var (
	errChanged    = errors.New("the primary changed during the copy")
	errNothingNew = errors.New("the replicas have this snapshot")
)

// shardMemory is what only this process knows of a shard. Losing it makes recovery points older, never newer.
type shardMemory struct {
	// confirmed is the recorded revision with the times of the last cycle that found no change.
	confirmed revision
	// missingSince is when the source replica was first not Active.
	missingSince time.Time
}

// record returns the record of a shard, with the latest times that are known.
func (f *Follower) record(standby observation, s shardName) record {
	rec := marks.RecordOf(standby.config(s.collection), s.id)
	confirmed := f.shards[s].confirmed
	if confirmed.Signature == rec.Is.Signature && confirmed.Writes.After(rec.Is.Writes) {
		rec.Is = confirmed
	}
	return rec
}

func (o observation) storeMark(ctx context.Context, collection, key string, value any) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return o.Leader.UpdateCollection(ctx, collection, collectionconfig.MetadataUpdate(object{key: encode(value)}))
}

func (o observation) storeRecord(ctx context.Context, s shardName, rec record) error {
	return o.storeMark(ctx, s.collection, marks.RecordKey(s.id), rec)
}

// changeable returns the standby's replicas of a shard, and an error unless the follower may change them.
func (c *cycle) changeable(ctx context.Context, s shardName) (replicas, error) {
	rec := c.record(c.standby, s)
	copies, err := c.standby.replicasByLeader(ctx, s)
	switch {
	case rec.Halt != "":
		return copies, halt(rec.Halt)
	case err != nil:
		return copies, err
	case len(copies.transfers) > 0:
		return copies, errors.New("waiting for a transfer within the standby")
	case copies.written(rec):
		return copies, c.halt(ctx, s, "somebody has written to it on the standby")
	}
	return copies, nil
}

// halt records why a shard is no longer copied, so that the halt outlasts its cause and this process.
func (c *cycle) halt(ctx context.Context, s shardName, why string) error {
	rec := c.record(c.standby, s)
	rec.Halt = why
	return errors.Join(halt(why), c.standby.storeRecord(ctx, s, rec))
}

// sourceMissingFor returns for how long the last source of a shard has not been Active.
func (c *cycle) sourceMissingFor(s shardName, last clusterapi.PeerID) time.Duration {
	if slices.Contains(c.primary.active(s), last) {
		return 0
	}
	memory := c.shards[s]
	if memory.missingSince.IsZero() {
		memory.missingSince = time.Now()
		c.shards[s] = memory
	}
	return time.Since(memory.missingSince)
}

// gather reads the facts of a shard. It fails if the shard cannot be copied now.
func (c *cycle) gather(ctx context.Context, s shardName) (shardFacts, error) {
	rec := c.record(c.standby, s)
	peer, err := chooseSource(c.primary, s, rec.Source, c.sourceMissingFor(s, rec.Source), c.Patience)
	if err != nil {
		return shardFacts{}, err
	}
	copies, err := c.changeable(ctx, s)
	if err != nil {
		return shardFacts{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	manifest, err := c.primary.Peers[peer].Manifest(ctx, s.collection, s.id)
	if err != nil {
		return shardFacts{}, err
	}
	queue := c.primary.shard(peer, s).Local.Queue
	// Only the last cycle always streams, and so waits for the deletes that the snapshot of a backup holds back.
	getsAllDeletes := c.final && c.primary.staysYellow(peer, s)
	return shardFacts{
		record: rec,
		copies: copies,
		source: source{
			peer:        peer,
			manifest:    manifest,
			commit:      c.primary.commit(),
			at:          c.at,
			optimizing:  c.primary.optimizing(peer, s) && !getsAllDeletes,
			queued:      queue.Length > 0,
			hidesPoints: queue.Deferred > 0,
		},
		final: c.final,
	}, nil
}

// copyShard brings a shard up to date, and returns its record. The primary acknowledges a write only after it has
// deactivated the replicas that missed it. So a replica that is Active before and after the copy has every write that
// was acknowledged before.
func (c *cycle) copyShard(ctx context.Context, s shardName) (record, error) {
	facts, err := c.gather(ctx, s)
	if err != nil {
		return record{}, err
	}
	plan := planShard(facts)
	if facts.source.optimizing {
		c.busy = s.String() + " is optimizing on the primary"
	}
	next := plan.next
	if plan.stream {
		next, err = c.stream(ctx, s, facts, plan)
		if err != nil {
			return record{}, err
		}
	}
	if next.Is.Signature != facts.record.Is.Signature {
		c.busy = s.String() + " has changed"
	}
	c.shards[s] = shardMemory{confirmed: next.Is}
	if plan.incremental && next.Is.Signature == facts.record.Is.Signature {
		c.refreshRecord(ctx, s, facts.copies, next)
	}
	return next, nil
}

// refreshRecord stores the record of an unchanged shard from time to time. After a failure, its times stay older.
func (c *cycle) refreshRecord(ctx context.Context, s shardName, copies replicas, confirmed record) {
	stored := marks.RecordOf(c.standby.config(s.collection), s.id)
	if c.final || !outdated(stored.Is, confirmed.Is, c.Interval) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	stored.Is = confirmed.Is
	err := c.checkStandbyUnchanged(ctx, s, copies)
	if err == nil {
		err = c.standby.storeRecord(ctx, s, stored)
	}
	if err != nil {
		c.Log.WarnContext(ctx, "storing the recovery point of "+s.String()+": "+err.Error(), logfield.ShardOf(s.collection, s.id), logfield.Error(err))
	}
}

// stream overwrites the replicas of a shard with a snapshot of the source, and returns the record of that snapshot.
func (c *cycle) stream(ctx context.Context, s shardName, facts shardFacts, plan shardPlan) (record, error) {
	next := plan.next
	t := transfer{
		shard:    s,
		from:     c.primary.Peers[next.Source],
		to:       c.standby.clients(facts.copies.peers()),
		baseline: baselineFor(facts.copies, plan.incremental, next.Faulty),
	}
	t.beforeApply = func(sent clusterapi.Manifest) error {
		if err := c.mayOverwrite(ctx, s, facts, plan, sent); err != nil {
			return err
		}
		next.Is.Signature = marks.Signature(sent)
		if plan.incremental && next.Is.Signature == next.Was.Signature {
			return errNothingNew
		}
		next.Is.Received = time.Now().UTC()
		return c.standby.storeRecord(ctx, s, next)
	}
	began := time.Now()
	err := t.run(ctx)
	c.account(s, began, t.received)
	if err != nil && !errors.Is(err, errNothingNew) {
		return next, err
	}
	c.Log.DebugContext(ctx, "copied "+s.String(),
		"bytes", t.received, "incremental", plan.incremental, "seconds", time.Since(began).Seconds(), logfield.ShardOf(s.collection, s.id))
	if next.Faulty {
		next.Faulty = false
		return next, c.standby.storeRecord(ctx, s, next)
	}
	return next, nil
}

// mayOverwrite makes the checks between the arrival of a snapshot and its application. They come so late because the
// source may be replaced at any time before.
func (c *cycle) mayOverwrite(
	ctx context.Context, s shardName, facts shardFacts, plan shardPlan, sent clusterapi.Manifest,
) (err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if err := c.checkPrimaryUnchanged(ctx, s, facts.source.peer, plan.incremental); err != nil {
		return err
	}
	lost := false
	if facts.mayBeLastCopy(s.collection, sent) {
		lost, err = c.sourceHasLostPoints(ctx, s, facts)
		if err != nil {
			return err
		}
	}
	if err := c.checkStandbyUnchanged(ctx, s, facts.copies); err != nil {
		return err
	}
	if lost {
		return c.halt(ctx, s, "the primary's replica may have been replaced, and has less than half of the copy's points")
	}
	return nil
}

// account counts the bytes of a stream. It keeps their limit by a pause before the next shard, because the source's
// optimizers would wait for a slow stream.
func (c *cycle) account(s shardName, began time.Time, received int64) {
	c.board.received(s.collection, received)
	if c.MaxRate > 0 {
		seconds := float64(received) / float64(c.MaxRate)
		c.pauseUntil = began.Add(time.Duration(seconds * float64(time.Second)))
	}
}

// checkPrimaryUnchanged returns an error unless the source is still the replica for which the baseline was made.
func (c *cycle) checkPrimaryUnchanged(ctx context.Context, s shardName, from clusterapi.PeerID, incremental bool) error {
	now, err := c.Primary.Majority(ctx)
	if err != nil {
		return err
	}
	if now.Commit == c.primary.Commit {
		return nil
	}
	if err := c.observeAgain(ctx, s.collection); err != nil {
		return err
	}
	if incremental || !slices.Contains(c.primary.active(s), from) {
		return errChanged
	}
	return nil
}

// checkStandbyUnchanged returns an error if somebody else has promoted the standby or changed the replicas. That happens
// when the node of this follower was cut off, and another follower has replaced it.
func (c *cycle) checkStandbyUnchanged(ctx context.Context, s shardName, before replicas) error {
	phase, err := c.standby.Leader.Metadata(ctx, phaseKey)
	if err != nil {
		return err
	}
	after, err := c.standby.replicasByLeader(ctx, s)
	if err != nil {
		return err
	}
	if Phase(phase) != Following || !before.equal(after) {
		return errors.New("the standby changed during the copy")
	}
	return nil
}

package standby

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// job is the work of one cycle on one shard. It chooses the step, which a logFollower, a wholeCopier or an auditor
// takes.
//
// The primary acknowledges a write only after it has deactivated the replicas that missed it. So the log of a replica that is
// Active at some time has, when it is read afterwards, every write that was acknowledged before.
type job struct {
	name  shardName
	cycle *cycle
	shard *shard
	// A whole copy renews these, because it may have waited for long.
	primary, standby observation
	ends             ends
	received         int64
	// holdsAge is true while the copy lacks a shard key. A collection has the age of its shards, so theirs stands for that
	// key's.
	holdsAge bool
}

func (c *cycle) jobOn(s *shard, standby observation) *job {
	return &job{name: s.shardName, cycle: c, shard: s, primary: c.primary, standby: standby, ends: c.ends[s.shardName]}
}

const (
	// cheapCopy is the size up to which a whole copy is better than to wait for a replica.
	cheapCopy = 256 << 20
	// justNow is too short for a transfer to fail, begin again, and end.
	justNow = 10 * time.Second
)

func (j *job) run(ctx context.Context) error {
	j.noteHiding()
	for {
		next, err := planShard(j.facts())
		if err != nil {
			return err
		}
		if next.kind == copiesWhole {
			return wholeCopier{j, &j.shard.whole}.run(ctx)
		}
		err = j.take(ctx, next)
		if err == nil && next.peer == j.shard.record().Peer {
			return auditor{j.source(next.peer)}.runIfDue(ctx)
		}
		if !errors.Is(err, clusterapi.ErrLogCut) {
			return err
		}
		j.cycle.Log.WarnContext(ctx, j.name.String()+" cannot go on with the primary's peer "+next.peer.String()+": "+err.Error(),
			j.name.field(), logfield.Error(err))
		j.shard.following.sending = time.Time{}
		j.shard.change(func(r *record) { delete(r.Logs, next.peer) })
	}
}

func (j *job) take(ctx context.Context, next step) error {
	j.shard.following.missingSince = time.Time{}
	switch next.kind {
	case unchanged:
		j.advance(j.endsAt())
		return nil
	case cleans:
		return j.source(next.peer).removeDeleted(ctx)
	default:
		return logFollower{j.source(next.peer), &j.shard.following}.run(ctx)
	}
}

func (j *job) count(asked time.Time, bytes int64, whole bool) {
	j.received += bytes
	j.cycle.spend(asked, bytes, whole)
}

func (j *job) onPrimary() object { return j.primary.config(j.name.collection) }

func (j *job) noteHiding() {
	var statuses []string
	for _, peer := range j.primary.active(j.name) {
		statuses = append(statuses, j.primary.shard(peer, j.name).Local.Status)
	}
	j.shard.change(func(r *record) { r.Hidden = stillHides(j.onPrimary(), r.Hidden, statuses) })
}

func (j *job) followable() bool {
	return whyWhole(j.onPrimary(), j.cycle.unreadableLogs, j.shard.record().Hidden, j.shard.of.requiresTenant.Load()) == ""
}

func (j *job) showsDeletes() bool {
	return j.cycle.unreadableLogs == nil && !j.shard.record().Hidden && !j.shard.of.requiresTenant.Load()
}

// mayHaveChanged is for queues that stand in for logs. They show no write that is still being applied, so a planned promotion
// takes a snapshot, which waits for that.
func (j *job) mayHaveChanged() bool {
	switch {
	case j.cycle.unreadableLogs == nil:
		return false
	case j.cycle.final:
		return !j.shard.record().Copied.After(j.cycle.closedSince)
	}
	return slices.ContainsFunc(j.primary.active(j.name), func(peer peerID) bool {
		return j.primary.shard(peer, j.name).Local.Queue.Applied == nil
	})
}

func (j *job) facts() shardFacts {
	if j.shard.following.missingSince.IsZero() {
		j.shard.following.missingSince = time.Now()
	}
	return shardFacts{
		id:             j.name.id,
		record:         j.shard.record(),
		ends:           j.activeEnds(),
		states:         j.primary.states(j.name),
		followable:     j.followable(),
		showsDeletes:   j.showsDeletes(),
		mayHaveChanged: j.mayHaveChanged(),
		final:          j.cycle.final,
		justSent:       time.Since(j.shard.following.sending) < justNow,
		patient:        !j.cycle.final && j.primary.bytesOf(j.name) > cheapCopy && time.Since(j.shard.following.missingSince) < j.cycle.Patience,
	}
}

// activeEnds returns the ends of the Active replicas. If the logs cannot be trusted, the queues stand in for them.
func (j *job) activeEnds() ends {
	found := ends{}
	for _, peer := range j.primary.active(j.name) {
		end, known := j.ends[peer]
		if j.cycle.unreadableLogs != nil {
			queue := j.primary.shard(peer, j.name).Local.Queue
			end, known = position{CRC: uint32(queue.Length)}, true
			if queue.Applied != nil {
				end.Index = *queue.Applied + 1
			}
		}
		if known {
			found[peer] = end
		}
	}
	return found
}

// endsAt returns the recovery point of a copy that has everything up to activeEnds.
func (j *job) endsAt() time.Time {
	if j.cycle.unreadableLogs != nil {
		return j.primary.read
	}
	return j.primary.at
}

// advance moves the recovery point, and the positions in the logs of the other replicas. An entry that one of these had a
// whole WriteTimeout earlier has reached the followed replica since, or that replica is no longer Active.
func (j *job) advance(to time.Time) {
	others := j.cycle.logs.before(j.name, to.Add(-j.cycle.WriteTimeout))
	states := j.primary.states(j.name)
	j.shard.change(func(r *record) {
		if !r.Suspect && !j.holdsAge {
			r.Writes = latest(r.Writes, to)
		}
		for peer, end := range others {
			if peer != r.Peer && j.cycle.unreadableLogs == nil {
				r.Logs[peer] = end
			}
		}
		maps.DeleteFunc(r.Logs, func(peer peerID, _ position) bool { _, has := states[peer]; return !has })
	})
}

// halt records why a shard is no longer copied, so that the halt outlasts its cause and this process.
func (j *job) halt(ctx context.Context, why string) error {
	return errors.Join(halt(why), j.store(ctx, func(r *record) { r.Halt = why }))
}

var (
	errRedefined = errors.New("its definition changed on the primary during the cycle")
	errInactive  = errors.New("its source on the primary is no longer Active")
)

// renew returns a new observation of the primary. It fails if the shard no longer fits its copy.
func (j *job) renew(ctx context.Context) (observation, error) {
	now, err := j.cycle.primarySince(ctx, time.Now())
	if err != nil || now.serial == j.primary.serial {
		return now, err
	}
	if err := mayPair(j.standby, now, j.cycle.Versions); err != nil {
		return now, err
	}
	name := j.name.collection
	if !compatible(j.primary.collections[name], now.collections[name], j.name.id) {
		return now, errRedefined
	}
	return now, nil
}

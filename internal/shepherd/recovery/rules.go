package recovery

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file decides which transfers start. It follows sync_local_state in Qdrant's lib/collection/src/collection/mod.rs, except that
// the deltas of a collection start together.

func takesPart(c clusterapi.Cluster) bool { return c.Raft.Leader != 0 && c.Consensus.Working() }

// applied is the index of the last entry of the consensus that the server has applied.
func applied(c clusterapi.Cluster) uint64 {
	return c.Raft.Commit - min(c.Raft.Commit, uint64(max(0, c.Raft.PendingOperations)))
}

// deadReplica is one of the pod's own.
type deadReplica struct {
	shard clusterapi.ShardID
	key   string
	// sources have an Active replica that is in no transfer.
	sources []clusterapi.PeerID
	attempt
}

// recoverable returns the Dead replicas of a peer that have a source. It returns none while the peer receives a shard of the collection.
func recoverable(self clusterapi.PeerID, replicas []clusterapi.Replica, transfers []clusterapi.Transfer) (dead []deadReplica) {
	if slices.ContainsFunc(transfers, func(t clusterapi.Transfer) bool { return t.To == self }) {
		return nil
	}
	idle := func(r clusterapi.Replica) bool {
		return !slices.ContainsFunc(transfers, func(t clusterapi.Transfer) bool { return t.Shard == r.Shard && (t.From == r.Peer || t.To == r.Peer) })
	}
	sources := map[clusterapi.ShardID][]clusterapi.PeerID{}
	for _, r := range replicas {
		if (r.State == clusterapi.Active || r.State == clusterapi.ReshardingScaleDown) && idle(r) {
			sources[r.Shard] = append(sources[r.Shard], r.Peer)
		}
	}
	for _, r := range replicas {
		if r.Peer == self && r.State == clusterapi.Dead && idle(r) && len(sources[r.Shard]) > 0 {
			dead = append(dead, deadReplica{shard: r.Shard, key: r.ShardKey, sources: sources[r.Shard]})
		}
	}
	return dead
}

// sourcesInTurn spreads the shards over the sources, and begins with the next source at each attempt.
func (d deadReplica) sourcesInTurn() []clusterapi.PeerID {
	first := (int(d.shard) + d.tries) % len(d.sources)
	return slices.Concat(d.sources[first:], d.sources[:first])
}

// attempt is what was tried since a replica was last healthy.
type attempt struct {
	tries int
	next  time.Time
	// started is true once the cluster has accepted a transfer.
	padded, started bool
}

const longestBackoff = 30 * time.Second

func (a *attempt) backOff(now time.Time) {
	a.next = now.Add(min(longestBackoff, time.Second<<min(a.tries, 5)))
	a.tries++
}

// mostTogether bounds the transfers of a collection, because each delta can fall back to a snapshot.
const mostTogether = 16

// dueAt returns replicas of one shard key whose backoff has ended. Those with the fewest tries come first, so that none waits for ever
// behind one that always fails.
func dueAt(now time.Time, dead []deadReplica) []deadReplica {
	due := slices.DeleteFunc(slices.Clone(dead), func(d deadReplica) bool { return d.next.After(now) })
	if len(due) == 0 {
		return nil
	}
	slices.SortStableFunc(due, func(a, b deadReplica) int { return a.tries - b.tries })
	key := due[0].key
	due = slices.DeleteFunc(due, func(d deadReplica) bool { return d.key != key })
	return due[:min(len(due), mostTogether)]
}

// transfer is a recovery that can start.
type transfer struct {
	deadReplica
	from clusterapi.PeerID
	gap
}

// gap is what the clocks say about a replica and its source.
type gap struct {
	kind gapKind
	// backlog counts the operations that a replica that is behind has missed.
	backlog uint64
}

type gapKind int

const (
	// diverged is a replica that may have writes that its source lacks, which only a whole copy removes. Qdrant tells that by a clock
	// that is ahead. A pad advances the clocks of the source, so it could hide this, and the replicas would differ after a delta.
	diverged gapKind = iota
	// empty has no clocks, and gets a whole copy.
	empty
	behind
)

func (t transfer) recovers(d deadReplica) bool {
	return d.shard == t.shard && slices.Contains(d.sources, t.from)
}

// together returns the transfers that start now. Whole copies need space on both sides, so they go one at a time, as those of the
// server do. So does a delta that has failed, perhaps as one of many that fell back to snapshots.
func together(possible []transfer) []transfer {
	if i := slices.IndexFunc(possible, func(t transfer) bool { return t.kind == diverged }); i >= 0 {
		return possible[i : i+1] // first, so that the others can get a pad
	}
	deltas := slices.DeleteFunc(slices.Clone(possible), func(t transfer) bool { return t.kind != behind || t.started })
	if len(deltas) > 0 {
		return deltas
	}
	return possible[:min(len(possible), 1)]
}

// clocks has the last tick of each clock of a replica. A peer advances one clock by one tick for each write that it forwards.
type clocks map[clock]uint64

type clock struct{ peer, id uint64 }

// gapTo makes the checks of resolve_wal_delta in lib/collection/src/wal_delta.rs. Only the source knows whether its WAL still has the
// backlog.
func (own clocks) gapTo(source clocks) gap {
	if len(own) == 0 {
		return gap{kind: empty}
	}
	for c, tick := range own {
		if newest, known := source[c]; !known || tick > newest {
			return gap{kind: diverged}
		}
	}
	g := gap{kind: behind}
	for c, newest := range source {
		g.backlog += newest - own[c]
	}
	return g
}

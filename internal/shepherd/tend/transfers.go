package tend

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// idleFor is how long a transfer may show no progress while both its peers take part in the consensus. While a peer
// unpacks and moves a received snapshot, neither its replica nor the comment shows how far it is: a shard of 1 TB at
// 50 MB/s takes almost six hours. Ending a transfer that still runs only makes it begin again, so nothing is gained
// by a shorter time.
const idleFor = 6 * time.Hour

// quietFor is how long a transfer may show no progress until others may begin beside it, whatever the limits. Otherwise
// one that hangs would stop the drain of its peer for as long as idleFor.
const quietFor = 10 * time.Minute

// lostFor is how long a peer of a transfer may be lost. Its receiver takes no writes meanwhile, and may be needed for them.
const lostFor = 10 * time.Second

// watched is what was seen of a transfer.
type watched struct {
	progress progress
	// began is when the transfer was first seen, since when its progress last changed.
	began, since time.Time
	// away is since when a peer of the transfer has been away; it is zero while both are there.
	away time.Time
	// lost is since when one has been lost, or zero.
	lost time.Time
}

// progress is how far a transfer is: what its comment says, and the size of the target's replica.
type progress struct {
	comment       string
	state         clusterapi.ReplicaState
	points, bytes int64
}

// elapsed matches times in a comment, which pass also if nothing else does: "recovering (12.34s)", "ETA: 3.10s".
var elapsed = regexp.MustCompile(`\d+\.\d+s`)

// progressOf returns the progress of a transfer; before is the last one. What no peer reports at this moment is as it
// was before, because a peer that is slow to answer has not changed anything.
func progressOf(p topology.ClusterState, key transferKey, before progress) progress {
	now := before
	shard, _ := p.Shard(key.collection, key.shard)
	for _, t := range shard.Transfers {
		if t.From == key.from && t.To == key.to && t.Comment != "" {
			now.comment = elapsed.ReplaceAllString(t.Comment, "")
		}
	}
	if target, there := shard.On(key.to); there {
		now.state = target.State
		if target.Points >= 0 {
			now.points, now.bytes = int64(target.Points), target.Bytes
		}
	}
	return now
}

// seen returns what is known after another observation.
func (w watched) seen(at time.Time, now progress, bothThere bool) watched {
	w.began = cmp.Or(w.began, at)
	if w.since.IsZero() || now != w.progress {
		w.progress, w.since = now, at
	}
	switch {
	case bothThere:
		w.away = time.Time{}
	case w.away.IsZero():
		w.away = at
	}
	return w
}

// seenLost returns what is known after an observation has shown whether a peer of the transfer is lost.
func (w watched) seenLost(at time.Time, lost bool) watched {
	w.lost = cmp.Or(w.lost, at)
	if !lost {
		w.lost = time.Time{}
	}
	return w
}

// stuck returns why the transfer will not end by itself, or "". A peer must be away, and the transfer without
// progress, for as long as the patience.
func (w watched) stuck(at time.Time, patience time.Duration) string {
	still := at.Sub(w.since)
	switch {
	case !w.lost.IsZero() && at.Sub(w.lost) >= lostFor:
		return "a peer of it is lost"
	case !w.away.IsZero() && at.Sub(w.away) >= patience && still >= patience:
		return "a peer of it does not answer"
	case w.away.IsZero() && still >= idleFor:
		return fmt.Sprintf("it has shown no progress for %s", still.Round(time.Minute))
	default:
		return ""
	}
}

// quiet returns the transfers that have shown no progress for a while, though both their peers are there.
func (l *loop) quiet(at time.Time) map[transferKey]bool {
	quiet := map[transferKey]bool{}
	for key, w := range l.transfers {
		if w.away.IsZero() && at.Sub(w.since) >= quietFor {
			quiet[key] = true
		}
	}
	return quiet
}

// quietNotes reports the quiet transfers from peers that leave: their drains wait for them.
func (l *loop) quietNotes(p topology.ClusterState, leaving map[clusterapi.PeerID]bool) []decide.Note {
	var notes []decide.Note
	for _, key := range slices.SortedFunc(maps.Keys(l.quiet(p.At)), transferKey.compare) {
		if leaving[key.from] {
			notes = append(notes, decide.Note{Reason: decide.TransferQuiet, Count: 1, Warning: true, Text: fmt.Sprintf("the transfer of shard %s from %s to %s has shown no progress for %.0f minutes: "+
				"the receiving peer may be unpacking a large shard; if it hangs, abort it as docs/alerts/ShepherdTransferStuck.md says",
				key.name(), p.Name(key.from), p.Name(key.to), quietFor.Minutes())})
		}
	}
	return notes
}

// watchTransfers looks at all transfers. It is called at every observation, also at observations that allow no change.
func (l *loop) watchTransfers(p topology.ClusterState) {
	transfers := map[transferKey]watched{}
	for _, key := range transferKeys(p) {
		before := l.transfers[key]
		transfers[key] = before.seen(p.At, progressOf(p, key, before.progress), isThere(p, key.from) && isThere(p, key.to)).
			seenLost(p.At, l.isLost(p, key.from) || l.isLost(p, key.to))
	}
	l.transfers = transfers
}

func (l *loop) isLost(p topology.ClusterState, id clusterapi.PeerID) bool {
	member, known := p.Member(id)
	return known && !isThere(p, id) && l.snapshot.IsLost(member)
}

// isThere reports whether a member takes part in the consensus, or may: one that refuses the API key runs. It does not
// matter whether it also reports its shards: while a snapshot is restored, that answer waits.
func isThere(p topology.ClusterState, id clusterapi.PeerID) bool {
	member, _ := p.Member(id)
	return p.Live(id) || p.Joined(id) && slices.ContainsFunc(p.Silent, func(s topology.Silent) bool { return s.Pod == member.Pod && s.Cause == topology.RefusedKey })
}

// patience returns how long a transfer may have a peer that does not answer, because a slow server still sends. It is
// 0 for a peer without a pod, which has no server.
func (l *loop) patience(p topology.ClusterState, key transferKey) time.Duration {
	for _, id := range []clusterapi.PeerID{key.from, key.to} {
		if m, known := p.Member(id); known && decide.WithoutPod(l.snapshot, p, m) {
			return 0
		}
	}
	return l.options.Stuck
}

func (k transferKey) name() plan.ShardName {
	return plan.ShardName{Collection: k.collection, Shard: k.shard}
}

// abortStuck aborts transfers that will not end by themselves: a peer of them has been away for a long time, or they
// have shown no progress for a very long time. The server aborts the first kind itself when that peer comes back, but
// until then the shard could not be changed.
func (l *loop) abortStuck(ctx context.Context, p topology.ClusterState) {
	for _, key := range slices.SortedFunc(maps.Keys(l.transfers), transferKey.compare) {
		w, shard := l.transfers[key], key.name()
		why := w.stuck(p.At, l.patience(p, key))
		if why == "" || !w.away.IsZero() && !l.conditions.confirmed[key.stuck()] || l.snapshot.GivenUp[shard] {
			continue
		}
		if l.executor.abort(ctx, p, key) {
			l.options.Log.WarnContext(ctx, "aborted a transfer", logfield.Shard(shard.String()), "from", key.from, "to", key.to, "why", why)
		}
	}
}

package tend

import (
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

const (
	// snapshotPatience is how long a move that prefers a snapshot waits for a source without optimizations and queued writes.
	snapshotPatience = 5 * time.Minute
	// askSourceEvery lets the moves of other shards take its place in between.
	askSourceEvery = 5 * time.Second
)

// snapshotWaits has the shards whose moves wait like that.
type snapshotWaits map[plan.ShardName]snapshotWait

type snapshotWait struct{ began, asked time.Time }

// pauses reports whether the source of a move was found busy just now.
func (w snapshotWaits) pauses(m plan.Move, now time.Time) bool {
	return now.Sub(w.asked(m)) < askSourceEvery
}

// goesOn takes a shard whose source is busy, and reports whether its move still waits.
func (w snapshotWaits) goesOn(shard plan.ShardName, now time.Time) bool {
	// A shard that is not asked for any more has its replica, or is gone.
	maps.DeleteFunc(w, func(_ plan.ShardName, wait snapshotWait) bool { return now.Sub(wait.asked) > time.Hour })
	wait, known := w[shard]
	if !known {
		wait.began = now
	}
	wait.asked = now
	w[shard] = wait
	return now.Sub(wait.began) < snapshotPatience
}

// inTurn puts the moves last whose sources were asked last, so that busy shards keep no other one from its five minutes.
func (w snapshotWaits) inTurn(moves []plan.Move) []plan.Move {
	slices.SortStableFunc(moves, func(a, b plan.Move) int { return w.asked(a).Compare(w.asked(b)) })
	return moves
}

// asked is zero for a move that has never waited.
func (w snapshotWaits) asked(m plan.Move) time.Time {
	if m.Why != plan.WhySpare || m.Kind != plan.ReplicateShard {
		return time.Time{}
	}
	return w[m.Shard].asked
}

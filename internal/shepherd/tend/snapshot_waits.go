package tend

import (
	"maps"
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
	return m.Why == plan.WhySpare && m.Kind == plan.ReplicateShard && now.Sub(w[m.Shard].asked) < askSourceEvery
}

// goesOn takes a shard whose source is busy, and reports whether its move still waits.
func (w snapshotWaits) goesOn(shard plan.ShardName, now time.Time) bool {
	// A shard that is not asked for any more has its replica, or is gone.
	maps.DeleteFunc(w, func(_ plan.ShardName, wait snapshotWait) bool { return now.Sub(wait.asked) > time.Hour })
	wait, known := w[shard]
	if !known {
		wait.began = now
	}
	if now.Sub(wait.began) >= snapshotPatience {
		delete(w, shard)
		return false
	}
	wait.asked = now
	w[shard] = wait
	return true
}

package tend

import (
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// failedTargets are the peers to which a transfer of a shard has failed. Each is avoided for a while, longer after each
// failure, because what it lacks, such as space or memory, does not come back within the seconds after which the shard
// is tried again.
type failedTargets struct{ *backoff[failedTarget] }

type failedTarget struct {
	shard plan.ShardName
	peer  clusterapi.PeerID
}

func newFailedTargets(first, most time.Duration) *failedTargets {
	return &failedTargets{newBackoff[failedTarget](first, most)}
}

// ended records the end of a move.
func (f *failedTargets) ended(m plan.Move, worked bool, now time.Time) {
	if m.Kind != plan.ReplicateShard && m.Kind != plan.MoveShard {
		return
	}
	target := failedTarget{m.Shard, m.To}
	if worked {
		f.worked(target)
	} else {
		f.failed(target, now)
	}
}

// avoid returns the targets to avoid now. A target that has been let alone for long is forgotten.
func (f *failedTargets) avoid(now time.Time) map[plan.ShardName]map[clusterapi.PeerID]bool {
	avoid := map[plan.ShardName]map[clusterapi.PeerID]bool{}
	for target, entry := range f.entries {
		switch {
		case now.Sub(entry.until) >= f.most:
			delete(f.entries, target)
		case now.Before(entry.until):
			if avoid[target.shard] == nil {
				avoid[target.shard] = map[clusterapi.PeerID]bool{}
			}
			avoid[target.shard][target.peer] = true
		}
	}
	return avoid
}

// avoidFor is the longest time for which a failed target is avoided, in units of the longest wait of its shard.
const avoidFor = 30

package consistency

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Suspect is a shard that may have a stale replica, so all its replicas are compared once. Nothing waits for that.
type Suspect struct {
	Shard plan.ShardName `json:"shard"`
	// Since tells the comparisons that began too early from those that settle it.
	Since time.Time `json:"since"`
}

func (s State) suspect(shard plan.ShardName) (Suspect, bool) {
	i := slices.IndexFunc(s.Suspects, func(one Suspect) bool { return one.Shard == shard })
	if i < 0 {
		return Suspect{}, false
	}
	return s.Suspects[i], true
}

// suspecting adds a shard, or has its comparison begin again.
func (s State) suspecting(shard plan.ShardName, now time.Time) State {
	s = s.withoutSuspect(shard)
	if len(s.Suspects) < mostRecords {
		s.Suspects = append(s.Suspects, Suspect{Shard: shard, Since: now})
	}
	return s
}

func (s State) withoutSuspect(shard plan.ShardName) State {
	s.Suspects = slices.DeleteFunc(slices.Clone(s.Suspects), func(one Suspect) bool { return one.Shard == shard })
	return s
}

// suspectingSource follows a comparison that has found a receiver equal to its source. That source may itself lack writes, which
// only a third replica shows. A search replica is left out, because a scale-up makes many, and drops them again.
func (s State) suspectingSource(p topology.ClusterState, j job, t Transfer) State {
	othersRemain := len(j.peers) < len(jobOf(p, j.shard).peers)
	if !othersRemain || s.isMereSearchCopy(p, t) {
		return s
	}
	return s.suspecting(j.shard, p.At)
}

// remainingSuspects leaves out the shards that have nothing to compare any more. Only a quorum can tell.
func (s State) remainingSuspects(p topology.ClusterState) []Suspect {
	if quorum, _ := p.Quorum(); !quorum {
		return s.Suspects
	}
	return slices.DeleteFunc(slices.Clone(s.Suspects), func(one Suspect) bool { return len(jobOf(p, one.Shard).peers) < 2 })
}

// wholeJob is jobOf for a shard without a transfer.
func (s State) wholeJob(p topology.ClusterState, shard plan.ShardName) job {
	j := jobOf(p, shard)
	suspect, _ := s.suspect(shard)
	j.since = suspect.Since
	return j
}

package decide

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Settings are the values that decisions depend on.
type Settings struct {
	Strategy plan.Strategy
	// Limit is the number of transfers that may be in progress at the same time; values below 1 count as 1.
	Limit              int
	ReplaceLostVolumes bool
	// DeleteClaims allows replacements. LostNodeAfter is how long the node of a local volume must be away until its peer is
	// replaced without an operator; 0 means never.
	DeleteClaims  bool
	LostNodeAfter time.Duration
	// Grow says whether claims grow to the sizes of their templates. ResizeRestartAfter is how long a file system may take
	// to follow before its pod is restarted.
	Grow               bool
	ResizeRestartAfter time.Duration
	// Untouched are collections that balancing does not move.
	Untouched []string
	// DropSurplus says whether to drop all replicas beyond the replication factor, not only those that shepherd made.
	DropSurplus bool
	// MinReplicationFactor is the fewest replicas of each shard, whatever its collection asks for.
	MinReplicationFactor int
	Search               SearchSettings
	// SparesUpTo is the most replicas of a shard whose writes would need all that its collection asks for; 0 adds none.
	SparesUpTo int
	// SparesExcept are collections that get no spare replicas.
	SparesExcept []string
	// TemporaryBytes bounds the shards that get temporary replicas in one rollout; 0 means none.
	TemporaryBytes int64
	// Quotas are the quotas that the cluster is to have; nil leaves them to operators.
	Quotas *clusterapi.Quotas
	// PeerTimeout is the timeout with which the servers forward writes.
	PeerTimeout time.Duration
}

// Decision is the evaluation of a situation: the goal, the plan to reach it, tasks in Kubernetes, and notes for
// operators.
type Decision struct {
	Goal  plan.Goal
	Plan  plan.Plan
	Tasks []Task
	Notes []Note
	// Held is a sentence that says why tend changes nothing now; empty if changes are allowed.
	Held string
	// Paused is true if only the annotation prevents changes; claims are still marked then.
	Paused bool
	// Leaderless is true if changes are held because no majority follows a leader, which may be over in a moment.
	Leaderless bool
}

// Next returns what tend would do in a situation.
func Next(f Snapshot, p topology.ClusterState, h History, s Settings) Decision {
	var d Decision
	d.Goal, d.Tasks, d.Notes = Goals(f, p, h, s)
	d.Notes = slices.Concat(d.Notes, refusals(p), unreported(p), fullPeers(p), LaggingNotes(h.Lagging))
	if d.Held, d.Leaderless = unclear(f, p); d.Held != "" {
		return d
	}
	if f.StatefulSet.Paused {
		d.Held, d.Paused = "paused by the annotation on the StatefulSet", true
	}
	stops := waitingStops(f, p, h, s)
	d.Goal.Restarting = restarting(stops)
	d.Plan = plan.Make(p, d.Goal)
	d.Tasks = append(d.Tasks, answerStops(f, stops, d.Plan.Moves)...)
	d.Notes = append(d.Notes, blocks(d.Goal, d.Plan.Blocked)...)
	d.Notes = append(d.Notes, unfitSpares(d.Plan.Unfit)...)
	d.Notes = append(d.Notes, outgrownSpares(d.Plan.Outgrown)...)
	return d
}

// unclear returns why nothing may be changed on the basis of the cluster state, or "".
func unclear(f Snapshot, p topology.ClusterState) (why string, leaderless bool) {
	if why := Stopping(f.StatefulSet); why != "" {
		return why, false
	}
	if why := p.Unsupported(); why != "" {
		return why, false
	}
	ok, why := p.Quorum()
	return why, !ok
}

// tasks returns the tasks that the cluster state requires. It deletes at most one pod at a time.
func tasks(f Snapshot, p topology.ClusterState, s Settings) []Task {
	if ok, _ := p.Quorum(); !ok {
		return nil
	}
	list := append(marks(f, p), drained(f, p)...)
	if stale := slices.Concat(staleStarts(f, p), renewals(f, p), resizes(f, p, s)); len(stale) > 0 {
		list = append(list, stale[0])
	}
	list = append(list, scaleTasks(f, p)...)
	list = append(list, settledSurvivor(f, p)...)
	list = append(list, markVersions(f, p)...)
	list = append(list, keepQuotas(f, p, s.Quotas)...)
	return append(list, settledLosses(f, p)...)
}

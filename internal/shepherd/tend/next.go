package tend

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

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
	d.Plan = plan.Make(p, d.Goal)
	d.Notes = append(d.Notes, blocks(d.Goal, d.Plan.Blocked)...)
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

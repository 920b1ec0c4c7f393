package decide

import (
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// mostPublished bounds each list of a published decision, because a ConfigMap holds 1 MiB.
const mostPublished = 500

// Publishable returns the decision in the form that tend stores, without its time.
func (d Decision) Publishable(f Snapshot) protocol.Decision {
	out := protocol.Decision{
		Requests: f.requests(), Held: d.Held, Leaving: d.Goal.Leaving, Lost: d.Goal.Lost, Moves: bounded(d.Plan.Moves), Blocked: bounded(d.Plan.Blocked),
		Notes: bounded(d.Notes),
	}
	if moves, notes := len(d.Plan.Moves)-len(out.Moves), len(d.Notes)-len(out.Notes); moves+notes > 0 {
		out.Notes = append(out.Notes, protocol.Note{Reason: Omitted, Text: fmt.Sprintf("%d more moves and %d more notes are not listed", moves, notes)})
	}
	return out
}

func bounded[T any](list []T) []T { return slices.Clip(list[:min(len(list), mostPublished)]) }

// Published returns the decision that tend has stored, with its time. If there is none, or it is old or precedes a request
// or an outage, it returns the decision of a tend without history, and no time.
func Published(f Snapshot, p topology.ClusterState, s Settings) (Decision, time.Time) {
	stored := protocol.ParseDecision(f.State[protocol.KeyDecision])
	held, _ := unclear(f, p)
	if p.At.Sub(stored.At) >= protocol.DecisionLife || stored.Requests != f.requests() || held != "" && stored.Held == "" {
		return Next(f, p, History{}, s), time.Time{}
	}
	d := Decision{
		Goal: plan.Goal{Leaving: stored.Leaving, Lost: stored.Lost, Zones: zones(f, p)},
		Plan: plan.Plan{Moves: stored.Moves, Blocked: stored.Blocked}, Held: stored.Held, Notes: stored.Notes,
	}
	return d, stored.At
}

// requests hashes what operators ask for, so that a script that scales and then reads the status never sees "nothing to do"
// from before.
func (f Snapshot) requests() uint32 {
	all := []any{f.StatefulSet.UID, f.StatefulSet.Replicas, f.StatefulSet.Paused}
	for _, key := range []string{protocol.KeyScale, protocol.KeyReplace, protocol.KeyAcceptLoss, protocol.KeyAcceptOverwrite} {
		all = append(all, f.State[key])
	}
	return crc32.ChecksumIEEE(fmt.Appendln(nil, all...))
}

package decide

import (
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// comparisonNotes reports the replicas that differ or cannot be compared.
func comparisonNotes(f Snapshot, p topology.ClusterState) (notes []Note) {
	for _, d := range f.Comparisons.Differences {
		notes = append(notes, Note{Reason: ReplicasDiffer, Subject: d.Shard.String(), Warning: true, Text: fmt.Sprintf(
			"the replicas of shard %s differ in at least %d points: see how with shepherd compare %s, and choose the right one with shepherd repair", d.Shard, d.Points, d.Shard)})
	}
	for _, t := range f.Comparisons.Transfers {
		switch replica := fmt.Sprintf("shard %s on %s", t.Shard, p.Name(t.To)); {
		case t.Stage == plan.Stale:
			notes = append(notes, Note{Reason: PointsReturned, Warning: true, Text: fmt.Sprintf(
				"%s has missed deletes or updates during its transfer: it is repaired from %s, at the latest once all replicas are Active", replica, p.Name(t.From))})
		case t.Error != "":
			notes = append(notes, Note{Reason: ComparisonFails, Subject: replica, Warning: true, Text: fmt.Sprintf("%s could not be compared after its transfer, which is tried again: %s", replica, t.Error)})
		}
	}
	return notes
}

// Whole is topology.ClusterState.Whole with what the comparisons show.
func (f Snapshot) Whole(p topology.ClusterState) (bool, []string) {
	_, reasons := p.Whole()
	for _, r := range f.Comparisons.Received() {
		if shard, _ := p.Shard(r.Shard.Collection, r.Shard.Shard); r.Stage != plan.Requested && len(shard.Transfers) == 0 {
			reasons = append(reasons, fmt.Sprintf("the transfer of shard %s to %s is not finished: %s", r.Shard, p.Name(r.To), r.Stage))
		}
	}
	for _, d := range f.Comparisons.Differences {
		reasons = append(reasons, fmt.Sprintf("the replicas of shard %s differ", d.Shard))
	}
	return len(reasons) == 0, reasons
}

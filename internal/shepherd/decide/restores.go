package decide

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// UnfinishedRestores returns the collections in which an empty replica serves beside one that has loaded a snapshot. An election
// leaves them so for good. For a moment, a running restore and the first write look the same.
func UnfinishedRestores(state topology.ClusterState) (names []string) {
	empty := func(r topology.Replica) bool { return r.State == clusterapi.Active && r.Points == 0 }
	loaded := func(r topology.Replica) bool {
		return (r.State == clusterapi.Active || r.State == clusterapi.ManualRecovery) && r.Points > 0
	}
	for _, c := range state.Collections {
		if slices.ContainsFunc(c.Shards, func(s topology.Shard) bool {
			return slices.ContainsFunc(s.Replicas, empty) && (s.Unlisted || slices.ContainsFunc(s.Replicas, loaded))
		}) {
			names = append(names, c.Name)
		}
	}
	return names
}

// UnfinishedRestoreNotes are for the status alone, because each restore would cause an Event.
func UnfinishedRestoreNotes(state topology.ClusterState) (notes []Note) {
	for _, name := range UnfinishedRestores(state) {
		notes = append(notes, Note{Reason: RestoreUnfinished, Warning: true, Text: fmt.Sprintf("an empty replica of collection %s serves beside one with "+
			"points: if that lasts after a restore, delete the collection and restore it again (docs/alerts/ShepherdRestoreUnfinished.md)", name)})
	}
	return notes
}

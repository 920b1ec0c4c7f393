package decide

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	reserved "github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Factors are those that the servers give a new collection.
type Factors struct{ Replication, WriteConsistency int }

// BelowTheDefaults reports the collections that are less safe than new ones. A collection keeps its factors when the defaults
// change, and a snapshot brings its own. It is for the status alone, and no warning: a user may have chosen them.
func BelowTheDefaults(state topology.ClusterState, defaults Factors) (notes []Note) {
	var alone, few []string
	for _, c := range state.Collections {
		// The server waits for no more replicas than a shard has.
		single := slices.ContainsFunc(c.Shards, func(s topology.Shard) bool { return len(s.Replicas) == 1 })
		switch {
		case c.Name == reserved.TokenCollection || strings.HasPrefix(c.Name, reserved.SmokePrefix):
		case defaults.WriteConsistency > 1 && (c.WriteConsistencyFactor == 1 || single):
			alone = append(alone, c.Name)
		case !c.Keyed && c.ReplicationFactor < defaults.Replication:
			few = append(few, c.Name)
		}
	}
	if len(alone) > 0 {
		text := fmt.Sprintf("one peer alone can acknowledge a write to %s, so a partition or a lost volume can lose it, although new "+
			"collections need %d: %s", FirstNames(alone, MostNames), defaults.WriteConsistency, defaults.raise(alone))
		notes = append(notes, Note{Reason: WritesNeedOnePeer, Subject: "write_consistency_factor", Text: text, Count: len(alone)})
	}
	if len(few) > 0 {
		text := fmt.Sprintf("new collections get %d replicas, which is more than those of %s: %s",
			defaults.Replication, FirstNames(few, MostNames), defaults.raise(few))
		notes = append(notes, Note{Reason: FewReplicas, Subject: "replication_factor", Text: text, Count: len(few)})
	}
	return notes
}

// raise returns the remedy, with the command for the first of some collections.
func (f Factors) raise(names []string) string {
	return fmt.Sprintf(`raise the factors with qcurl /collections/%s -X PATCH --json '{"params": {"replication_factor": %d, "write_consistency_factor": %d}}' `+
		"(docs/operations/scale.md#raise-the-factors-of-a-collection)", strings.ReplaceAll(url.QueryEscape(names[0]), "+", "%20"), max(f.Replication, f.WriteConsistency), f.WriteConsistency)
}

package decide

import (
	"fmt"
	"slices"
	"strings"

	reserved "github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// WritesNeedingOnePeer reports the collections that one peer can write alone, although new ones need more. A collection
// keeps its factors when the defaults change. It is for the status alone, and no warning: a user may have chosen them.
func WritesNeedingOnePeer(state topology.ClusterState, defaultFactor int) []Note {
	if defaultFactor < 2 {
		return nil
	}
	var names []string
	for _, c := range state.Collections {
		ofShepherd := c.Name == reserved.TokenCollection || strings.HasPrefix(c.Name, reserved.SmokePrefix)
		// The server waits for no more replicas than a shard has.
		single := slices.ContainsFunc(c.Shards, func(s topology.Shard) bool { return len(s.Replicas) == 1 })
		if !ofShepherd && (c.WriteConsistencyFactor == 1 || single) {
			names = append(names, c.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	text := fmt.Sprintf("one peer alone can acknowledge a write to %s, so a partition or a lost volume can lose it, although new "+
		"collections need %d: raise replication_factor and write_consistency_factor (docs/operations/scale.md#raise-the-factors-of-a-collection)",
		FirstNames(names, MostNames), defaultFactor)
	return []Note{{Reason: WritesNeedOnePeer, Subject: "write_consistency_factor", Text: text, Count: len(names)}}
}

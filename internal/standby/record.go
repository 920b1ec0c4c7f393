package standby

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// The formats are in package marks, because a backup reads them too.
type (
	// RecoveryPoint says how current a copy is.
	RecoveryPoint = marks.RecoveryPoint
	revision      = marks.Revision
	record        = marks.Record
)

// oldest returns the recovery point of a collection from those of its shards. Without shards, it is the given time.
func oldest(shards []RecoveryPoint, otherwise time.Time) RecoveryPoint {
	if len(shards) == 0 {
		return RecoveryPoint{Writes: otherwise, Deletes: otherwise}
	}
	return RecoveryPoint{
		Writes:  slices.MinFunc(shards, func(a, b RecoveryPoint) int { return a.Writes.Compare(b.Writes) }).Writes,
		Deletes: slices.MinFunc(shards, func(a, b RecoveryPoint) int { return a.Deletes.Compare(b.Deletes) }).Deletes,
	}
}

// encode returns JSON as a text, which is how marks are stored: the server would round the numbers of an object.
func encode(value any) string {
	text, _ := json.Marshal(value) // all came from JSON
	return string(text)
}

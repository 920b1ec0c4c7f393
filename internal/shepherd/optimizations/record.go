package optimizations

import (
	"maps"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// margin widens a span, for the clocks of clients, and for the other replicas, which end a moment later.
const margin = 5 * time.Second

// finding is an optimization that was cancelled or has failed.
type finding struct {
	collection string
	start, end time.Time
	// harmless is true if it is certain that the replica applied no write meanwhile.
	harmless bool
}

// withFindings returns the record with those findings of a pod that no tend has judged before.
func withFindings(record protocol.CancelledOptimizations, pod string, found []finding) protocol.CancelledOptimizations {
	before := record.Judged[pod]
	judged := map[string]time.Time{}
	maps.Copy(judged, record.Judged)
	var spans []protocol.Span
	for _, f := range found {
		if f.end.After(judged[pod]) {
			judged[pod] = f.end
		}
		reported := record.Open.Contain(f.collection, f.start, f.end) || record.Cleared.Contain(f.collection, f.start, f.end)
		if f.harmless || reported || !f.end.After(before) {
			continue
		}
		spans = append(spans, protocol.Span{
			From: f.start.Add(-margin).Truncate(time.Second).UTC(), Until: f.end.Add(margin).Truncate(time.Second).UTC(),
			Collections: []string{f.collection},
		})
	}
	record.Open, record.Judged = record.Open.With(spans...), judged
	return record
}

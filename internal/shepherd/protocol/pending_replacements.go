package protocol

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// KeyPendingReplacements is the key of the ConfigMap with the copies that shepherd made to replace others: lines of COLLECTION/SHARD,
// the peer of the new copy and the peer of the other one. It is written before a copy begins, so that a later process
// knows that one of the two is surplus.
const KeyPendingReplacements = "made"

// ParsePendingReplacements parses lines of KeyPendingReplacements. It skips a line that it cannot read: one copy is then taken as wanted.
func ParsePendingReplacements(text string) plan.PendingReplacements {
	made := plan.PendingReplacements{}
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) < 3 {
			continue
		}
		last := len(fields) - 1
		by, byErr := strconv.ParseUint(fields[last-1], 10, 64)
		of, ofErr := strconv.ParseUint(fields[last], 10, 64)
		// The name of a collection may contain spaces.
		pair := fmt.Sprintf(" %s %s", fields[last-1], fields[last])
		shard, ok := ParseShard(strings.TrimSuffix(strings.TrimSpace(line), pair))
		if byErr == nil && ofErr == nil && ok {
			made.Set(shard, clusterapi.PeerID(by), clusterapi.PeerID(of))
		}
	}
	return made
}

// FormatPendingReplacements is the inverse of ParsePendingReplacements.
func FormatPendingReplacements(made plan.PendingReplacements) string {
	var lines []string
	for shard, copies := range made {
		for _, by := range slices.Sorted(maps.Keys(copies)) {
			lines = append(lines, fmt.Sprintf("%s %s %s\n", shard, by, copies[by]))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

package tend

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// KeyPendingReplacements is the key of the ConfigMap with the copies that shepherd made to replace others: lines of COLLECTION/SHARD,
// the peer of the new copy and the peer of the other one. It is written before a copy begins, so that a later process
// knows that one of the two is surplus.
const KeyPendingReplacements = "made"

// ParsePendingReplacements parses lines of KeyMade. It skips a line that it cannot read: one copy is then taken as wanted.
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

// FormatPendingReplacements is the inverse of ParseMade.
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

// storePendingReplacement writes down what a move makes, before it begins.
func (l *loop) storePendingReplacement(ctx context.Context, m plan.Move) error {
	if m.Kind == plan.MoveShard { // both copies exist until they are compared
		m.Instead = m.From
	}
	if m.Instead == 0 && !l.snapshot.PendingReplacements.Clone().Add(m) {
		return nil
	}
	return l.options.Store.UpdateState(ctx, func(data map[string]string) {
		made := ParsePendingReplacements(data[KeyPendingReplacements])
		if made.Add(m) {
			data[KeyPendingReplacements] = FormatPendingReplacements(made)
		}
	})
}

// settlePendingReplacements forgets copies that have replaced the others. It keeps those of moves that this process has begun, because
// peers may not show them yet.
func (l *loop) settlePendingReplacements(ctx context.Context, p topology.ClusterState) {
	busy := func(name plan.ShardName) bool {
		return slices.ContainsFunc(l.ongoing, func(f *ongoingMove) bool { return f.move.Shard == name })
	}
	if !l.snapshot.PendingReplacements.Clone().Settle(p, busy) || l.retries.waits(KeyPendingReplacements, time.Now()) {
		return
	}
	err := l.options.Store.UpdateState(ctx, func(data map[string]string) {
		made := ParsePendingReplacements(data[KeyPendingReplacements])
		if made.Settle(p, busy) {
			data[KeyPendingReplacements] = FormatPendingReplacements(made)
		}
	})
	if err != nil {
		l.retries.failed(KeyPendingReplacements, time.Now())
		l.once.say(ctx, KeyPendingReplacements, slog.LevelWarn, "writing which copies have replaced others: "+err.Error())
		return
	}
	l.retries.worked(KeyPendingReplacements)
	l.once.over(ctx, KeyPendingReplacements, "it is written again which copies have replaced others")
}

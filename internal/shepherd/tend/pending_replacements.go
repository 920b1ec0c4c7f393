package tend

import (
	"context"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// storePendingReplacement writes down what a move makes, before it begins.
func (l *loop) storePendingReplacement(ctx context.Context, m plan.Move) error {
	if m.Kind == plan.MoveShard { // both copies exist until they are compared
		m.Instead = m.From
	}
	if m.Instead == 0 && !l.snapshot.PendingReplacements.Clone().Add(m) {
		return nil
	}
	return l.executor.updateState(ctx, func(data map[string]string) {
		pending := protocol.ParsePendingReplacements(data[protocol.KeyPendingReplacements])
		if pending.Add(m) {
			data[protocol.KeyPendingReplacements] = protocol.FormatPendingReplacements(pending)
		}
	})
}

// settlePendingReplacements forgets copies that have replaced the others. It keeps those of moves that this process has begun, because
// peers may not show them yet.
func (l *loop) settlePendingReplacements(ctx context.Context, p topology.ClusterState) {
	busy := func(name plan.ShardName) bool {
		return slices.ContainsFunc(l.ongoing, func(f *ongoingMove) bool { return f.move.Shard == name })
	}
	if !l.snapshot.PendingReplacements.Clone().Settle(p, busy) {
		return
	}
	l.executor.store(ctx, "the list of pending replacements", func(data map[string]string) {
		pending := protocol.ParsePendingReplacements(data[protocol.KeyPendingReplacements])
		if pending.Settle(p, busy) {
			data[protocol.KeyPendingReplacements] = protocol.FormatPendingReplacements(pending)
		}
	})
}

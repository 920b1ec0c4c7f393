package tend

import (
	"context"
	"log/slog"
	"slices"
	"time"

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
	return l.options.Store.UpdateState(ctx, func(data map[string]string) {
		made := protocol.ParsePendingReplacements(data[protocol.KeyPendingReplacements])
		if made.Add(m) {
			data[protocol.KeyPendingReplacements] = protocol.FormatPendingReplacements(made)
		}
	})
}

// settlePendingReplacements forgets copies that have replaced the others. It keeps those of moves that this process has begun, because
// peers may not show them yet.
func (l *loop) settlePendingReplacements(ctx context.Context, p topology.ClusterState) {
	busy := func(name plan.ShardName) bool {
		return slices.ContainsFunc(l.ongoing, func(f *ongoingMove) bool { return f.move.Shard == name })
	}
	if !l.snapshot.PendingReplacements.Clone().Settle(p, busy) || l.retries.waits(protocol.KeyPendingReplacements, time.Now()) {
		return
	}
	err := l.options.Store.UpdateState(ctx, func(data map[string]string) {
		made := protocol.ParsePendingReplacements(data[protocol.KeyPendingReplacements])
		if made.Settle(p, busy) {
			data[protocol.KeyPendingReplacements] = protocol.FormatPendingReplacements(made)
		}
	})
	if err != nil {
		l.retries.failed(protocol.KeyPendingReplacements, time.Now())
		l.once.say(ctx, protocol.KeyPendingReplacements, slog.LevelWarn, "writing which copies have replaced others: "+err.Error())
		return
	}
	l.retries.worked(protocol.KeyPendingReplacements)
	l.once.over(ctx, protocol.KeyPendingReplacements, "it is written again which copies have replaced others")
}

package tend

import (
	"context"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/act"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// guardState is what the loop remembers of the guard.
type guardState struct {
	last    protocol.Guard
	written time.Time
	allows  act.Confirm[string]
}

// guardSentence is how often a changed sentence alone is written.
const guardSentence = 30 * time.Second

// reconcileGuard writes the values for the guard, wherever the ConfigMap has others: somebody may have changed it, or
// created it again. It writes at once that less is allowed, and after several observations that more is. A change of
// the sentence alone can wait.
func (l *loop) reconcileGuard(ctx context.Context, g protocol.Guard, now time.Time) {
	g, ready := l.loosened(g)
	if !ready {
		return
	}
	l.guard.last = g
	values, sentence := g.Written(l.snapshot.State)
	if values && (sentence || now.Sub(l.guard.written) < guardSentence) {
		return
	}
	if l.executor.store(ctx, "the ConfigMap of the guard", g.Write) {
		l.guard.written = now
	}
}

// loosened returns the guard with what several observations have allowed. ready is false while all shards are whole,
// but not for long enough: then what was written before stays.
func (l *loop) loosened(g protocol.Guard) (confirmed protocol.Guard, ready bool) {
	var allowed []string
	if g.Whole {
		allowed = append(allowed, protocol.KeyWhole)
	}
	if g.Drainable > 0 {
		for n := g.Drainable; n < l.snapshot.StatefulSet.Replicas; n++ {
			allowed = append(allowed, strconv.Itoa(n))
		}
	}
	seen := l.guard.allows.Observe(allowed...)
	if g.Whole && !seen[protocol.KeyWhole] {
		return g, false
	}
	for g.Drainable > 0 && g.Drainable < l.snapshot.StatefulSet.Replicas && !seen[strconv.Itoa(g.Drainable)] {
		g.Drainable++
	}
	return g, true
}

package fence

import (
	"context"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// This file has what package lone needs of the fence.

// inquiredFor outlasts the time between two calls of Examine.
const inquiredFor = 5 * time.Second

// Examine reports after exactly so long whether some peers are all Gone. It asks the API server meanwhile, and does not wait for
// that. Exempt is as in a Case.
func (f *Fence) Examine(ctx context.Context, ordinals []int, within time.Duration) (allGone, exempt bool) {
	f.inquire(ordinals)
	_ = wait.Sleep(ctx, within)

	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	mayRun := slices.ContainsFunc(ordinals, func(ordinal int) bool { return f.evidence[ordinal].standing(now) != Gone })
	return !mayRun, f.evidence[f.options.Ordinal].exempt(now)
}

// inquire has the evidence on some pods read, and that on the own one.
func (f *Fence) inquire(ordinals []int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.inquired) == 0 {
		rounds.Wake(f.inquiring)
	}
	until := time.Now().Add(inquiredFor)
	f.inquired[f.options.Ordinal] = until
	for _, ordinal := range ordinals {
		f.inquired[ordinal] = until
	}
}

// FenceAlone fences a server that acknowledges writes alone. Its pod may reach all peers, so the fence lasts for
// Options.AloneFor, and then for as long as the pod is cut off.
func (f *Fence) FenceAlone(why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.state.IsFenced() {
		return
	}
	now := time.Now().UTC()
	if f.state.Since.IsZero() {
		f.state.Since = now
	}
	f.state.Renewed = now
	f.state.Alone = true
	f.state.Until = now.Add(f.options.AloneFor)
	f.begin(why, now)
}

package standby

import (
	"context"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// budget keeps Options.MaxRate by pauses, because the optimizers of a source would wait for a slow stream. A whole copy waits
// for all earlier bytes. Changes wait only for those of other changes, or one large copy would make every shard old.
type budget struct {
	mu sync.Mutex
	// all and changes are when those bytes would have arrived at the rate.
	all, changes time.Time
}

// spend counts bytes that were asked for at some time.
func (f *Follower) spend(asked time.Time, bytes int64, whole bool) {
	f.board.bytes.Add(float64(bytes))
	if f.MaxRate == 0 {
		return
	}
	f.budget.mu.Lock()
	defer f.budget.mu.Unlock()
	f.budget.all = latest(f.budget.all, asked).Add(f.timeFor(bytes))
	if !whole {
		f.budget.changes = latest(f.budget.changes, asked).Add(f.timeFor(bytes))
	}
}

// timeFor returns how long some bytes take at Options.MaxRate.
func (o Options) timeFor(bytes int64) time.Duration {
	if o.MaxRate == 0 {
		return 0
	}
	return time.Duration(float64(bytes) / float64(o.MaxRate) * float64(time.Second))
}

func (c *cycle) awaitBudget(ctx context.Context, whole bool) error {
	if c.final {
		return nil
	}
	c.budget.mu.Lock()
	until := c.budget.changes
	if whole {
		until = c.budget.all
	}
	c.budget.mu.Unlock()
	return wait.Sleep(ctx, time.Until(until))
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

package ledger

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// Lose deletes a point whose insert was acknowledged, without recording it, and returns its id. The ledger must be
// running, and goes on. Any later verdict must name that id: this shows that a test can fail.
func (l *Ledger) Lose(ctx context.Context) (uint64, error) {
	var id uint64
	err := wait.Until(ctx, "an acknowledged insert to lose", wait.Options{Every: 20 * time.Millisecond}, func(context.Context) error {
		l.stream.mu.Lock()
		defer l.stream.mu.Unlock()
		if len(l.stream.ids.unchanged) == 0 {
			return errors.New("the stream has none")
		}
		id = l.stream.ids.takeOldest()
		return nil
	})
	if err != nil {
		return 0, err
	}
	err = l.config.Stream.write(ctx, 0, l.config.Collection, pointWrite{operation: deletion, id: id})
	if err != nil {
		return 0, fmt.Errorf("losing the write of id %d: %w", id, err)
	}
	return id, nil
}

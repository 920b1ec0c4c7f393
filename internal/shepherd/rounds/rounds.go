// Package rounds runs the loops of the sidecar, each at its own pace.
package rounds

import (
	"context"
	"time"
)

// Repeat calls do until the context ends. A round begins so long after the last one began, or as soon as wake has a value;
// wake may be nil. Unlike a ticker, it does not make up for a late round.
func Repeat(ctx context.Context, every time.Duration, wake <-chan struct{}, do func(context.Context)) {
	for ctx.Err() == nil {
		next := time.After(every)
		do(ctx)
		select {
		case <-ctx.Done():
		case <-next:
		case <-wake:
		}
	}
}

// Wake begins the next round early. The channel needs a buffer of one.
func Wake(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

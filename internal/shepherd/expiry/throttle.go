package expiry

import (
	"context"
	"net/http"
	"time"

	"golang.org/x/time/rate"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	// batchSize keeps each delete short, because the server blocks a shard's other writes meanwhile.
	batchSize = 1000
	// A request that a rate limit refuses is repeated for longer than the minute in which the limit recovers.
	limitedPause    = 2 * time.Second
	limitedPatience = 3 * time.Minute
)

// throttle keeps deletes within half of a collection's write_rate_limit, against which each deleted point counts. At the
// limit itself, the writes of applications would fail, and a replica that refuses a delete would be deactivated.
type throttle struct {
	// batch is the most points in one delete.
	batch   int
	limiter *rate.Limiter
}

// newThrottle takes the limit per minute, or 0 for none.
func newThrottle(limit int) throttle {
	if limit == 0 {
		return throttle{batch: batchSize, limiter: rate.NewLimiter(rate.Inf, 0)}
	}
	perSecond := rate.Limit(limit) / 60
	return throttle{batch: min(batchSize, max(1, limit/10)), limiter: rate.NewLimiter(perSecond/2, max(1, limit/2))}
}

// send sends a delete of at most a batch of points when it is due.
func (t throttle) send(ctx context.Context, points int, request func() error) error {
	if err := t.limiter.WaitN(ctx, points); err != nil {
		return err
	}
	return whileLimited(ctx, request)
}

// whileLimited repeats a request while other clients use up a rate limit.
func whileLimited(ctx context.Context, request func() error) error {
	deadline := time.Now().Add(limitedPatience)
	for {
		err := request()
		if !clusterapi.HasStatus(err, http.StatusTooManyRequests) || time.Now().After(deadline) {
			return err
		}
		if err := wait.Sleep(ctx, limitedPause); err != nil {
			return err
		}
	}
}

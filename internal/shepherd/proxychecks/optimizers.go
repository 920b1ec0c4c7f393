package proxychecks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	// lookEvery is a compromise: each look is a line of the audit log, and steady writes leave only short pauses.
	lookEvery = 500 * time.Millisecond
	// absentAfter is how long a peer may be silent before it counts as absent.
	absentAfter = 3 * time.Second
	// telemetryRest is how many times as long as a reading of the telemetry has taken the servers are spared afterwards.
	telemetryRest = 4
)

// connectWhenIdle returns a connection for a change once it would cancel no optimization. Qdrant forgets the deletes and
// updates that a cancelled one has recorded (lib/shard/src/optimize.rs).
func (c caller) connectWhenIdle(ctx context.Context, asked request, grpc bool) (*connection, error) {
	if asked.kind == change {
		if err := c.awaitOptimizers(ctx, asked); err != nil {
			return nil, err
		}
	}
	return c.connect(ctx, c.Servers, grpc, connectTimeout)
}

func (c caller) awaitOptimizers(ctx context.Context, asked request) error {
	deadline := time.Now().Add(asked.wait)
	var paused bool
	for {
		now, pause, err := c.optimizations(ctx, asked.collection)
		if err != nil {
			return err
		}
		late := time.Until(deadline) < lookEvery
		// A queued optimization usually begins at once. One that has not begun by the next look is turned off, or waits for a write.
		if now.Running == 0 && (now.Queued == 0 || paused || late) {
			return nil
		}
		if late {
			return refusal{http.StatusServiceUnavailable, fmt.Sprintf("collection %s is still being optimized after %s, and nothing was changed, "+
				"because the change would undo recent deletes and updates: stop the writers, and repeat it with a longer timeout",
				asked.collection, asked.wait.Round(time.Second))}
		}
		paused = now.Running == 0
		if err := wait.Sleep(ctx, min(pause, time.Until(deadline)-lookEvery/2)); err != nil {
			return err
		}
	}
}

// optimizations asks one server, which asks all replicas that take updates. That fails as a whole if one of them is away.
// It also returns the pause until the next look.
func (c caller) optimizations(ctx context.Context, collection string) (count clusterapi.OptimizationCount, pause time.Duration, err error) {
	to, err := c.connect(ctx, c.Servers, false, connectTimeout)
	if err != nil {
		return count, 0, err
	}
	defer to.close()
	bounded, cancel := context.WithTimeout(ctx, absentAfter)
	defer cancel()
	// Meanwhile, so that a silent peer is waited for once, and before the telemetry, which must be recent.
	var present []string
	var looking errgroup.Group
	looking.Go(func() (err error) {
		present, err = c.presentPeers(bounded)
		return err
	})
	count, err = to.rest().CountOptimizations(bounded, collection)
	switch {
	case err == nil || isMissing(err):
		return count, lookEvery, nil
	case clusterapi.HasStatus(err, http.StatusUnauthorized, http.StatusForbidden):
		return count, 0, refusedKey(err)
	}
	if err := looking.Wait(); err != nil {
		return count, 0, err
	}
	began := time.Now()
	count.Running, err = c.optimizingReplicas(ctx, present, collection)
	return count, lookEvery + telemetryRest*time.Since(began), err
}

// errAbsent is the answer of a peer that gives none.
var errAbsent = errors.New("no server answers")

// presentPeers returns the addresses of the servers that answer.
func (c caller) presentPeers(ctx context.Context) ([]string, error) {
	peers, err := c.Peers(ctx)
	if err != nil {
		return nil, fmt.Errorf("looking for the servers: %w", err)
	}
	present := make([]string, len(peers))
	var group sync.WaitGroup
	for i, address := range peers {
		group.Go(func() {
			if to, err := c.connectIfPresent(ctx, address); err == nil {
				to.close()
				present[i] = address
			}
		})
	}
	group.Wait()
	return slices.DeleteFunc(present, func(address string) bool { return address == "" }), nil
}

// optimizingReplicas asks each server about its own replicas.
func (c caller) optimizingReplicas(ctx context.Context, peers []string, collection string) (int, error) {
	counts, failures := make([]int, len(peers)), make([]error, len(peers))
	var group sync.WaitGroup
	for i, address := range peers {
		group.Go(func() { counts[i], failures[i] = c.optimizingAt(ctx, address, collection) })
	}
	group.Wait()
	total, answered := 0, false
	for i, err := range failures {
		if err != nil && !errors.Is(err, errAbsent) {
			return 0, err
		}
		total, answered = total+counts[i], answered || err == nil
	}
	if !answered {
		return 0, errAbsent
	}
	return total, nil
}

func (c caller) optimizingAt(ctx context.Context, address, collection string) (int, error) {
	to, err := c.connectIfPresent(ctx, address)
	if err != nil {
		return 0, err
	}
	defer to.close()
	// Unlike the routes of a collection, the telemetry knows no aliases.
	aliases, err := to.rest().Aliases(ctx)
	var count int
	if err == nil {
		count, err = to.rest().OptimizingReplicas(ctx, cmp.Or(aliases[collection], collection))
	}
	if err == nil {
		return count, nil
	}
	// It may have stopped meanwhile, as in a rollout.
	again, absent := c.connectIfPresent(ctx, address)
	if absent != nil {
		return 0, absent
	}
	again.close()
	return 0, err
}

// connectIfPresent asks for something that costs a server nothing, because the kernel accepts connections for one that hangs.
func (c caller) connectIfPresent(ctx context.Context, address string) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, absentAfter)
	defer cancel()
	to, err := c.connect(ctx, []Addresses{{REST: address}}, false, connectTimeout)
	if err != nil {
		return nil, errAbsent
	}
	if _, err := to.rest().Version(ctx); err != nil {
		to.close()
		return nil, errAbsent
	}
	return to, nil
}

package standby

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// cycle is one pass over all collections. Its fields do not change once its work has begun.
type cycle struct {
	*Follower
	standby, primary observation
	// ends were read after the observation of the primary.
	ends map[shardName]ends
	// unreadableLogs says why the entries of the primary's WALs cannot be followed, or is nil.
	unreadableLogs error
	// final is true while clients wait for a promotion. Then there are no pauses and no audits.
	final bool
	// closedSince is when such a promotion first found that the primary refuses writes.
	closedSince time.Time
	// skipsComparisons is true if its operator accepts the points of any replica.
	skipsComparisons bool

	started sync.WaitGroup
	// busy says why another cycle may find more, even if clients no longer write.
	busy atomic.Pointer[string]
	// queues has a function for each peer of the primary, which reads its telemetry once.
	queues map[peerID]func() (map[string]details, error)
}

// run returns nil if no collection has a problem. It waits for its work until a channel has an element.
func (c *cycle) run(ctx context.Context, impatient <-chan time.Time) error {
	// An observation from before the end of some work may lack what that has defined.
	working := c.workingCollections()
	err := c.begin(ctx, working)
	if err != nil {
		c.board.setProblem(err)
		return err
	}
	failed := c.handleOrphans(ctx)
	c.scheduleAudits()
	for _, name := range c.primary.lasting() {
		if !working[name] {
			c.startCollection(ctx, c.collection(name))
		}
	}
	ended := make(chan struct{})
	c.work.Go(func() {
		c.started.Wait()
		close(ended)
	})
	select {
	case <-ended:
	case <-impatient:
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	err = errors.Join(c.copyAliases(ctx), c.storeProgress(ctx))
	c.board.setProblem(err)
	return errors.Join(failed, c.board.problemsOf(c.primary.lasting()), err)
}

// start runs work that can outlast the cycle.
func (c *cycle) start(work func()) {
	c.started.Add(1)
	c.work.Go(func() {
		defer c.started.Done()
		work()
	})
}

func (c *cycle) noteBusy(why string) { c.busy.Store(&why) }

// begin observes both clusters, and checks that the standby may follow.
func (c *cycle) begin(ctx context.Context, working map[string]bool) (err error) {
	c.standby, err = c.standbyNow(ctx)
	if err != nil {
		return fmt.Errorf("observing the standby: %w", err)
	}
	c.survey(ctx, working)
	if err := mayFollow(c.standby); err != nil {
		return err
	}
	c.primary, err = c.primarySince(ctx, time.Now())
	if err != nil {
		return fmt.Errorf("observing the primary, which needs a standby.role too: %w", err)
	}
	if err := c.checkPair(ctx); err != nil {
		return err
	}
	c.unreadableLogs = c.pair.unreadableLogs
	c.queues = map[peerID]func() (map[string]details, error){}
	for id, peer := range c.primary.Peers {
		c.queues[id] = sync.OnceValues(func() (map[string]details, error) {
			ctx, cancel := context.WithTimeout(ctx, askTimeout)
			defer cancel()
			return peer.Details(ctx)
		})
	}
	c.ends, err = c.logs.ask(ctx, c.primary)
	return err
}

// warnEvery is the time between two calls of Options.Warnings, which depend on points.
const warnEvery = 10 * time.Second

// survey reports what the standby has. It needs no primary.
func (c *cycle) survey(ctx context.Context, working map[string]bool) {
	c.board.update(func(s *Status) { s.Phase = c.standby.phase })
	for _, copied := range c.standby.followed() {
		if !working[copied.Name] {
			c.adopt(ctx, c.collection(copied.Name), c.standby)
		}
	}
	if c.Warnings != nil && time.Since(c.pair.warned) >= min(warnEvery, c.AuditEvery) {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		warnings := c.Warnings(ctx, c.standby.Leader)
		c.board.update(func(s *Status) { s.Warnings = warnings })
		c.pair.warned = time.Now()
	}
}

// handleOrphans keeps the copies of collections that the primary has deleted, because that may have been a mistake. The
// exception is the collection of the tokens: as long as its copy exists, revoked tokens work on the standby.
func (c *cycle) handleOrphans(ctx context.Context) error {
	var failed error
	for _, copied := range c.standby.followed() {
		if c.primary.has(copied.Name) {
			continue
		}
		if !deletesCopy(copied.Name, c.standby, c.primary) {
			why := errors.New("the primary no longer has it" + byRejoin + copied.Name + " deletes the copy")
			c.board.conclude(copied.Name, haltError{why})
			continue
		}
		deleting, cancel := context.WithTimeout(ctx, askTimeout)
		failed = errors.Join(failed, c.standby.Leader.DeleteCollection(deleting, copied.Name))
		cancel()
	}
	return failed
}

// copyAliases sends one request for each alias, because the server stops a list at its first error. It goes on after an
// error, and returns the first. No alias is newer than the points that it leads to.
func (c *cycle) copyAliases(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	obsolete, set := aliasChanges(c.standby.aliases, c.primary.aliases, c.board.copiedUntil(c.pair.aliasesSince))
	var failed error
	for _, alias := range obsolete {
		err := c.standby.Leader.DeleteAlias(ctx, alias)
		if failed == nil {
			failed = err
		}
	}
	for alias, collection := range set {
		err := c.standby.Leader.SetAliases(ctx, map[string]string{alias: collection})
		if failed == nil {
			failed = err
		}
	}
	return failed
}

package standby

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// observationLife is how long an observation of the primary is used. Recovery points have the time of the observation.
const observationLife = 15 * time.Second

// cycle is one pass over all collections.
type cycle struct {
	*Follower
	standby, primary observation
	// at is the time of the last observation in which the primary had no shard that the current collection's copy lacks.
	at time.Time
	// final is true while clients wait for a promotion. Then there are no pauses and no spot checks.
	final bool
	// busy says why another cycle may find more, even if clients no longer write.
	busy string
	// report is the primary's, and objections are those to its collections and declarations.
	report     Report
	objections []objection
}

// run returns nil if every collection of the primary was copied.
func (c *cycle) run(ctx context.Context) error {
	aliases, err := c.begin(ctx)
	c.board.setProblem(err)
	if err != nil {
		return err
	}
	failed := c.handleOrphans(ctx)
	copied := map[string]bool{}
	for _, name := range c.primary.lasting() {
		err := c.copyCollection(ctx, name)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		c.board.conclude(name, err)
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("collection %s: %w", name, err))
			continue
		}
		copied[name] = true
	}
	err = c.copyAliases(ctx, aliases, copied)
	c.board.setProblem(err)
	return errors.Join(failed, err)
}

// begin observes both clusters, checks that the standby may follow, and returns the primary's aliases.
func (c *cycle) begin(ctx context.Context) (aliases map[string]string, err error) {
	c.standby, err = observe(ctx, c.Standby)
	if err != nil {
		return nil, fmt.Errorf("observing the standby: %w", err)
	}
	c.survey(ctx)
	if err := mayFollow(c.standby); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	aliases, err = c.observePrimary(ctx)
	if err != nil {
		return nil, fmt.Errorf("observing the primary, which needs a standby.role too: %w", err)
	}
	if err := checkPair(c.standby, c.primary, c.Versions); err != nil {
		return nil, err
	}
	if err := requireFeature(ctx, c.standby, c.primary); err != nil {
		return nil, err
	}
	if err := c.review(ctx); err != nil {
		return nil, err
	}
	c.board.list(c.standby, c.primary)
	if err := c.storeUncopied(ctx); err != nil {
		return nil, err
	}
	if c.standby.phase == "" {
		return aliases, c.setPhase(ctx, c.standby, Following)
	}
	return aliases, nil
}

// storeUncopied tells backups which collections the standby lacks. It has to precede the advance of any recovery point,
// because a backup takes its time from the copies that exist.
func (c *cycle) storeUncopied(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	stored, err := c.standby.Leader.Metadata(ctx, marks.Uncopied)
	if err != nil {
		return err
	}
	uncopied := slices.DeleteFunc(c.primary.lasting(), c.standby.has)
	if slices.Equal(uncopied, marks.UncopiedNames(stored, c.standby.has)) {
		return nil
	}
	return c.standby.Leader.SetMetadata(ctx, marks.Uncopied, encode(uncopied))
}

// requireFeature returns an error if the servers of either cluster have failed the check of the standby.
func requireFeature(ctx context.Context, standby, primary observation) error {
	if err := features.Standby.Require(ctx, standby.Leader, standby.versions...); err != nil {
		return fmt.Errorf("on the standby: %w", err)
	}
	if err := features.Standby.Require(ctx, primary.Leader, primary.versions...); err != nil {
		return fmt.Errorf("on the primary: %w", err)
	}
	return nil
}

// observePrimary reads the aliases first, so that no alias is newer than the points that it leads to.
func (c *cycle) observePrimary(ctx context.Context) (map[string]string, error) {
	majority, err := c.Primary.Majority(ctx)
	if err != nil {
		return nil, err
	}
	aliases, err := majority.Leader.Aliases(ctx)
	if err != nil {
		return nil, err
	}
	c.primary, err = observe(ctx, c.Primary)
	return aliases, err
}

// survey reports what the standby has. It needs no primary.
func (c *cycle) survey(ctx context.Context) {
	c.board.update(func(s *Status) { s.Phase = c.standby.phase })
	for _, copied := range c.standby.followed() {
		c.board.setShards(copied)
		for _, s := range shardsOf(copied) {
			c.surveyShard(ctx, s)
		}
	}
	if c.Warnings != nil {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		warnings := c.Warnings(ctx, c.standby.Leader)
		c.board.update(func(s *Status) { s.Warnings = warnings })
	}
}

func (c *cycle) surveyShard(ctx context.Context, s shardName) {
	copies, err := c.changeable(ctx, s)
	if halted(err) {
		c.board.conclude(s.collection, fmt.Errorf("%s: %w", s, err))
	}
	_, has, known := copies.newest(c.record(c.standby, s))
	if known || err == nil {
		c.board.setPoint(s, has.RecoveryPoint)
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

var errRedefined = errors.New("its definition changed on the primary during the cycle")

// observeAgain renews the observation of the primary. It fails if the shards of a collection no longer fit its copy.
func (c *cycle) observeAgain(ctx context.Context, collection string) error {
	now, err := observe(ctx, c.Primary)
	if err != nil {
		return err
	}
	if err := checkPair(c.standby, now, c.Versions); err != nil {
		return err
	}
	before := c.primary.collections[collection]
	c.primary = now
	if err := c.storeUncopied(ctx); err != nil {
		return err
	}
	if !compatible(before, now.collections[collection]) {
		return errRedefined
	}
	// The copy lacks the points of a new shard key, so its recovery point must not advance then.
	if len(now.collections[collection].Shards) == len(c.standby.collections[collection].Shards) {
		c.at = now.at
	}
	return nil
}

// copyCollection goes on after a shard that fails, and returns the first such error.
func (c *cycle) copyCollection(ctx context.Context, name string) error {
	c.board.begin(name)
	if err := c.define(ctx, name); err != nil {
		return err
	}
	c.reportDropped(ctx, name)
	c.board.setShards(c.standby.collections[name])
	c.at = c.primary.at
	c.board.setDefined(name, c.at)
	shards := shardsOf(c.standby.collections[name])
	check := c.chooseSpotCheck(name, shards)
	var failed error
	for _, s := range shards {
		if err := c.prepareShard(ctx, name); err != nil {
			return err
		}
		rec, err := c.copyShardTwice(ctx, s, s == check.shard && !c.final)
		switch {
		case err == nil:
			c.board.setPoint(s, rec.Is.RecoveryPoint)
		case halted(err), errors.Is(err, errRedefined):
			return fmt.Errorf("%s: %w", s, err)
		case failed == nil:
			failed = fmt.Errorf("%s: %w", s, err)
		}
	}
	return failed
}

// prepareShard keeps the limit of the bandwidth, and renews an old observation.
func (c *cycle) prepareShard(ctx context.Context, collection string) error {
	if !c.final {
		if err := wait.Sleep(ctx, time.Until(c.pauseUntil)); err != nil {
			return err
		}
	}
	if time.Since(c.primary.at) > observationLife {
		return c.observeAgain(ctx, collection)
	}
	return nil
}

// copyShardTwice tries again if the consensus of the primary has moved on. The second attempt has an immutable baseline,
// which holds whatever the consensus does.
func (c *cycle) copyShardTwice(ctx context.Context, s shardName, checked bool) (record, error) {
	firstAttempt := c.copyShard
	if checked {
		firstAttempt = c.copyChecked
	}
	rec, err := firstAttempt(ctx, s)
	if errors.Is(err, errChanged) {
		return c.copyShard(ctx, s)
	}
	return rec, err
}

// copyAliases sends one request for each alias, because the server stops a list at its first error. It goes on after an
// error, and returns the first.
func (c *cycle) copyAliases(ctx context.Context, onPrimary map[string]string, copied map[string]bool) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	onStandby, err := c.standby.Leader.Aliases(ctx)
	if err != nil {
		return err
	}
	obsolete, set := aliasChanges(onStandby, onPrimary, copied)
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

package standby

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// pair is what the cycles remember of both clusters as a whole.
type pair struct {
	// checked has the serials of the observations that have passed checkPair.
	checked        [2]uint64
	unreadableLogs error
	// report is the primary's, and objections are those to its collections and declarations.
	report     Report
	objections []objection
	counts     countHistory
	// aliases are the primary's, and aliasesSince is when they were first seen.
	aliases      map[string]string
	aliasesSince time.Time
	// audited is the last shard of the audit.
	audited           shardName
	lastAudit, warned time.Time
}

func (c *cycle) serials() [2]uint64 { return [2]uint64{c.standby.serial, c.primary.serial} }

// checkPair does what has to precede the copies, unless the observations are those of the last cycle.
func (c *cycle) checkPair(ctx context.Context) error {
	if err := mayPair(c.standby, c.primary, c.Versions); err != nil || c.pair.checked == c.serials() {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if err := requireFeature(ctx, c.standby, c.primary); err != nil {
		return err
	}
	if err := c.checkLogs(ctx); err != nil {
		return err
	}
	if err := c.review(ctx); err != nil {
		return err
	}
	if c.pair.aliasesSince.IsZero() || !maps.Equal(c.pair.aliases, c.primary.aliases) {
		c.pair.aliases, c.pair.aliasesSince = c.primary.aliases, c.primary.at
	}
	c.board.list(c.standby, c.primary)
	maps.DeleteFunc(c.copies, func(name string, copied *collection) bool {
		return !c.standby.has(name) && !c.primary.has(name) && !copied.working.Load()
	})
	if err := c.storeUncopied(ctx); err != nil {
		return err
	}
	if err := copyTerm(ctx, c.standby, c.primary); err != nil {
		return err
	}
	if c.standby.phase == "" {
		if err := c.setPhase(ctx, c.standby, Following); err != nil {
			return err
		}
	}
	c.pair.checked = c.serials()
	return nil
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

// checkLogs finds out whether the entries of the primary's WALs can be followed.
func (c *cycle) checkLogs(ctx context.Context) error {
	if features.Changes.Tested(c.primary.versions...) {
		c.pair.unreadableLogs = nil
		return nil
	}
	report, err := features.Load(ctx, c.primary.Leader)
	if err != nil {
		return fmt.Errorf("on the primary: %w", err)
	}
	c.pair.unreadableLogs = report.For(c.primary.versions...).Err(features.Changes)
	return nil
}

// storeUncopied tells backups which collections the standby lacks. It has to precede the advance of any recovery point,
// because a backup takes its time from the copies that exist.
func (c *cycle) storeUncopied(ctx context.Context) error {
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

package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// comparer compares all points of a copy with a new source, some pages in each cycle, and copies those that differ. The
// source has applied the entries before the copy's position.
type comparer struct {
	source
	*pass
}

const (
	// finalTurn is how long a cycle compares while clients wait for a promotion.
	finalTurn = 10 * time.Second
	// digestBytes is about the size of a digest in an answer.
	digestBytes = 75
)

// run returns an error of the comparison only if something waits for it, because the log can be followed meanwhile.
func (c comparer) run(ctx context.Context) error {
	if !c.isDue() {
		return nil
	}
	err := c.takeTurn(ctx)
	r := c.shard.record()
	switch {
	case err == nil:
	case halted(err), errors.Is(err, clusterapi.ErrLogCut), ctx.Err() != nil:
		return err
	case c.cycle.skipsComparisons:
		return nil // the promotion warns of the shard
	case c.cycle.final:
		return fmt.Errorf("comparing it with its new source: %w (%s does without the comparison)", err, replicasFlag)
	case r.Suspect:
		return fmt.Errorf("comparing it with its new source: %w", err)
	default:
		c.cycle.Log.WarnContext(ctx, "comparing "+c.name.String()+" with its new source: "+err.Error(), c.name.field(), logfield.Error(err))
		c.cycle.board.countAudit("failed")
	}
	if r.Uncompared && !c.disputed {
		c.cycle.noteBusy(c.name.String() + " is being compared with its new source on the primary (" + replicasFlag + " does without that)")
	}
	return nil
}

func (c comparer) isDue() bool {
	switch r := c.shard.record(); {
	case !r.Uncompared:
		return false
	case c.cycle.final:
		// A suspect copy can lack points that every replica has, which no flag is meant to lose.
		return !c.cycle.skipsComparisons || r.Suspect
	}
	return c.restsIn != c.primary.serial
}

// takeTurn leaves half of the time to the clusters, and takes one shard after the other, unless clients wait.
func (c comparer) takeTurn(ctx context.Context) error {
	limit, length := c.cycle.comparing, c.cycle.Interval/2
	if c.cycle.final {
		// A dispute ends the promotion, so one from before a repair must not count.
		limit, length, c.ahead, c.disputed = c.cycle.reading, finalTurn, nil, false
	}
	turn, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	if !limit.TryAcquire(1) && limit.Acquire(turn, 1) != nil {
		return ctx.Err()
	}
	defer limit.Release(1)
	for {
		if err := c.comparePage(ctx); err != nil {
			return err
		}
		if !c.shard.record().Uncompared {
			c.cycle.Log.InfoContext(ctx, c.name.String()+" equals its new source", c.name.field())
			return nil
		}
		stops := c.disputed && (c.cycle.final || c.passed)
		if stops || turn.Err() != nil {
			return ctx.Err()
		}
	}
}

func (c comparer) comparePage(ctx context.Context) error {
	suspects, next, err := c.readDigests(ctx)
	if err != nil {
		return err
	}
	// Under writes, most pages have only such suspects.
	if suspects, err = c.unwritten(ctx, suspects); err != nil {
		return err
	}
	disputed := false
	err = c.readEach(ctx, suspects, func(asked []clusterapi.PointID, originals []clusterapi.Point) error {
		found, err := c.settle(ctx, asked, originals)
		disputed = disputed || found
		if err == nil && disputed && c.passed {
			return errDifferent
		}
		return err
	})
	if err != nil && !errors.Is(err, errDifferent) {
		return err
	}
	c.shard.change(func(r *record) { c.turnPage(r, next, disputed, c.primary.serial) })
	return nil
}

// readDigests returns the points of the next page whose digests differ, and where it ends.
func (c comparer) readDigests(ctx context.Context) (suspects []clusterapi.PointID, next *clusterapi.PointID, _ error) {
	copied, err := c.target().reader()
	if err != nil {
		return nil, nil, err
	}
	if err := c.cycle.awaitBudget(ctx, false); err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	points := clusterapi.DigestRange{Collection: c.name.collection, Shard: c.name.id, Offset: cmp.Or(c.ahead, c.shard.record().NextCompared)}
	var onPrimary, onStandby clusterapi.DigestPage
	var reading errgroup.Group
	reading.Go(func() (err error) {
		onPrimary, err = c.digestsOfSource(ctx, points)
		return err
	})
	reading.Go(func() (err error) {
		onStandby, _, err = compare.Digests(ctx, copied, points)
		return err
	})
	if err := reading.Wait(); err != nil {
		return nil, nil, err
	}
	suspects, next = differingDigests(onPrimary, onStandby)
	return suspects, next, nil
}

// digestsOfSource reads the points themselves if the primary's proxy or sidecar is of a release without that route.
func (c comparer) digestsOfSource(ctx context.Context, points clusterapi.DigestRange) (clusterapi.DigestPage, error) {
	asked := time.Now()
	page, err := c.reader().Digests(ctx, points)
	bytes := digestBytes * len(page.Points)
	if clusterapi.HasStatus(err, http.StatusForbidden, http.StatusNotFound) {
		page, bytes, err = compare.Digests(ctx, c.reader(), points)
	}
	c.count(asked, int64(bytes), false)
	return page, err
}

// settle copies those of some points that differ from the source's, unless another replica has them as the copy does.
func (c comparer) settle(ctx context.Context, asked []clusterapi.PointID, originals []clusterapi.Point) (disputed bool, _ error) {
	copied, err := c.target().reader()
	if err != nil {
		return false, err
	}
	copies, err := compare.Retrieve(ctx, copied, clusterapi.ShardName{Collection: c.name.collection, Shard: c.name.id}, asked, true)
	if err != nil {
		return false, err
	}
	differing := differingAmong(asked, copies, originals)
	wrong, err := c.unsupported(ctx, differing, copies)
	if err != nil {
		return false, err
	}
	if differing, err = c.unwritten(ctx, differing); err != nil {
		return false, err
	}
	wrong = slices.DeleteFunc(wrong, func(id clusterapi.PointID) bool { return !slices.Contains(differing, id) })
	return len(wrong) < len(differing), c.mend(ctx, wrong, len(missing(wrong, originals)) > 0)
}

// unsupported returns those of some points that no other Active replica has as the copy does. One that is away may have all.
func (c comparer) unsupported(ctx context.Context, ids []clusterapi.PointID, copies []clusterapi.Point) ([]clusterapi.PointID, error) {
	if len(c.primary.activeButAway(c.name)) > 0 {
		return nil, nil
	}
	ids = slices.Clone(ids)
	for _, peer := range c.primary.active(c.name) {
		if peer == c.peer {
			continue
		}
		var left []clusterapi.PointID
		err := c.job.source(peer).readEach(ctx, ids, func(asked []clusterapi.PointID, points []clusterapi.Point) error {
			left = append(left, differingAmong(asked, copies, points)...)
			return nil
		})
		if err != nil {
			return nil, err
		}
		ids = left
	}
	return ids, nil
}

// differingAmong returns the ids whose points differ between two reads, or that only one of them has.
func differingAmong(ids []clusterapi.PointID, one, other []clusterapi.Point) []clusterapi.PointID {
	versions := versionsOf([]clusterapi.Page{{Points: one}, {Points: other}})
	return slices.DeleteFunc(slices.Clone(ids), func(id clusterapi.PointID) bool { return allSame(versions[id]) })
}

func (c comparer) mend(ctx context.Context, wrong []clusterapi.PointID, deletes bool) error {
	if len(wrong) == 0 {
		return nil
	}
	c.shard.change(func(r *record) { r.Suspect = true })
	if deletes && !c.hasMost {
		if err := c.haltIfLost(ctx); err != nil {
			return err
		}
		c.hasMost = true
	}
	c.cycle.Log.WarnContext(ctx, c.name.String()+" gets points of its new source", "points", len(wrong), "example", wrong[0].String(), c.name.field())
	c.cycle.noteBusy(c.name.String() + " has changed")
	return c.copyPoints(ctx, c.shard.record().Logs[c.peer], wrong)
}

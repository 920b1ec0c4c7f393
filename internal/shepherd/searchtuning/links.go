package searchtuning

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

const (
	// wakeEvery is rare, because each change of a collection makes its next backup begin a new log.
	wakeEvery = time.Hour
	doubtFor  = 24 * time.Hour
)

// link gives the graphs of a collection the links that they lack.
func (r *round) link(ctx context.Context, c *collection) {
	if len(c.Unlinked) == 0 || len(c.Graphs) == 0 || marks.CheckWritable(c.described.Config) != nil {
		return
	}
	if !c.Certain && c.measureIsDue(time.Now()) {
		r.judge(ctx, c)
	}
	if !c.Certain {
		r.doubt(c)
		return
	}
	if err := r.rebuild(ctx, c); err != nil {
		r.notice("the graphs of collection %s lack the links of the indexes of %q, and their rebuild waits: %v", c.name, c.Unlinked, err)
	}
}

// doubt warns for a day of graphs about which nothing can be known. To rebuild them would be wrong for most.
func (r *round) doubt(c *collection) {
	switch {
	case c.unmeasured == nil:
	case time.Since(c.Since) > doubtFor:
		c.record = c.linked()
	default:
		r.warn("the recall of collection %s with filters on %q cannot be measured; if these indexes came after its points, "+
			"run shepherd rebuild-graphs %[1]s", c.name, c.Unlinked)
	}
}

// measureIsDue leaves a collection time to end the graph that it is building: an unfinished one is searched exactly.
func (c *collection) measureIsDue(now time.Time) bool {
	return now.Sub(c.measured) > measureEvery && (!c.activity.optimizing || now.Sub(c.Since) > measureEvery)
}

// judge tells by the recall whether graphs are older than an index.
func (r *round) judge(ctx context.Context, c *collection) {
	c.measured = time.Now()
	measured, err := c.measure(ctx, r.First())
	c.unmeasured = err
	switch {
	case err != nil:
		r.Log.InfoContext(ctx, "the recall with filters is unknown", "collection", c.name, "error", err)
	case measured.lacksLinks():
		c.Certain = true
	default:
		c.record = c.linked()
	}
}

func (r *round) rebuild(ctx context.Context, c *collection) error {
	if r.rebuilding != "" {
		return fmt.Errorf("collection %s is being rebuilt", r.rebuilding)
	}
	if err := r.look(ctx, c); err != nil || !c.Certain { // somebody may just have rebuilt it
		return err
	}
	if c.reindexed {
		return errors.New("further indexes may follow")
	}
	if err := checkRebuildable(c.described.Config); err != nil {
		return err
	}
	err := r.checkRebuild(ctx, c.name, c.described)
	if errors.Is(err, errAsleep) {
		r.wake(ctx, c)
	}
	if err != nil {
		return err
	}
	if err := r.sendOnce(ctx, c, collectionconfig.RebuildUpdate(c.described.Config)); err != nil {
		return err
	}
	r.rebuilding, c.building = c.name, true
	r.report(ctx, "GraphsRebuilding", "rebuilding the graphs of collection %s, which lack the links of the indexes of %q", c.name, c.Unlinked)
	return nil
}

// follow notes the end of a rebuild.
func (r *round) follow(ctx context.Context, c *collection) {
	if c.described.Config == nil {
		return
	}
	switch err := r.checkRebuild(ctx, c.name, c.described); {
	case err == nil, errors.Is(err, errUnindexed), collectionconfig.IndexingOff(c.described.Config):
		c.Rebuilding = false
		return
	case errors.Is(err, errAsleep): // a restart has interrupted it
		r.wake(ctx, c)
	default:
		r.rebuilding = c.name
	}
	r.notice("the graphs of collection %s are being rebuilt", c.name)
}

func (r *round) wake(ctx context.Context, c *collection) {
	if time.Since(c.woken) > wakeEvery && r.update(ctx, c.name, collectionconfig.WakeUpdate()) == nil {
		c.woken, r.rebuilding = time.Now(), c.name
		r.report(ctx, "OptimizersStarted", "started the optimizations of collection %s that waited for a write", c.name)
	}
}

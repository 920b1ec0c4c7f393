package searchtuning

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// wakeEvery is rare, because each change of a collection makes its next backup begin a new log.
const wakeEvery = time.Hour

// link gives the graphs of a collection the links that they lack.
func (r *round) link(ctx context.Context, c *collection) {
	if len(c.Unlinked) == 0 || len(c.Graphs) == 0 || marks.CheckWritable(c.described.Config) != nil {
		return
	}
	if c.measureIsDue(time.Now()) {
		r.judge(ctx, c)
	}
	if !c.Certain {
		r.doubt(c)
		return
	}
	if err := r.rebuild(ctx, c); err != nil {
		r.notice("the graphs of collection %s lack the links of the indexes of %q, and their rebuild waits: %v; "+
			"or pause the writers for a moment, and run shepherd rebuild-graphs %[1]s", c.name, c.Unlinked, err)
	}
}

// doubt warns for a day of graphs about which nothing can be known. To rebuild them would be wrong for most.
func (r *round) doubt(c *collection) {
	switch {
	case c.unmeasured == nil:
	case time.Since(c.Since) > forgetAfter:
		c.record = c.linked()
	default:
		r.warn("the recall of collection %s with filters on %q cannot be measured; if these indexes came after its points, "+
			"pause the writers for a moment, and run shepherd rebuild-graphs %[1]s", c.name, c.Unlinked)
	}
}

// measureIsDue leaves a collection time to become quiet, or to end the graph that it is building: an unfinished one is searched exactly.
func (c *collection) measureIsDue(now time.Time) bool {
	atOnce := !c.Certain && !c.activity.optimizing
	return now.Sub(c.measured) > measureEvery && (atOnce || now.Sub(c.Since) > measureEvery)
}

// judge measures the recall. A busy collection gets its links from its own merges, and so needs no rebuild.
func (r *round) judge(ctx context.Context, c *collection) {
	c.measured = time.Now()
	measured, err := c.measure(ctx, r.First())
	c.unmeasured = err
	switch {
	case err != nil:
		r.Log.InfoContext(ctx, "the recall with filters is unknown", "collection", c.name, "error", err)
	case c.Certain && measured.filtered >= enoughRecall:
		r.report(ctx, "RecallSuffices", "filters on %q find enough of the right hits in collection %s, so its graphs are not rebuilt", c.Unlinked, c.name)
		c.record = c.linked()
	case c.Certain || measured.lacksLinks():
		c.Certain = true
	default:
		c.record = c.linked()
	}
}

func (r *round) rebuild(ctx context.Context, c *collection) error {
	if r.rebuilding != "" {
		return fmt.Errorf("collection %s is being rebuilt", r.rebuilding)
	}
	if !r.isQuiet(c) {
		return errWritten
	}
	if err := r.look(ctx, c); err != nil || !c.Certain { // somebody may just have rebuilt it
		return err
	}
	rebuild, err := rebuildOf(c.name, c.described.Config)
	if err == nil {
		err = r.sendOnce(ctx, c, rebuild)
	}
	if errors.Is(err, errAsleep) {
		r.wake(ctx, c)
	}
	if err != nil {
		return err
	}
	r.rebuilding, c.building = c.name, true
	r.report(ctx, "GraphsRebuilding", "rebuilding the graphs of collection %s, which lack the links of the indexes of %q", c.name, c.Unlinked)
	return nil
}

// follow notes the end of a rebuild.
func (r *round) follow(ctx context.Context, c *collection) {
	asking, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	count, err := r.First().CountOptimizations(asking, c.name)
	switch {
	case err != nil || count.Rebuilding > 0:
		r.rebuilding = c.name
	case count.Queued == 0 || collectionconfig.IndexingOff(c.described.Config):
		c.Rebuilding = false
		return
	case count.Running == 0 && r.isQuiet(c): // a restart has interrupted it
		r.wake(ctx, c)
	}
	r.notice("the graphs of collection %s are being rebuilt", c.name)
}

func (r *round) wake(ctx context.Context, c *collection) {
	if time.Since(c.woken) > wakeEvery && r.send(ctx, wakeOf(c.name), c.still) == nil {
		c.woken, r.rebuilding = time.Now(), c.name
		r.report(ctx, "OptimizersStarted", "started the optimizations of collection %s that waited for a write", c.name)
	}
}

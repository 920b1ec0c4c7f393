package standby

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
)

// review puts the objections that need no comparison into the status. They stay there while the primary is away, so
// that a forced promotion can name them.
func (c *cycle) review(ctx context.Context) (err error) {
	c.report, err = readReport(ctx, c.primary.Leader)
	if err != nil {
		return fmt.Errorf("observing the primary: %w", err)
	}
	c.objections = slices.Concat(
		collectionObjections(c.standby, c.primary),
		declarationObjections(c.Declarations, c.report.Declarations),
	)
	first := unevenCounts(c.primary)
	var second replicaCounts
	if len(first) > 0 {
		second = c.countAgain(ctx)
	}
	c.board.setObjections(slices.Concat(c.objections, replicaObjections(c.primary, c.report, first, second)))
	return nil
}

// countAgainAfter is the time that a write gets to reach all replicas.
const countAgainAfter = 2 * time.Second

// countAgain returns nil after a failure, because a warning must not hold up the copies.
func (c *cycle) countAgain(ctx context.Context) replicaCounts {
	if wait.Sleep(ctx, countAgainAfter) != nil {
		return nil
	}
	primary, err := observe(ctx, c.Primary)
	if err != nil {
		return nil
	}
	return unevenCounts(primary)
}

// compareReplicas compares the Active replicas of each shard of the primary. The standby has a copy of one of them, and
// the rejoin that follows a promotion overwrites the others.
func compareReplicas(ctx context.Context, primary observation, report Report) ([]objection, error) {
	whole := comparedWhole(primary, report)
	var objections []objection
	for _, s := range primary.lastingShards() {
		objections = append(objections, awayObjections(primary, s)...)
		shard := compare.Shard{Collection: s.collection, ID: s.id, IDsOnly: !whole[s]}
		for _, peer := range primary.active(s) {
			shard.Replicas = append(shard.Replicas, primary.reader(peer, s))
		}
		if len(shard.Replicas) < 2 {
			continue
		}
		_, err := shard.Compare(ctx, func(compare.Difference) error { return errDifferent })
		switch {
		case errors.Is(err, errDifferent):
			objections = append(objections, replicasDiffer(s))
		case err != nil:
			return nil, fmt.Errorf("on the primary, %w (%s does without)", err, replicasFlag)
		}
	}
	return objections, nil
}

// errDifferent ends a comparison at its first difference.
var errDifferent = errors.New("the replicas differ")

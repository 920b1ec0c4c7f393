package standby

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
)

// review puts the objections that need no comparison into the status. They stay there while the primary is away, so
// that a forced promotion can name them.
func (c *cycle) review(ctx context.Context) (err error) {
	c.pair.report, err = readReport(ctx, c.primary.Leader)
	if err != nil {
		return fmt.Errorf("observing the primary: %w", err)
	}
	c.pair.objections = slices.Concat(
		collectionObjections(c.standby, c.primary),
		declarationObjections(c.Declarations, c.pair.report.Declarations),
	)
	counts := &c.pair.counts
	if c.primary.read.Sub(counts.read) >= countAgainAfter {
		*counts = countHistory{first: counts.second, second: unevenCounts(c.primary), read: c.primary.read}
	}
	c.board.setObjections(slices.Concat(c.pair.objections, replicaObjections(c.primary, c.pair.report, counts.first, counts.second)))
	return nil
}

// countAgainAfter is the time that a write gets to reach all replicas.
const countAgainAfter = 2 * time.Second

// countHistory has the uneven counts of two observations, the second of which was read at some time.
type countHistory struct {
	first, second replicaCounts
	read          time.Time
}

// compareReplicas compares the Active replicas of each shard in both clusters, after a cycle that has found nothing new. The
// standby has a copy of one replica of the primary, and the rejoin that follows a promotion overwrites the others. Points in
// which only the standby differs are copied again.
func (c *cycle) compareReplicas(ctx context.Context) ([]objection, error) {
	whole := comparedWhole(c.primary, c.pair.report)
	var objections []objection
	for _, name := range c.primary.lasting() {
		for _, s := range c.collection(name).all() {
			objections = append(objections, awayObjections(c.primary, s.shardName)...)
			a := auditor{c.jobOn(s, c.standby).source(s.record().Peer)}
			switch err := a.compareAll(ctx, whole[s.shardName]); {
			case errors.Is(err, errDifferent):
				objections = append(objections, replicasDiffer(s.shardName))
			case errors.Is(err, clusterapi.ErrTenantFilter):
				objections = append(objections, replicasUnread(s.shardName))
			case err != nil:
				return nil, fmt.Errorf("%s: %w (%s does without the comparison)", s.shardName, err, replicasFlag)
			}
		}
	}
	return objections, nil
}

// These end a comparison early.
var (
	errDifferent = errors.New("the replicas differ")
	errTooMany   = errors.New("too many points differ")
)

// mostMended bounds the points of a shard that are copied again one by one.
const mostMended = 100_000

func (a auditor) compareAll(ctx context.Context, contents bool) error {
	shard := compare.Shard{Collection: a.name.collection, ID: a.name.id, IDsOnly: !contents}
	for _, peer := range a.primary.active(a.name) {
		shard.Replicas = append(shard.Replicas, a.primary.reader(peer, a.name))
	}
	originals := len(shard.Replicas)
	// Otherwise the clusters may hide different points, and the copy is a snapshot from after the last write.
	if a.showsDeletes() {
		for _, peer := range a.standby.active(a.name) {
			shard.Replicas = append(shard.Replicas, a.standby.reader(peer, a.name))
		}
	}
	if len(shard.Replicas) < 2 {
		return nil
	}
	var differing []clusterapi.PointID
	counts, err := shard.Compare(ctx, func(d compare.Difference) error {
		if !allSame(d.Versions[:originals]) {
			return errDifferent
		}
		if differing = append(differing, d.ID); len(differing) > mostMended {
			return errTooMany
		}
		return nil
	})
	switch {
	case errors.Is(err, errTooMany):
		return a.mend(ctx, differing, true)
	case err != nil || len(differing) == 0:
		return err
	}
	return a.mend(ctx, differing, needsWholeCopy(len(differing), int(slices.Max(counts))))
}

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// keepUnfinished is how long the objects of a backup without a manifest stay.
const keepUnfinished = 7 * 24 * time.Hour

// PruneOptions configure Prune.
type PruneOptions struct {
	Policy retention.Policy
	// AcceptShrink names a backup that rightly has much less data than those before it.
	AcceptShrink catalog.ID
	DryRun       bool
	// Clusters limits the prune to the backups of a cluster, and of those that it has taken over. nil means all, each separately.
	Clusters []string
}

// Pruned is the result of Prune.
type Pruned struct {
	Kept int
	// Locked have expired, but object lock still protects them.
	Deleted, Locked []catalog.ID
	// Notes name the damaged backups, and the clusters whose backups were left alone.
	Notes []string
}

// Prune deletes the backups that have expired, and what failed backups have left.
func Prune(ctx context.Context, c catalog.Catalog, o PruneOptions) (p Pruned, err error) {
	backups, abandoned, err := o.inventory(ctx, c)
	if err != nil {
		return p, &retention.Doubt{Rule: "listing", Text: err.Error()}
	}
	if o.AcceptShrink != "" {
		i := slices.IndexFunc(backups, func(b retention.Backup) bool { return b.ID == string(o.AcceptShrink) })
		if i < 0 {
			return p, fmt.Errorf("there is no backup %s: shepherd backups lists them", o.AcceptShrink)
		}
		if backups[i].Accepted = true; !o.DryRun {
			if err := c.AcceptShrink(ctx, o.AcceptShrink); err != nil {
				return p, err
			}
		}
	}
	doomed, p, doubt := o.decide(backups, abandoned, time.Now(), c.Store.Skew())
	if o.DryRun {
		p.Deleted = doomed
		return p, doubt
	}
	for _, id := range doomed {
		switch err := c.Delete(ctx, id); {
		case errors.Is(err, store.ErrLocked):
			p.Locked = append(p.Locked, id)
		case err != nil:
			return p, err
		default:
			p.Deleted = append(p.Deleted, id)
		}
	}
	return p, doubt
}

// decide returns the backups to delete. A doubt about one cluster does not keep those of another.
func (o PruneOptions) decide(backups []retention.Backup, abandoned map[catalog.ID]catalog.Run, now time.Time, skew time.Duration) (doomed []catalog.ID, p Pruned, doubt error) {
	expired, doubts := o.Policy.ExpiredByCluster(backups, now, skew)
	// Backups without a name that go on beside those of this cluster are of another one, with a retention of its own.
	first := slices.IndexFunc(backups, func(b retention.Backup) bool { return b.Cluster != "" && slices.Contains(o.Clusters, b.Cluster) })
	shared := first >= 0 && slices.ContainsFunc(backups[first:], func(b retention.Backup) bool { return b.Cluster == "" && !b.Unknown })
	expired = slices.DeleteFunc(expired, func(b retention.Backup) bool { return !o.covers(b.Cluster) || shared && b.Cluster == "" })
	counts, latest := map[string]int{}, ""
	for _, b := range backups {
		if counts[b.Cluster]++; !o.covers(b.Cluster) {
			continue
		}
		latest = cmp.Or(b.Cluster, latest)
		if b.Problem != "" {
			p.Notes = append(p.Notes, fmt.Sprintf("backup %s has a problem (%s)", b.ID, b.Problem))
		}
	}
	doubt = doubts[latest]
	for _, cluster := range slices.Sorted(maps.Keys(counts)) {
		switch other, has := errors.AsType[*retention.Doubt](doubts[cluster]); {
		case !o.covers(cluster):
			p.Notes = append(p.Notes, fmt.Sprintf("%d are of cluster %s, and stay without --take-over (backup.takeOver)", counts[cluster], cluster))
		case cluster == latest || !has:
		case other.Rule != "stale" && o.Clusters == nil:
			doubt = errors.Join(doubt, fmt.Errorf("of cluster %s, %w", cmp.Or(cluster, "-"), other))
		default: // an error about a deleted cluster would never end
			p.Notes = append(p.Notes, fmt.Sprintf("of cluster %s, %s", cmp.Or(cluster, "-"), doubts[cluster]))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(abandoned)) {
		// Without any manifest, the objects may be all that is left of a cluster.
		cluster := cmp.Or(o.owner(abandoned[id].Cluster), latest)
		if o.covers(cluster) && counts[cluster] > 0 && doubts[cluster] == nil && now.Sub(id.Time()) >= keepUnfinished {
			doomed = append(doomed, id)
		}
	}
	for _, b := range expired {
		doomed = append(doomed, catalog.ID(b.ID))
	}
	p.Kept = len(backups) - len(expired)
	return doomed, p, doubt
}

func (o PruneOptions) covers(cluster string) bool {
	return o.Clusters == nil || cluster == "" || slices.Contains(o.Clusters, cluster)
}

// owner returns one name for a cluster and those that it has taken over.
func (o PruneOptions) owner(cluster string) string {
	if cluster != "" && slices.Contains(o.Clusters, cluster) {
		return cmp.Or(o.Clusters...)
	}
	return cluster
}

func (o PruneOptions) inventory(ctx context.Context, c catalog.Catalog) (backups []retention.Backup, abandoned map[catalog.ID]catalog.Run, err error) {
	if abandoned, err = c.Abandoned(ctx); err != nil {
		return nil, nil, err
	}
	list, err := c.List(ctx)
	for _, b := range list {
		backups = append(backups, retention.Backup{
			ID: string(b.ID), At: b.Started, Points: b.Points, Problem: b.Problem(), Verified: b.Fingerprinted, Accepted: b.Accepted,
			Unknown: b.Invalid != "", Partial: b.Failed > 0, Cluster: o.owner(b.Cluster),
		})
	}
	return backups, abandoned, err
}

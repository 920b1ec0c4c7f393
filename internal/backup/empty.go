package backup

import (
	"context"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

// This file keeps the empty or nearly empty collections of a reinstalled release from hiding the backups of the lost one.

// refuseEmpty returns ErrEmpty for a cluster without points whose first backup would follow those of another cluster.
func (t *taker) refuseEmpty(ctx context.Context, runs map[catalog.ID]catalog.Run, cluster string, sources []source) error {
	if !followsAnother(runs, cluster) {
		return nil
	}
	for _, s := range sources {
		if !t.isEmpty(ctx, s) {
			return nil
		}
	}
	return fmt.Errorf("the cluster has no points yet, and the prefix has backups of another one, so %w", ErrEmpty)
}

// followsAnother reports whether there are backups, and none of them is of this cluster.
func followsAnother(runs map[catalog.ID]catalog.Run, cluster string) bool {
	follows := false
	for _, run := range runs {
		if run.Finished && run.Cluster == cluster {
			return false
		}
		follows = follows || run.Finished
	}
	return follows
}

// isEmpty is false in doubt, because a needless backup is better than a missing one.
func (j Job) isEmpty(ctx context.Context, s source) bool {
	if s.failure != nil {
		return false
	}
	if len(s.Shards) == 0 {
		return true
	}
	var page clusterapi.Page
	err := j.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) (err error) {
		page, err = m.Leader.Scroll(ctx, s.Name, clusterapi.ScrollRequest{Limit: 1})
		return err
	})
	return err == nil && len(page.Points) == 0
}

// pick returns the backup to restore into a cluster, and warnings about that choice. It takes one without points in the
// wanted collections only if no other has any.
func (o RestoreOptions) pick(list catalog.Backups, destination string, read contentsOf) (catalog.Backup, []string) {
	b, notes := o.pickNewest(list, destination, read)
	if points, known := o.wantedPoints(b, read); points > 0 || !known {
		return b, notes
	}
	filled := slices.DeleteFunc(slices.Clone(list), func(other catalog.Backup) bool {
		points, _ := o.wantedPoints(other, read)
		return points == 0 || other.Problem() != ""
	})
	if len(filled) == 0 {
		return b, notes
	}
	chosen, notes := o.pickNewest(filled, destination, read)
	return chosen, append(notes, fmt.Sprintf("backup %s is skipped, because it has no points to restore: --backup chooses it", b.ID))
}

// checkSuccessor refuses a backup of a cluster that has never had half of the points of one that it follows. Applications
// write to a reinstalled release at once, so that its backups are not empty, and only an operator knows which is meant.
func (o RestoreOptions) checkSuccessor(list catalog.Backups, chosen catalog.Backup, read contentsOf) error {
	own := slices.DeleteFunc(slices.Clone(list), func(b catalog.Backup) bool { return b.Cluster != chosen.Cluster })
	for _, last := range lastOfPredecessors(list, chosen.Cluster) {
		before, _ := o.wantedPoints(last, read)
		refilled := func(b catalog.Backup) bool {
			points, known := o.wantedPoints(b, read)
			return !known || 2*points >= before
		}
		if refilled(chosen) || slices.ContainsFunc(own, refilled) {
			continue
		}
		return fmt.Errorf("cluster %s has the newest backup, but has never had half of the %d points of cluster %s before it, "+
			"as after a reinstall: choose one with --cluster", chosen.Cluster, before, last.Cluster)
	}
	return nil
}

// lastOfPredecessors returns the last sound backup of each cluster that has taken none since a cluster took its first.
func lastOfPredecessors(list catalog.Backups, cluster string) (last catalog.Backups) {
	first := slices.IndexFunc(list, func(b catalog.Backup) bool { return b.Cluster == cluster })
	seen := list[first:].Clusters()
	for _, b := range slices.Backward(list[:first]) {
		sound := b.Problem() == "" && b.Failed == 0
		if sound && b.Cluster != "" && !slices.Contains(seen, b.Cluster) {
			last = append(last, b)
			seen = append(seen, b.Cluster)
		}
	}
	return last
}

// wantedPoints counts the points that a restore takes from a backup. They are unknown if the backup cannot be read, or
// lacks a collection that is named.
func (o RestoreOptions) wantedPoints(b catalog.Backup, read contentsOf) (points int64, known bool) {
	if len(o.Collections)+len(o.Exclude) == 0 {
		return b.Points, b.Invalid == ""
	}
	contents := read(b)
	if len(contents.Collections) == 0 || !contents.HasAll(o.Collections...) {
		return 0, false
	}
	for _, c := range contents.Collections {
		if o.wants(c.Name) {
			own, _ := Target{Collection: c}.Size()
			points += own
		}
	}
	return points, true
}

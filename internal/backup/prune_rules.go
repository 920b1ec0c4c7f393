package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
)

// This file decides which backups a prune deletes. Package retention says which have expired.

// keepUnfinished is how long the objects of a backup without a manifest stay.
const keepUnfinished = 7 * 24 * time.Hour

// inventory is what a store has.
type inventory struct {
	// backups are in order of time, the oldest first.
	backups []retention.Backup
	// abandoned are the runs that never had a manifest.
	abandoned map[catalog.ID]catalog.Run
	// incremental has the backups and runs of the format v2.
	incremental map[catalog.ID]bool
}

// counts returns the number of backups of each cluster.
func (in inventory) counts() map[string]int {
	counts := map[string]int{}
	for _, b := range in.backups {
		counts[b.Cluster]++
	}
	return counts
}

// decide returns the backups to delete. A doubt about one cluster does not keep those of another.
func (o PruneOptions) decide(in inventory, now time.Time, skew time.Duration) (doomed []catalog.ID, p Pruned, doubt error) {
	expired, doubts := o.Policy.ExpiredByCluster(in.backups, now, skew)
	expired = o.own(expired, in.backups)
	doomed = o.leftovers(in, doubts, now)
	for _, b := range expired {
		doomed = append(doomed, catalog.ID(b.ID))
	}
	p.Kept = len(in.backups) - len(expired)
	p.Notes, doubt = o.explain(in, doomed, doubts)
	return doomed, p, doubt
}

// own returns those of the expired backups that this prune is responsible for.
func (o PruneOptions) own(expired, all []retention.Backup) []retention.Backup {
	shared := o.sharedWithUnnamed(all)
	return slices.DeleteFunc(expired, func(b retention.Backup) bool {
		ofTheOther := shared && b.Cluster == ""
		return ofTheOther || !o.covers(b.Cluster)
	})
}

// sharedWithUnnamed reports whether backups that name no cluster go on after this cluster has begun to name itself. They
// are then of another cluster, which runs an earlier release and has a retention of its own.
func (o PruneOptions) sharedWithUnnamed(backups []retention.Backup) bool {
	begun := false
	for _, b := range backups {
		if o.names(b.Cluster) {
			begun = true
		}
		if begun && b.Cluster == "" && !b.Unknown {
			return true
		}
	}
	return false
}

// leftovers returns the abandoned runs whose objects are deleted.
func (o PruneOptions) leftovers(in inventory, doubts map[string]error, now time.Time) []catalog.ID {
	var doomed []catalog.ID
	counts, latest := in.counts(), o.latestCluster(in.backups)
	for _, id := range slices.Sorted(maps.Keys(in.abandoned)) {
		cluster := cmp.Or(o.owner(in.abandoned[id].Cluster), latest)
		// Without a sound backup, the objects may be all that is left of a cluster.
		backedUp := counts[cluster] > 0 && doubts[cluster] == nil
		old := now.Sub(id.Time()) >= keepUnfinished
		if o.covers(cluster) && backedUp && old {
			doomed = append(doomed, id)
		}
	}
	return doomed
}

// latestCluster returns the cluster of the newest covered backup that names one, or "".
func (o PruneOptions) latestCluster(backups []retention.Backup) string {
	for _, b := range slices.Backward(backups) {
		if b.Cluster != "" && o.covers(b.Cluster) {
			return b.Cluster
		}
	}
	return ""
}

// explain returns the notes of a prune, and the doubts for which it fails.
func (o PruneOptions) explain(in inventory, doomed []catalog.ID, doubts map[string]error) (notes []string, doubt error) {
	for _, b := range in.backups {
		stays := o.covers(b.Cluster) && !slices.Contains(doomed, catalog.ID(b.ID))
		if stays && b.Problem != "" {
			notes = append(notes, fmt.Sprintf("backup %s has a problem (%s)", b.ID, b.Problem))
		}
	}
	counts, latest := in.counts(), o.latestCluster(in.backups)
	doubt = doubts[latest]
	for _, cluster := range slices.Sorted(maps.Keys(counts)) {
		if !o.covers(cluster) {
			notes = append(notes, fmt.Sprintf("%d are of cluster %s, and stay without --take-over (backup.takeOver)", counts[cluster], cluster))
			continue
		}
		other, inDoubt := errors.AsType[*retention.Doubt](doubts[cluster])
		if cluster == latest || !inDoubt {
			continue
		}
		// The backups of a deleted cluster stay stale, so an error about them would never end.
		if other.Rule == "stale" || o.Clusters != nil {
			notes = append(notes, fmt.Sprintf("of cluster %s, %s", cmp.Or(cluster, "-"), doubts[cluster]))
			continue
		}
		doubt = errors.Join(doubt, fmt.Errorf("of cluster %s, %w", cmp.Or(cluster, "-"), other))
	}
	return notes, doubt
}

// names reports whether the options name a cluster.
func (o PruneOptions) names(cluster string) bool {
	return cluster != "" && slices.Contains(o.Clusters, cluster)
}

// covers reports whether the prune considers the backups of a cluster.
func (o PruneOptions) covers(cluster string) bool {
	return o.Clusters == nil || cluster == "" || o.names(cluster)
}

// owner returns one name for a cluster and those that it has taken over.
func (o PruneOptions) owner(cluster string) string {
	if o.names(cluster) {
		return cmp.Or(o.Clusters...)
	}
	return cluster
}

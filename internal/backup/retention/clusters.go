package retention

import (
	"slices"
	"time"
)

// ExpiredByCluster is Expired for the backups of each cluster separately. It also returns the doubt of each cluster that has one.
//
// Backups without a cluster may be of any, so one expires only if it does in the history of each. If they go on beside those
// of a cluster, they are of another one, which runs an earlier release.
func (p Policy) ExpiredByCluster(backups []Backup, now time.Time, skew time.Duration) (expired []Backup, doubts map[string]error) {
	histories := map[string][]Backup{}
	for _, b := range backups {
		if b.Cluster != "" {
			histories[b.Cluster] = append(histories[b.Cluster], b)
		}
	}
	unnamed := where(backups, func(b Backup) bool { return b.Cluster == "" })
	alone := len(histories) == 0
	for cluster, own := range histories {
		if slices.ContainsFunc(unnamed, func(b Backup) bool { return !b.Unknown && b.At.After(own[0].At) }) {
			alone = true
		} else {
			histories[cluster] = where(backups, func(b Backup) bool { return b.Cluster == "" || b.Cluster == cluster })
		}
	}
	if alone {
		histories[""] = unnamed
	}
	kept, doubts := map[string]bool{}, map[string]error{}
	for cluster, history := range histories {
		ids, doubt := p.Expired(history, now, skew)
		if doubt != nil {
			doubts[cluster] = doubt
		}
		for _, b := range history {
			kept[b.ID] = kept[b.ID] || !slices.Contains(ids, b.ID)
		}
	}
	return where(backups, func(b Backup) bool { return !kept[b.ID] }), doubts
}

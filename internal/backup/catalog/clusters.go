package catalog

import "slices"

// Of returns the backups of some clusters, and those before them that name none. Later ones that name none are of a
// cluster that runs an earlier release, unless their manifest is invalid.
func (l Backups) Of(clusters ...string) Backups {
	var own Backups
	begun := false
	for _, b := range l {
		if b.Cluster == "" {
			if !begun || b.Invalid != "" {
				own = append(own, b)
			}
			continue
		}
		if slices.Contains(clusters, b.Cluster) {
			own = append(own, b)
			begun = true
		}
	}
	return own
}

// Clusters returns the clusters that the backups name, that of the newest backup first.
func (l Backups) Clusters() (clusters []string) {
	for _, b := range slices.Backward(l) {
		if b.Cluster != "" && !slices.Contains(clusters, b.Cluster) {
			clusters = append(clusters, b.Cluster)
		}
	}
	return clusters
}

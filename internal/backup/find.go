package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// candidates returns the backups that the options can mean: at least one.
func (j Job) candidates(ctx context.Context, o RestoreOptions) (catalog.Backups, error) {
	list, err := j.Catalog.ListOnly(ctx, o.ID)
	if err != nil {
		return nil, err
	}
	fitting := slices.DeleteFunc(slices.Clone(list), func(b catalog.Backup) bool {
		return !o.At.IsZero() && cmp.Or(b.Ended, b.Started).After(o.At) || o.Cluster != "" && b.Cluster != o.Cluster
	})
	switch {
	case len(fitting) > 0:
		return fitting, nil
	case len(list) > 0:
		return nil, fmt.Errorf("%s: there is no such backup: they go from %s to %s, and shepherd backups lists them", j.Catalog.Store, list[0].ID, list[len(list)-1].ID)
	case o.ID != "":
		return nil, fmt.Errorf("%s: there is no backup %s: shepherd backups lists them", j.Catalog.Store, o.ID)
	default:
		return nil, fmt.Errorf("%s: there is no backup: check the bucket and the prefix", j.Catalog.Store)
	}
}

// ofOneCluster returns the backups of the destination if it has any, or else those of the cluster with the newest one.
func ofOneCluster(list catalog.Backups, destination string) (_ catalog.Backups, notes []string) {
	clusters := list.Clusters()
	if len(clusters) == 0 {
		return list, nil
	}
	chosen := clusters[max(0, slices.Index(clusters, destination))]
	own := list.Of(chosen)
	if len(own) < len(list) {
		notes = append(notes, fmt.Sprintf("the prefix has backups of several clusters, and %s is taken: --cluster or --backup chooses another", chosen))
	}
	return own, notes
}

// newestUsable returns the newest backup that is not damaged, and why it skips newer ones; if all are, the newest. It skips a partial
// one only for another that has the wanted collections. It does not skip an invalid manifest, whose cause may be a wrong key.
func (j Job) newestUsable(ctx context.Context, list catalog.Backups, o RestoreOptions) (chosen catalog.Backup, notes []string) {
	var lacks, skipped []string
	chosen = list[len(list)-1]
	for _, b := range slices.Backward(list) {
		if b.Problem() != "" && b.Invalid == "" {
			skipped = append(skipped, fmt.Sprintf("the newer backup %s is skipped (%s)", b.ID, b.Problem()))
			continue
		}
		if lacks == nil && b.Failed == 0 {
			return b, skipped
		}
		contents, _ := j.Catalog.Contents(ctx, b, o.Identities) // the plan reports an error
		absent := func(name string) bool {
			return !slices.ContainsFunc(contents.Collections, func(c catalog.Collection) bool { return c.Name == name })
		}
		if o.lacking(contents) == nil && !slices.ContainsFunc(lacks, absent) {
			return b, skipped
		}
		if lacks == nil {
			chosen, notes, lacks = b, skipped, o.lacking(contents)
			skipped = append(skipped, fmt.Sprintf("the newer backup %s is partial, and lacks %v: with --exclude, it restores the others", b.ID, lacks))
		}
	}
	return chosen, notes
}

// ToVerify returns the newest backup, and the newest of each other cluster if that has no result yet. A verification does not
// know its cluster, so it leaves out those that are encrypted or signed for others.
func (j Job) ToVerify(ctx context.Context, identities archive.Identities) (ids []catalog.ID, err error) {
	list, err := j.candidates(ctx, RestoreOptions{})
	if err != nil {
		return nil, err
	}
	for _, cluster := range list.Clusters() {
		own := list.Of(cluster)
		b := own[len(own)-1]
		if _, err := j.Catalog.Contents(ctx, b, identities); b.Invalid == "" && !errors.Is(err, archive.ErrIdentity) && (ids == nil || b.Verification == nil || b.Verification.Inconclusive) {
			ids = append(ids, b.ID)
		}
	}
	if ids == nil {
		ids = append(ids, list[len(list)-1].ID)
	}
	return slices.Compact(ids), nil
}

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

// This file decides which backup a restore or a verification takes.

// candidates returns the backups that the options can mean: at least one.
func (j Job) candidates(ctx context.Context, o RestoreOptions) (catalog.Backups, error) {
	list, err := j.Catalog.Overview(ctx, o.ID)
	if err != nil {
		return nil, err
	}
	fitting, err := o.fitting(list)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", j.Catalog.Store, err)
	}
	return fitting, nil
}

// fitting returns the backups of the wanted time and cluster, or an error if there is none.
func (o RestoreOptions) fitting(list catalog.Backups) (catalog.Backups, error) {
	fitting := slices.DeleteFunc(slices.Clone(list), func(b catalog.Backup) bool {
		tooLate := !o.At.IsZero() && b.LastWrite().After(o.At)
		ofAnother := o.Cluster != "" && b.Cluster != o.Cluster
		return tooLate || ofAnother
	})
	// A standby that no longer follows goes on taking backups, which must not pass for the newest.
	slices.SortStableFunc(fitting, func(a, b catalog.Backup) int {
		return cmp.Or(a.RecoveryPoint(), a.Started).Compare(cmp.Or(b.RecoveryPoint(), b.Started))
	})
	switch {
	case len(fitting) > 0:
		return fitting, nil
	case len(list) > 0:
		return nil, fmt.Errorf("there is no such backup: they go from %s to %s, are of the clusters %v, and shepherd backups lists them",
			list[0].ID, list[len(list)-1].ID, list.Clusters())
	case o.ID != "":
		return nil, fmt.Errorf("there is no backup %s: shepherd backups lists them", o.ID)
	default:
		return nil, errors.New("there is no backup: check the bucket and the prefix")
	}
}

// contentsOf returns the contents of a backup. They are empty if they cannot be read, which the plan then reports.
type contentsOf func(catalog.Backup) catalog.Contents

// pickNewest returns the newest usable backup for a cluster, and warnings about that choice.
func (o RestoreOptions) pickNewest(list catalog.Backups, destination string, read contentsOf) (catalog.Backup, []string) {
	list, notes := ofOneCluster(list, destination)
	b, skipped := o.newestUsable(list, read)
	if b.Verification != nil && b.Verification.Inconclusive {
		notes = append(notes, "the verification of this backup was inconclusive: prefer a verified one, with --backup")
	}
	if b.Cluster != "" && b.Cluster != destination {
		notes = append(notes, "the backup is of another cluster, "+b.Cluster)
	}
	return b, append(notes, skipped...)
}

// ofOneCluster returns the backups of the destination if it has any, or else those of the cluster with the newest one.
func ofOneCluster(list catalog.Backups, destination string) (own catalog.Backups, notes []string) {
	clusters := list.Clusters()
	if len(clusters) == 0 {
		return list, nil
	}
	chosen := clusters[0]
	if slices.Contains(clusters, destination) {
		chosen = destination
	}
	own = list.Of(chosen)
	if len(own) < len(list) {
		notes = append(notes, fmt.Sprintf("the prefix has backups of several clusters, and this one is of %s: "+
			"--cluster chooses among %v, and --backup any backup", chosen, clusters))
	}
	return own, notes
}

// newestUsable returns the newest backup that is not damaged, and why it skips newer ones. If all are damaged, it returns
// the newest. It skips a partial backup only for an older one that has the wanted collections. It does not skip an
// invalid manifest, whose cause may be a wrong key.
func (o RestoreOptions) newestUsable(list catalog.Backups, read contentsOf) (catalog.Backup, []string) {
	fallback := list[len(list)-1]
	var fallbackNotes, skipped []string
	// lacks has the wanted collections that the newest partial backup lacks, once one was skipped.
	var lacks []string
	for _, b := range slices.Backward(list) {
		if b.Problem() != "" && b.Invalid == "" {
			skipped = append(skipped, fmt.Sprintf("the newer backup %s is skipped (%s)", b.ID, b.Problem()))
			continue
		}
		if lacks == nil && b.Failed == 0 {
			return b, skipped
		}
		contents := read(b)
		if o.lacking(contents) == nil && contents.HasAll(lacks...) {
			return b, skipped
		}
		if lacks == nil {
			fallback = b
			fallbackNotes = skipped
			lacks = o.lacking(contents)
			skipped = append(skipped, fmt.Sprintf("the newer backup %s is partial, and lacks %v: "+
				"with --exclude, it restores the others", b.ID, lacks))
		}
	}
	return fallback, fallbackNotes
}

// ToVerify returns the newest backup, and the newest of each other cluster if that has no result yet. A verification
// does not know its cluster, so it leaves out those that are encrypted or signed for others.
func (j Job) ToVerify(ctx context.Context, identities archive.Identities) ([]catalog.ID, error) {
	list, err := j.candidates(ctx, RestoreOptions{})
	if err != nil {
		return nil, err
	}
	return toVerify(list, func(b catalog.Backup) bool {
		_, err := j.Catalog.Contents(ctx, b, identities)
		return !errors.Is(err, archive.ErrIdentity)
	}), nil
}

func toVerify(list catalog.Backups, decryptable func(catalog.Backup) bool) []catalog.ID {
	var ids []catalog.ID
	for _, cluster := range list.Clusters() {
		own := list.Of(cluster)
		b := own[len(own)-1]
		if b.Invalid != "" || !decryptable(b) {
			continue
		}
		hasResult := b.Verification != nil && !b.Verification.Inconclusive
		if ids == nil || !hasResult {
			ids = append(ids, b.ID)
		}
	}
	if ids == nil {
		return []catalog.ID{list[len(list)-1].ID}
	}
	return slices.Compact(ids)
}

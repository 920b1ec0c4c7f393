package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// This file finds an earlier backup to try when a restore fails.

// mostEarlier bounds the backups whose contents are read for that: those of the longest log, at one every 15 minutes.
const mostEarlier = 400

func (j Job) reader(ctx context.Context, o RestoreOptions) contentsOf {
	return func(b catalog.Backup) catalog.Contents {
		contents, _ := j.Catalog.Contents(ctx, b, o.Identities)
		return contents
	}
}

// usableBefore returns the last usable backups of the same cluster before another.
func usableBefore(list catalog.Backups, before catalog.Backup) catalog.Backups {
	earlier := slices.DeleteFunc(slices.Clone(list), func(b catalog.Backup) bool {
		return b.Cluster != before.Cluster || !b.Started.Before(before.Started) || b.Problem() != ""
	})
	return earlier[max(0, len(earlier)-mostEarlier):]
}

// newestEarlier returns the last of them, of which a collection meets a condition.
func newestEarlier(list catalog.Backups, before catalog.Backup, read contentsOf, meets func(catalog.Collection) bool) (catalog.Backup, bool) {
	return usableBefore(list, before).Newest(func(b catalog.Backup) bool { return slices.ContainsFunc(read(b).Collections, meets) })
}

// lastBackupsOf says where the wanted collections are that a backup lacks.
func (o RestoreOptions) lastBackupsOf(list catalog.Backups, b catalog.Backup, read contentsOf) (notes []string) {
	contents := read(b)
	for _, name := range o.Collections {
		if contents.HasAll(name) || contents.Collections == nil {
			continue
		}
		// The last backup with a collection of that name may be the one that the alias has replaced.
		aliased := slices.IndexFunc(contents.Collections, func(c catalog.Collection) bool { return slices.Contains(c.Aliases, name) })
		if aliased >= 0 {
			notes = append(notes, fmt.Sprintf("%s is an alias in this backup: use --collections %s", name, contents.Collections[aliased].Name))
			continue
		}
		if last, found := newestEarlier(list, b, read, func(c catalog.Collection) bool { return c.Name == name }); found {
			notes = append(notes, fmt.Sprintf("for the last backup that has collection %s, add --backup %s", name, last.ID))
		}
	}
	return notes
}

// nameBackupWithoutLog returns the remedy for a collection that has failed after a replay, or nil.
func (j Job) nameBackupWithoutLog(ctx context.Context, p Plan, t Target, cause error) error {
	if !errors.Is(cause, archive.ErrDamaged) || !slices.ContainsFunc(t.Shards, catalog.Shard.Replays) {
		return nil
	}
	list, err := j.Catalog.Overview(ctx, "")
	if err != nil {
		return fmt.Errorf("looking for a backup without a log: %w", err)
	}
	b, found := newestEarlier(list, p.Backup, j.reader(ctx, p.options), func(c catalog.Collection) bool {
		return c.Name == t.Name && !slices.ContainsFunc(c.Shards, catalog.Shard.Replays)
	})
	if !found {
		return fmt.Errorf("none of the %d backups before it has %s without a log: shepherd backups shows which are verified", mostEarlier, t.Name)
	}
	return fmt.Errorf("the newest earlier backup that has %s without a log is %s", t.Name, b.ID)
}

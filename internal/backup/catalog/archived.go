package catalog

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// This file finds the objects that a rule of the bucket has archived. They are no damage: a backup that has some still
// counts for the retention, and can be restored once they are back.

// ArchivedObjects are those of one backup.
type ArchivedObjects struct {
	Count   int    `json:"count"`
	Example string `json:"example"`
}

func (a *ArchivedObjects) add(key string) {
	if a.Count == 0 || key < a.Example {
		a.Example = key
	}
	a.Count++
}

// Note returns a sentence about a backup, or "" if it has none.
func (a ArchivedObjects) Note() string {
	if a.Count == 0 {
		return ""
	}
	return fmt.Sprintf("it needs %d archived objects, such as %s: bring them back with the store's tools before a restore", a.Count, a.Example)
}

// IsReady reports whether an object can be read at once, and for good.
func (p Pool) IsReady(o Object) bool { return p.Access[o.Key] == store.Ready }

// FindArchived returns the keys of those objects of some shards that cannot be read at once, in order. A listing only
// suspects them, because not every store says that it has brought one back.
func (c Catalog) FindArchived(ctx context.Context, listed Pool, shards []Shard) ([]string, error) {
	var keys []string
	for _, s := range shards {
		for _, o := range slices.DeleteFunc(s.Objects(), listed.IsReady) {
			keys = append(keys, o.Key)
		}
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(16)
	for i, key := range keys {
		reading.Go(func() error {
			archived, err := c.Store.IsArchived(ctx, key)
			if !archived {
				keys[i] = ""
			}
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(keys, func(key string) bool { return key == "" }), nil
}

// checkUnarchived returns an error if the store has archived an object of a new backup, since it was stored or found
// fit to share.
func (c Catalog) checkUnarchived(listed Pool, contents Contents) error {
	for _, o := range usesOf(contents).Objects() {
		if listed.Access[o.Key] == store.Archived {
			return fmt.Errorf("the store has archived %s%s during the backup: let its rule begin later", c.Store, o.Key)
		}
	}
	return nil
}

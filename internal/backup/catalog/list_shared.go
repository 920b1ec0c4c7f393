package catalog

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// sharedCheck finds the incremental backups that use a lost or damaged object. A backup uses only its own objects and
// those of the cluster's backup before it. So if that one is intact, the sum of its own objects tells enough.
type sharedCheck struct {
	*lister
	objects Pool
	// lists has the lists of objects.
	lists Pool
	// owned are the bytes that each run has in the store, without those of damaged and archived objects.
	owned  map[ID]int64
	listed map[ID]bool
	// unlisted are the other runs that have objects, in order: expired backups, and unfinished ones.
	unlisted []ID
	// inherited are the objects of those runs that a backup has counted.
	inherited map[string]bool
}

// checkShared reads one list of objects at a time, because one can have many megabytes.
func (c *lister) checkShared(ctx context.Context, list Backups) error {
	if !slices.ContainsFunc(list, func(b Backup) bool { return b.Invalid == "" }) {
		return nil
	}
	slices.SortFunc(list, byStart)
	check, err := c.newSharedCheck(ctx, list)
	if err != nil {
		return err
	}
	important := importantAmong(list)
	previous := map[string]Backup{}
	for i := range list {
		b := &list[i]
		switch {
		case b.Invalid != "":
		case c.thorough || important[b.ID] || !check.seemsIntact(previous[b.Cluster], *b):
			if err := check.readObjects(ctx, b); err != nil {
				return err
			}
		default:
			b.counted = b.Reused
		}
		previous[b.Cluster] = *b
	}
	return nil
}

func (c *lister) newSharedCheck(ctx context.Context, list Backups) (_ *sharedCheck, err error) {
	check := &sharedCheck{lister: c, owned: map[ID]int64{}, listed: map[ID]bool{}, inherited: map[string]bool{}}
	if check.objects, err = c.pool(ctx); err != nil {
		return nil, err
	}
	if check.lists, err = c.listedIn(ctx, c.folder(uses)); err != nil {
		return nil, c.namePolicy(err)
	}
	for key, size := range check.objects.Sizes {
		if check.objects.Damaged[key].IsZero() && check.objects.Access[key] != store.Archived {
			check.owned[Owner(key)] += size
		}
	}
	for _, b := range list {
		check.listed[b.ID] = b.Invalid == ""
	}
	check.unlisted = slices.DeleteFunc(slices.Sorted(maps.Keys(check.owned)), func(id ID) bool { return check.listed[id] })
	return check, nil
}

// importantAmong returns the newest backup of each cluster, and its newest verified one.
func importantAmong(list Backups) map[ID]bool {
	important := map[ID]bool{}
	for _, cluster := range list.Clusters() {
		own := list.Of(cluster)
		verified, _ := own.Newest(Backup.Verified)
		important[verified.ID] = true
		important[own[len(own)-1].ID] = true
	}
	return important
}

func (c *sharedCheck) seemsIntact(previous, b Backup) bool {
	next, _ := slices.BinarySearch(c.unlisted, previous.ID)
	runBetween := next < len(c.unlisted) && c.unlisted[next] < b.ID
	// A backup that has passed since an object was found damaged says nothing about the others that use it.
	acquitted := previous.Verification != nil && len(c.objects.Damaged) > 0
	sound := previous.ID != "" && previous.Problem() == "" && previous.Archived.Count == 0
	if !sound || runBetween || acquitted {
		return false
	}
	// A prune deletes the objects of its failed attempts. Without shards, it has only its contents.
	owned := c.owned[b.ID]
	complete := owned == b.Added()+b.Contents.Stored || owned == b.Listed || b.Shards == 0
	return complete && c.objects.Has(b.Contents) && c.lists.Has(b.Uses) && c.lists.IsReady(b.Uses)
}

func (c *sharedCheck) readObjects(ctx context.Context, b *Backup) error {
	c.objects.judge(b, []Object{b.Contents})
	err := c.eachUsed(ctx, b.Manifest, func(s Snapshot) {
		objects := s.Objects()
		c.objects.judge(b, objects)
		for _, o := range objects {
			b.counted += c.countedElsewhere(b.ID, o)
		}
	})
	switch {
	case Lost(err):
		b.Missing = true
	case errors.Is(err, store.ErrArchived):
		// Its other objects are unknown then.
		b.Archived.add(b.Uses.Key)
	default:
		return c.namePolicy(err)
	}
	return nil
}

// countedElsewhere returns the size of an object if its owner counts it, or an earlier backup has.
func (c *sharedCheck) countedElsewhere(by ID, o Object) int64 {
	switch owner := Owner(o.Key); {
	case owner == by:
		return 0
	case c.listed[owner] || c.inherited[o.Key]:
		return o.Stored
	default:
		c.inherited[o.Key] = true
		return 0
	}
}

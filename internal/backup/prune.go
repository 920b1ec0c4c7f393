package backup

import (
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
}

// Pruned is the result of Prune.
type Pruned struct {
	Kept int
	// Locked have expired, but object lock still protects them.
	Deleted, Locked []catalog.ID
}

// Prune deletes the backups that have expired, and what failed backups have left.
func Prune(ctx context.Context, c catalog.Catalog, o PruneOptions) (p Pruned, err error) {
	backups, unfinished, err := inventory(ctx, c)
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
	expired, err := o.Policy.Expired(backups, time.Now(), c.Store.Skew())
	// Without any manifest, the objects may be all that is left.
	if err != nil || len(backups) == 0 {
		return p, err
	}
	p.Kept = len(backups) - len(expired)
	doomed := slices.DeleteFunc(unfinished, func(id catalog.ID) bool { return time.Since(id.Time()) < keepUnfinished })
	for _, id := range expired {
		doomed = append(doomed, catalog.ID(id))
	}
	if o.DryRun {
		p.Deleted = doomed
		return p, nil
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
	return p, nil
}

// inventory lists the backups. One that has lost objects has a problem, whatever its last verification said.
func inventory(ctx context.Context, c catalog.Catalog) (backups []retention.Backup, unfinished []catalog.ID, err error) {
	if unfinished, err = c.Abandoned(ctx); err != nil {
		return nil, nil, err
	}
	list, err := c.List(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, b := range list {
		sizes, err := c.Sizes(ctx, b.ID)
		if err != nil {
			return nil, nil, err
		}
		one := retention.Backup{ID: string(b.ID), At: b.Started, Points: b.Points, Problem: b.Problem(), Verified: b.Fingerprinted, Accepted: b.Accepted, Unknown: b.Invalid != ""}
		if sum(slices.Collect(maps.Values(sizes))) < b.Stored+b.Contents.Stored {
			one.Problem = "objects are missing"
		}
		backups = append(backups, one)
	}
	return backups, unfinished, nil
}

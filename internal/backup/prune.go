package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/retention"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// PruneOptions configure Prune.
type PruneOptions struct {
	Policy retention.Policy
	// AcceptShrink names a backup that rightly has much less data than those before it.
	AcceptShrink catalog.ID
	DryRun       bool
	// Clusters limits the prune to the backups of a cluster, and of those that it has taken over.
	// nil means all, each separately.
	Clusters []string
}

// Pruned is the result of Prune.
type Pruned struct {
	Kept int
	// Locked have expired, but object lock still protects them.
	Deleted, Locked []catalog.ID
	// Notes name the damaged backups, and the clusters whose backups were left alone.
	Notes []string
}

// Prune deletes the backups that have expired, and what failed backups have left.
func Prune(ctx context.Context, c catalog.Catalog, o PruneOptions) (Pruned, error) {
	in, err := o.inventory(ctx, c)
	if err != nil {
		return Pruned{}, &retention.Doubt{Rule: "listing", Text: err.Error()}
	}
	if err := o.acceptShrink(ctx, c.WithIncremental(in.incremental[o.AcceptShrink]), in.backups); err != nil {
		return Pruned{}, err
	}
	doomed, p, doubt := o.decide(in, time.Now(), c.Store.Skew())
	if o.DryRun {
		p.Deleted = doomed
		return p, doubt
	}
	for _, id := range doomed {
		err := c.WithIncremental(in.incremental[id]).Delete(ctx, id)
		switch {
		case errors.Is(err, store.ErrLocked):
			p.Locked = append(p.Locked, id)
		case err != nil:
			return p, err
		default:
			p.Deleted = append(p.Deleted, id)
		}
	}
	// Without a sound backup, the objects may be all that is left of a cluster.
	if doubt != nil || p.Kept == 0 {
		return p, doubt
	}
	notes, err := sweep(ctx, c)
	p.Notes = append(p.Notes, notes...)
	return p, err
}

// sweep deletes the objects that no incremental backup uses any more.
func sweep(ctx context.Context, c catalog.Catalog) (notes []string, _ error) {
	swept, err := c.Sweep(ctx)
	if swept.Deleted > 0 {
		notes = append(notes, fmt.Sprintf("deleted %d objects that no backup uses", swept.Deleted))
	}
	if swept.Locked > 0 {
		notes = append(notes, fmt.Sprintf("object lock still protects %d objects that no backup uses", swept.Locked))
	}
	if len(swept.Unreadable) > 0 {
		notes = append(notes, fmt.Sprintf("%d incremental backups cannot be read, such as %s, so all objects stay that they may use",
			len(swept.Unreadable), swept.Unreadable[0]))
	}
	// The objects may be those of another cluster, which this one's policy need not cover.
	if errors.Is(err, store.ErrDenied) && !c.Incremental {
		return append(notes, err.Error()), nil
	}
	return notes, err
}

// acceptShrink notes the acceptance in the list of backups, and in the store unless this is a dry run.
func (o PruneOptions) acceptShrink(ctx context.Context, c catalog.Catalog, backups []retention.Backup) error {
	if o.AcceptShrink == "" {
		return nil
	}
	i := slices.IndexFunc(backups, func(b retention.Backup) bool { return b.ID == string(o.AcceptShrink) })
	if i < 0 {
		return fmt.Errorf("there is no backup %s: shepherd backups lists them", o.AcceptShrink)
	}
	backups[i].Accepted = true
	if o.DryRun {
		return nil
	}
	return c.AcceptShrink(ctx, o.AcceptShrink)
}

func (o PruneOptions) inventory(ctx context.Context, c catalog.Catalog) (inventory, error) {
	abandoned, err := c.Abandoned(ctx)
	if err != nil {
		return inventory{}, err
	}
	list, err := c.List(ctx)
	if err != nil {
		return inventory{}, err
	}
	in := inventory{abandoned: abandoned, incremental: map[catalog.ID]bool{}}
	for id, run := range abandoned {
		in.incremental[id] = run.Incremental
	}
	for _, b := range list {
		in.incremental[b.ID] = b.Incremental
		in.backups = append(in.backups, retention.Backup{
			ID:       string(b.ID),
			At:       b.Started,
			Copied:   copiedAt(b),
			Points:   b.Points,
			Problem:  b.Problem(),
			Verified: b.Fingerprinted,
			Accepted: b.Accepted,
			Unknown:  b.Invalid != "",
			Partial:  b.Failed > 0,
			Cluster:  o.owner(b.Cluster),
		})
	}
	return in, nil
}

func copiedAt(b catalog.Backup) *time.Time {
	if !b.Standby.Copy {
		return nil
	}
	return &b.Standby.From
}

package catalog

import (
	"context"
	"errors"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// Swept is the result of Sweep.
type Swept struct {
	// Deleted and Locked count the objects that no backup uses.
	Deleted, Locked int
	// Unreadable are backups whose objects are unknown, so that all stay which they may use.
	Unreadable []ID
}

// Sweep deletes the shared objects that no backup uses, and that no run may use. It needs no lock against running
// backups or other sweeps, because it lists objects, manifests and runs in this order: a run is recorded before its
// first object, and pins older objects while a manifest still names them.
func (c Catalog) Sweep(ctx context.Context) (Swept, error) {
	formats, err := c.formats(ctx)
	if err != nil || len(formats) == 1 {
		return Swept{}, err
	}
	c = c.WithIncremental(true)
	objects, err := c.Store.Versions(ctx, c.folder(data))
	if err != nil {
		return Swept{}, err
	}
	records, err := c.Store.Versions(ctx, c.folder(damaged))
	if err != nil {
		return Swept{}, err
	}
	needed, err := c.needs(ctx)
	if err != nil {
		return Swept{}, err
	}
	objects = slices.DeleteFunc(objects, func(o store.Object) bool { return needed.has(o.Key) })
	records = slices.DeleteFunc(records, func(o store.Object) bool {
		key, _ := c.parseDamage(o.Key)
		return needed.has(key)
	})
	swept, err := c.deleteObjects(ctx, slices.Concat(objects, records))
	swept.Unreadable = needed.unreadable
	return swept, c.namePolicy(err)
}

func (c Catalog) deleteObjects(ctx context.Context, versions []store.Object) (swept Swept, _ error) {
	for _, o := range slices.CompactFunc(versions, func(a, b store.Object) bool { return a.Key == b.Key }) {
		err := c.Store.Delete(ctx, o.Key)
		switch {
		case errors.Is(err, store.ErrLocked):
			swept.Locked++
		case err != nil:
			return swept, err
		default:
			swept.Deleted++
		}
	}
	return swept, nil
}

// needs reads what all backups and runs need. A hidden manifest counts, because it can be brought back.
func (c Catalog) needs(ctx context.Context) (needs, error) {
	finished, err := c.everFinished(ctx)
	if err != nil {
		return needs{}, err
	}
	runs, err := c.begun(ctx)
	if err != nil {
		return needs{}, err
	}
	n := needs{keys: map[string]bool{}}
	for _, id := range finished {
		m, u, err := c.readWithUses(ctx, id)
		switch {
		case Lost(err), errors.Is(err, store.ErrDenied), errors.Is(err, store.ErrArchived):
			n.addUnreadable(id, runs[id].Pin)
		case err != nil:
			return needs{}, err
		default:
			n.addObjects(append(u.Objects(), m.Contents))
		}
		delete(runs, id)
	}
	for id, run := range runs {
		n.addUnfinished(id, run.Pin)
	}
	return n, nil
}

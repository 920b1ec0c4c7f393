package catalog

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// Base is the backup whose objects a new one may use too. Its ID is empty if there is none.
type Base struct {
	ID ID
	// Server is the version of Qdrant.
	Server string
	Uses
	Pool
}

// pinSuffix ends the key that names the oldest backup whose objects a run may use.
const pinSuffix = ".pin"

// Pin returns the newest incremental backup among some runs, and keeps a prune from deleting its objects during a new run.
func (c Catalog) Pin(ctx context.Context, run ID, among map[ID]Run) (Base, error) {
	base, err := c.newestBase(ctx, run, among)
	if err != nil {
		return Base{}, err
	}
	oldest := run
	for _, o := range base.Objects() {
		oldest = min(oldest, Owner(o.Key))
	}
	if pin := among[run].Pin; pin == "" || oldest < pin {
		if err := c.put(ctx, c.under(progress, run)+string(oldest)+pinSuffix, base.ID); err != nil {
			return Base{}, err
		}
	}
	// If the manifest still exists, a prune that does not see it any more sees the pin.
	found, err := c.Store.List(ctx, c.file(manifests, base.ID))
	if err != nil {
		return Base{}, err
	}
	if len(found) == 0 {
		base = Base{}
	}
	base.Pool, err = c.pool(ctx)
	return base, err
}

// newestBase reads all backups of the newest second, because their IDs do not tell their order.
func (c Catalog) newestBase(ctx context.Context, run ID, among map[ID]Run) (Base, error) {
	var newest Manifest
	var base Base
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(among))) {
		usable := among[id].Finished && among[id].Incremental
		if !usable || id.Time().After(run.Time()) || id.Time().Before(base.ID.Time()) {
			continue
		}
		m, u, err := c.readWithUses(ctx, id)
		switch {
		case Lost(err), errors.Is(err, store.ErrArchived):
			return base, nil
		case err != nil:
			return Base{}, err
		case m.Started.After(newest.Started):
			newest = m
			base = Base{ID: id, Server: m.Server, Uses: u}
		}
	}
	return base, nil
}

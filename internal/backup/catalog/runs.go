package catalog

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
)

// clusterSuffix ends the key that names the cluster of a run. The name is in the key, because a prune may only list there.
const clusterSuffix = ".cluster"

// Begin records which cluster takes a backup.
func (c Catalog) Begin(ctx context.Context, id ID, cluster string) error {
	return c.put(ctx, c.under(progress, id)+cluster+clusterSuffix, cluster)
}

// Run is a backup that has begun.
type Run struct {
	// Cluster is empty if an earlier release has begun it.
	Cluster string
	// Finished is true if it has a manifest.
	Finished    bool
	Incremental bool
	// Pin is the oldest backup whose objects it may use, or empty.
	Pin ID
}

// Runs returns all backups that have begun, and are not deleted.
func (c Catalog) Runs(ctx context.Context) (map[ID]Run, error) {
	return c.ofAllFormats(ctx, Catalog.runs)
}

// Abandoned returns the runs that never had a manifest. One whose manifest is hidden by a delete marker is not among
// them, because it can be brought back.
func (c Catalog) Abandoned(ctx context.Context) (map[ID]Run, error) {
	return c.ofAllFormats(ctx, Catalog.abandoned)
}

func (c Catalog) ofAllFormats(ctx context.Context, find func(Catalog, context.Context) (map[ID]Run, error)) (map[ID]Run, error) {
	formats, err := c.formats(ctx)
	if err != nil {
		return nil, err
	}
	all := map[ID]Run{}
	for _, format := range formats {
		runs, err := find(format, ctx)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, runs)
	}
	return all, nil
}

func (c Catalog) runs(ctx context.Context) (map[ID]Run, error) {
	runs, err := c.begun(ctx)
	if err != nil {
		return nil, err
	}
	finished, err := c.lastKeys(ctx, manifests)
	if err != nil {
		return nil, err
	}
	for id, run := range runs {
		run.Finished = finished[id] != ""
		runs[id] = run
	}
	return runs, nil
}

// begun returns the runs without saying whether they have finished.
func (c Catalog) begun(ctx context.Context) (map[ID]Run, error) {
	runs := map[ID]Run{}
	// Earlier releases leave only data. That of an incremental backup outlives it.
	if !c.Incremental {
		names, err := c.Store.Folders(ctx, c.folder(data))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			runs[ID(name)] = Run{}
		}
	}
	notes, err := c.Store.List(ctx, c.folder(progress))
	if err != nil {
		return nil, err
	}
	for _, note := range notes {
		run := runs[Owner(note.Key)]
		run.Incremental = c.Incremental
		if cluster, is := strings.CutSuffix(path.Base(note.Key), clusterSuffix); is {
			run.Cluster = cluster
		}
		// A continued run can have several pins, of which the oldest is listed first.
		if pin, is := strings.CutSuffix(path.Base(note.Key), pinSuffix); is {
			run.Pin = cmp.Or(run.Pin, ID(pin))
		}
		runs[Owner(note.Key)] = run
	}
	maps.DeleteFunc(runs, func(id ID, _ Run) bool { return id.Time().IsZero() })
	return runs, nil
}

func (c Catalog) abandoned(ctx context.Context) (map[ID]Run, error) {
	runs, err := c.runs(ctx)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(runs, func(_ ID, r Run) bool { return r.Finished })
	if len(runs) == 0 {
		return nil, nil
	}
	finished, err := c.everFinished(ctx)
	if err != nil {
		return nil, err
	}
	for _, id := range finished {
		delete(runs, id)
	}
	return runs, nil
}

// everFinished returns the backups that have a manifest, or a hidden version of one.
func (c Catalog) everFinished(ctx context.Context) ([]ID, error) {
	versions, err := c.Store.Versions(ctx, c.folder(manifests))
	var ids []ID
	for _, version := range versions {
		if id := ID(strings.TrimSuffix(path.Base(version.Key), ".json")); !id.Time().IsZero() {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), err
}

// AbortUploads deletes the parts that killed processes have left of the chosen backups.
func (c Catalog) AbortUploads(ctx context.Context, chosen func(ID) bool) (int, error) {
	return c.Store.AbortUploads(ctx, "", func(key string) bool {
		isData := strings.HasPrefix(key, "v1/"+data) || strings.HasPrefix(key, "v2/"+data)
		return isData && chosen(Owner(key))
	})
}

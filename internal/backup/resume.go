package backup

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// checkStore returns the runs in the store if a backup can begin.
func (t *taker) checkStore(ctx context.Context) (map[catalog.ID]catalog.Run, error) {
	if err := t.Window.check(t.began); err != nil {
		return nil, err
	}
	runs, err := t.Catalog.Runs(ctx)
	// The limit of S3's signatures, which not every store enforces.
	if skew := t.Catalog.Store.Skew().Abs(); err == nil && skew > 15*time.Minute {
		return nil, fmt.Errorf("the clocks of this machine and of the store differ by %s, so the backup might get a wrong time: set the wrong clock", skew)
	}
	return runs, err
}

// begin continues a recent unfinished backup of this cluster, or records a new one.
func (t *taker) begin(ctx context.Context, runs map[catalog.ID]catalog.Run) error {
	cluster, err := t.identify(ctx)
	if err != nil {
		return err
	}
	t.summary.Cluster = cluster
	t.Progress.Cluster.Store(&cluster)
	maps.DeleteFunc(runs, func(_ catalog.ID, r catalog.Run) bool {
		return r.Cluster != cluster && !slices.Contains(t.TakeOver, r.Cluster)
	})
	aborted, err := t.Catalog.AbortUploads(ctx, func(id catalog.ID) bool {
		_, own := runs[id]
		return own || t.began.Sub(id.Time()) > keepUnfinished
	})
	if err != nil {
		t.Log.Warn(err.Error()) // they cost money, and harm no backup
	} else if aborted > 0 {
		t.Log.Info("aborted the uploads of an earlier run", "uploads", aborted)
	}
	if id := resumable(runs, t.began, min(t.ResumeWithin, MaxResume)); id != "" {
		snapshots, err := t.Catalog.Progress(ctx, id)
		if err == nil {
			t.summary.ID, t.summary.Started, t.snapshots = id, id.Time(), snapshots
			t.Log.Info("continuing backup "+string(id), "shards", len(snapshots))
			return nil
		}
		t.Log.Warn("starting over instead of continuing backup " + string(id) + ": " + err.Error())
	}
	return t.Catalog.Begin(ctx, t.summary.ID, cluster)
}

// resumable returns the newest run if it is unfinished and recent, or "".
func resumable(runs map[catalog.ID]catalog.Run, now time.Time, within time.Duration) catalog.ID {
	var finished, unfinished catalog.ID
	for id, run := range runs {
		if run.Finished {
			finished = max(finished, id)
		} else {
			unfinished = max(unfinished, id)
		}
	}
	if age := now.Sub(unfinished.Time()); age < 0 || age > within || unfinished.Time().Before(finished.Time()) {
		return ""
	}
	return unfinished
}

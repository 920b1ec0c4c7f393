package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// maxSkew is the limit of S3's signatures, which not every store enforces.
const maxSkew = 15 * time.Minute

// checkStore returns the runs in the store if a backup can begin.
func (t *taker) checkStore(ctx context.Context) (map[catalog.ID]catalog.Run, error) {
	if err := t.Window.check(t.began); err != nil {
		return nil, err
	}
	runs, err := t.Catalog.Runs(ctx)
	if err != nil {
		return nil, err
	}
	if skew := t.Catalog.Store.Skew().Abs(); skew > maxSkew {
		return nil, fmt.Errorf("the clocks of this machine and of the store differ by %s, "+
			"so the backup might get a wrong time: set the wrong clock", skew)
	}
	return runs, nil
}

// begin continues a recent unfinished backup of this cluster, or records a new one.
func (t *taker) begin(ctx context.Context, runs map[catalog.ID]catalog.Run, sources []source) error {
	cluster, err := t.identify(ctx)
	if err != nil {
		return err
	}
	if err := t.refuseEmpty(ctx, runs, cluster, sources); err != nil {
		return err
	}
	t.summary.Cluster = cluster
	t.Progress.Cluster.Store(&cluster)
	runs = ownRuns(runs, cluster, t.TakeOver)
	t.abortUploads(ctx, runs)
	id := resumable(runs, t.began, min(t.ResumeWithin, MaxResume))
	if id != "" && runs[id].Incremental == t.Catalog.Incremental {
		snapshots, err := t.Catalog.Progress(ctx, id)
		if err == nil {
			t.summary.ID = id
			t.summary.Started = id.Time()
			t.snapshots = snapshots
			t.Log.Info("continuing backup "+string(id), "shards", len(snapshots))
			return nil
		}
		t.Log.Warn("starting over instead of continuing backup "+string(id)+": "+err.Error(), logfield.Error(err))
	}
	return t.Catalog.Begin(ctx, t.summary.ID, cluster)
}

// ownRuns returns the runs of a cluster, and of those that it has taken over.
func ownRuns(runs map[catalog.ID]catalog.Run, cluster string, takenOver []string) map[catalog.ID]catalog.Run {
	own := map[catalog.ID]catalog.Run{}
	for id, run := range runs {
		if run.Cluster == cluster || slices.Contains(takenOver, run.Cluster) {
			own[id] = run
		}
	}
	return own
}

// abortUploads deletes the parts that killed runs have left. Those of another cluster may belong to a backup that is
// running, so they stay until they are old. A failure is only logged, because the parts cost money and harm no backup.
func (t *taker) abortUploads(ctx context.Context, own map[catalog.ID]catalog.Run) {
	aborted, err := t.Catalog.AbortUploads(ctx, func(id catalog.ID) bool {
		_, isOwn := own[id]
		old := t.began.Sub(id.Time()) > keepUnfinished
		return isOwn || old
	})
	if err != nil {
		t.Log.Warn(err.Error(), logfield.Error(err))
		return
	}
	if aborted > 0 {
		t.Log.Info("aborted the uploads of an earlier run", "uploads", aborted)
	}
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
	age := now.Sub(unfinished.Time())
	recent := age >= 0 && age <= within
	superseded := unfinished.Time().Before(finished.Time())
	if !recent || superseded {
		return ""
	}
	return unfinished
}

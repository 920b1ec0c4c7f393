package volumesnapshot

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
)

// The operations of the Job. Each has the entry of its name in the Job's ConfigMap.
const (
	OperationTake  = "volumeSnapshot"
	OperationPrune = "volumeSnapshotPrune"
)

// Monitor exports the state of the sets until the context ends. It lists them itself, so a deleted CronJob is noticed too.
// rpo is how old the newest set may be.
func (c Client) Monitor(ctx context.Context, jobs *job.Tracker, rpo time.Duration, registerer prometheus.Registerer) error {
	gauge := job.Gauges(registerer)
	gauge("shepherd_volume_snapshot_objective_seconds", "How old the newest set of volume snapshots may be.").WithLabelValues().Set(rpo.Seconds())
	usable := gauge("shepherd_volume_snapshot_sets", "Sets of volume snapshots that can be restored.")
	newest := gauge("shepherd_volume_snapshot_newest_timestamp_seconds", "Start of the newest set that can be restored; 0 if there is none.")
	return jobs.Follow(ctx, job.Following{
		Operations: []string{OperationTake, OperationPrune},
		// The Job counts volumes only after the cut. Shards may move while the driver uploads.
		Copying: func(data map[string]string) bool {
			r := job.Read(data, OperationTake)
			return r.Running && r.Shards == 0
		},
		Failed:   gauge("shepherd_volume_snapshot_failed", "1 if the last volumeSnapshot, volumeSnapshotPrune or list has failed.", "operation"),
		Progress: gauge("shepherd_volume_snapshot_progress_ratio", "Share of the snapshots of a running Job that are ready to use.", "operation"),
		List: func(ctx context.Context) error {
			sets, err := c.List(ctx)
			if err != nil {
				return err
			}
			last, _ := sets.Newest()
			usable.WithLabelValues().Set(float64(sets.Usable()))
			newest.WithLabelValues().Set(float64(max(0, last.Started.Unix())))
			return nil
		},
	})
}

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

// Monitor exports the state of the sets. It lists them itself, so a deleted CronJob is noticed too.
type Monitor struct {
	job.Tracker
	Connect    func() (Client, error)
	Registerer prometheus.Registerer
	// RPO is how old the newest set may be.
	RPO time.Duration
}

// Run monitors until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	c, err := m.Connect()
	if err != nil {
		return err
	}
	gauge := job.Gauges(m.Registerer)
	gauge("shepherd_volume_snapshot_objective_seconds", "How old the newest set of volume snapshots may be.").WithLabelValues().Set(m.RPO.Seconds())
	usable := gauge("shepherd_volume_snapshot_sets", "Sets of volume snapshots that can be restored.")
	newest := gauge("shepherd_volume_snapshot_newest_timestamp_seconds", "Start of the newest set that can be restored; 0 if there is none.")
	return m.Follow(ctx, job.Following{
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

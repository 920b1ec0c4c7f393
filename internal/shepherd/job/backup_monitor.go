package job

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// BackupMonitor exports the state of the backups. It asks the store and not the Jobs, so a deleted CronJob is noticed too.
type BackupMonitor struct {
	Tracker
	Registerer prometheus.Registerer
	List       func(context.Context) (catalog.Backups, error)
	// Objectives are what the alerts compare with. A zero one is not exported, so its alert never fires.
	RPO, RTO, VerifyWithin time.Duration
}

type metrics struct{ objective, failed, progress, count, damaged, newest, verified, points, suspect, bytes, added, broken, restore *prometheus.GaugeVec }

func newMetrics(registerer prometheus.Registerer) metrics {
	gauge := Gauges(registerer)
	return metrics{
		objective: gauge("shepherd_backup_objective_seconds", "The objectives of the values: rpo, rto, verify.", "objective"),
		failed:    gauge("shepherd_backup_failed", "1 if the last backup, restore, prune, verify or list has failed.", "operation"),
		progress:  gauge("shepherd_backup_progress_ratio", "Share of the shards that a running backup or restore has copied.", "operation"),
		count:     gauge("shepherd_backups", "Complete backups in the store."),
		damaged:   gauge("shepherd_backups_damaged", "Backups that lack objects, or have failed their verification."),
		newest:    gauge("shepherd_backup_newest_timestamp_seconds", "Start of the newest backup that is neither damaged nor partial, or on a standby the time of its copy; 0 if there is none."),
		verified:  gauge("shepherd_backup_verified_timestamp_seconds", "Start of the newest verified backup, or on a standby the time of its copy; 0 if there is none."),
		points:    gauge("shepherd_backup_points", "Points in the newest backup."),
		suspect:   gauge("shepherd_backup_suspect_shards", "Shards of the newest backup that may hold deleted points."),
		bytes:     gauge("shepherd_backup_stored_bytes", "Size of all complete backups, in which a shared object counts once."),
		added:     gauge("shepherd_backup_added_bytes", "Bytes that the newest backup has added to the store."),
		broken:    gauge("shepherd_backup_broken_logs", "Shards whose log did not continue in the newest backup."),
		restore:   gauge("shepherd_backup_restore_seconds", "How long the verification of the newest verified backup took."),
	}
}

// Run monitors until the context ends.
func (m *BackupMonitor) Run(ctx context.Context) error {
	gauges := newMetrics(m.Registerer)
	for name, objective := range map[string]time.Duration{"rpo": m.RPO, "rto": m.RTO, "verify": m.VerifyWithin} {
		if objective > 0 {
			gauges.objective.WithLabelValues(name).Set(objective.Seconds())
		}
	}
	return m.Follow(ctx, Following{
		Operations: []string{Backup, Restore, Prune}, Failed: gauges.failed, Progress: gauges.progress,
		Copying: func(data map[string]string) bool { return Read(data, Backup).Running || Read(data, Restore).Running },
		List: func(ctx context.Context) error {
			list, err := m.List(ctx)
			if err != nil {
				return fmt.Errorf("listing the backups: %w", err)
			}
			gauges.show(list)
			return nil
		},
	})
}

func (g metrics) show(list catalog.Backups) {
	newest, _ := list.Newest(catalog.Backup.Whole)
	verified, found := list.Newest(catalog.Backup.WholeAndVerified)
	tried, anyTried := list.Newest(func(b catalog.Backup) bool { return b.Verification != nil })
	var damaged float64
	for _, b := range list {
		damaged += one(b.Problem() != "")
	}
	g.damaged.WithLabelValues().Set(damaged)
	g.count.WithLabelValues().Set(float64(len(list)))
	g.bytes.WithLabelValues().Set(float64(list.Stored()))
	g.added.WithLabelValues().Set(float64(newest.AddedWithLists()))
	g.broken.WithLabelValues().Set(float64(newest.BrokenLogs))
	g.points.WithLabelValues().Set(float64(newest.Points))
	g.suspect.WithLabelValues().Set(float64(newest.Suspect))
	g.newest.WithLabelValues().Set(float64(max(0, newest.RecoveryPoint().Unix())))
	g.verified.WithLabelValues().Set(float64(max(0, verified.RecoveryPoint().Unix())))
	g.failed.WithLabelValues("verify").Set(one(anyTried && !tried.Verified()))
	if found {
		g.restore.WithLabelValues().Set(verified.Verification.Seconds)
	}
}

package backupstatus

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// Monitor exports the state of the backups. It asks the store and not the Jobs, so a deleted CronJob is noticed too.
type Monitor struct {
	List    func(context.Context) (catalog.Backups, error)
	Reports func(context.Context) (map[string]string, error)
	// Interval is the time between two listings. The end of a Job causes one too.
	Interval time.Duration
	// Objectives are what the alerts compare with. A zero one is not exported, so its alert never fires.
	RPO, RTO, VerifyWithin time.Duration
	Log                    *slog.Logger

	busy atomic.Bool
}

// Busy reports whether a backup or a restore runs. Shards should not move without need then.
func (m *Monitor) Busy() bool { return m.busy.Load() }

// metrics are vectors, also without labels: they have no sample until their value is known.
type metrics struct{ objective, failed, progress, count, newest, verified, points, bytes, restore *prometheus.GaugeVec }

func newMetrics(registerer prometheus.Registerer) metrics {
	gauge := func(name, help string, labels ...string) *prometheus.GaugeVec {
		return promauto.With(registerer).NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
	}
	return metrics{
		objective: gauge("shepherd_backup_objective_seconds", "The objectives of the values: rpo, rto, verify.", "objective"),
		failed:    gauge("shepherd_backup_failed", "1 if the last backup, restore, prune, verify or list has failed.", "operation"),
		progress:  gauge("shepherd_backup_progress_ratio", "Share of the shards that a running backup or restore has copied.", "operation"),
		count:     gauge("shepherd_backups", "Complete backups in the store."),
		newest:    gauge("shepherd_backup_newest_timestamp_seconds", "Start of the newest backup without a known problem; 0 if there is none."),
		verified:  gauge("shepherd_backup_verified_timestamp_seconds", "Start of the newest verified backup; 0 if there is none."),
		points:    gauge("shepherd_backup_points", "Points in the newest backup."),
		bytes:     gauge("shepherd_backup_stored_bytes", "Size of all complete backups."),
		restore:   gauge("shepherd_backup_restore_seconds", "How long the verification of the newest verified backup took."),
	}
}

func one(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// Run monitors until the context ends.
func (m *Monitor) Run(ctx context.Context, registerer prometheus.Registerer) error {
	gauges, ended := newMetrics(registerer), make(chan struct{}, 1)
	for name, objective := range map[string]time.Duration{"rpo": m.RPO, "rto": m.RTO, "verify": m.VerifyWithin} {
		if objective > 0 {
			gauges.objective.WithLabelValues(name).Set(objective.Seconds())
		}
	}
	var following sync.WaitGroup
	defer following.Wait()
	following.Go(func() { m.followJobs(ctx, gauges, ended) })
	for {
		list, err := m.List(ctx)
		gauges.failed.WithLabelValues("list").Set(one(err != nil))
		if err == nil {
			gauges.show(list)
		} else if ctx.Err() == nil {
			m.Log.Error("listing the backups: " + err.Error())
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ended:
		case <-time.After(m.Interval):
		}
	}
}

func (g metrics) show(list catalog.Backups) {
	newest, _ := list.Newest(func(b catalog.Backup) bool { return b.Problem() == "" })
	verified, found := list.Newest(catalog.Backup.Verified)
	tried, anyTried := list.Newest(func(b catalog.Backup) bool { return b.Verification != nil })
	var stored int64
	for _, b := range list {
		stored += b.Stored
	}
	g.count.WithLabelValues().Set(float64(len(list)))
	g.bytes.WithLabelValues().Set(float64(stored))
	g.points.WithLabelValues().Set(float64(newest.Points))
	g.newest.WithLabelValues().Set(float64(max(0, newest.Started.Unix())))
	g.verified.WithLabelValues().Set(float64(max(0, verified.Started.Unix())))
	g.failed.WithLabelValues("verify").Set(one(anyTried && !tried.Verified()))
	if found {
		g.restore.WithLabelValues().Set(verified.Verification.Seconds)
	}
}

// followJobs exports the reports, and signals when a Job has ended.
func (m *Monitor) followJobs(ctx context.Context, g metrics, ended chan<- struct{}) {
	var data map[string]string
	ends := map[string]time.Time{}
	for ctx.Err() == nil {
		if now, err := m.Reports(ctx); err == nil { // tend's loop reports an API server that is away
			data = now
		}
		m.busy.Store(read(data, Backup).Running || read(data, Restore).Running)
		for _, operation := range []string{Backup, Restore, Prune} {
			r := read(data, operation)
			g.failed.WithLabelValues(operation).Set(one(r.Error != ""))
			if r.Running {
				g.progress.WithLabelValues(operation).Set(float64(r.Done) / float64(max(1, r.Shards)))
				continue
			}
			g.progress.DeleteLabelValues(operation)
			if !r.At.Equal(ends[operation]) && len(ended) == 0 {
				ends[operation] = r.At
				ended <- struct{}{}
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(3 * time.Second):
		}
	}
}

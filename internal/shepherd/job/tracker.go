package job

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// Tracker follows the Jobs that report into one ConfigMap.
type Tracker struct {
	Reports func(context.Context) (map[string]string, error)
	// Interval is the time between two listings of what the Jobs have stored. The end of a Job causes one too.
	Interval time.Duration
	Log      *slog.Logger

	busy    atomic.Bool
	running sync.Map // by operation
}

// Following says what Follow exports.
type Following struct {
	// Operations are the entries of the ConfigMap.
	Operations []string
	// Copying reports by the data of the ConfigMap whether shards should not move without need.
	Copying func(data map[string]string) bool
	// Failed and Progress have the label operation.
	Failed, Progress *prometheus.GaugeVec
	// List lists what the Jobs have stored, and exports it.
	List func(context.Context) error
}

// Gauges returns a function that registers a gauge. It is a vector, also without labels, so that it has no sample until its
// value is known.
func Gauges(registerer prometheus.Registerer) func(name, help string, labels ...string) *prometheus.GaugeVec {
	return func(name, help string, labels ...string) *prometheus.GaugeVec {
		return promauto.With(registerer).NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
	}
}

// Busy reports the last result of Following.Copying.
func (t *Tracker) Busy() bool { return t.busy.Load() }

// Running reports whether the last report of an operation says that it runs.
func (t *Tracker) Running(operation string) bool {
	running, _ := t.running.Load(operation)
	return running == true
}

// Follow exports the reports and the listings until the context ends.
func (t *Tracker) Follow(ctx context.Context, f Following) error {
	ended := make(chan struct{}, 1)
	var following sync.WaitGroup
	defer following.Wait()
	following.Go(func() { t.followReports(ctx, f, ended) })
	for {
		err := f.List(ctx)
		f.Failed.WithLabelValues("list").Set(one(err != nil))
		if err != nil && ctx.Err() == nil {
			t.Log.Error(err.Error(), logfield.Error(err))
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ended:
		case <-time.After(t.Interval):
		}
	}
}

// followReports exports the reports, and signals when a Job has ended.
func (t *Tracker) followReports(ctx context.Context, f Following, ended chan<- struct{}) {
	var data map[string]string
	ends := map[string]time.Time{}
	for ctx.Err() == nil {
		if now, err := t.Reports(ctx); err == nil { // tend's loop reports an API server that is away
			data = now
		}
		t.busy.Store(f.Copying(data))
		for _, operation := range f.Operations {
			r := Read(data, operation)
			t.running.Store(operation, r.Running)
			f.Failed.WithLabelValues(operation).Set(one(r.Error != ""))
			if r.Running {
				f.Progress.WithLabelValues(operation).Set(float64(r.Done) / float64(max(1, r.Shards)))
				continue
			}
			f.Progress.DeleteLabelValues(operation)
			if !r.At.Equal(ends[operation]) && len(ended) == 0 {
				ends[operation] = r.At
				ended <- struct{}{}
			}
		}
		_ = wait.Sleep(ctx, 3*time.Second) // the loop ends with the context
	}
}

func one(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

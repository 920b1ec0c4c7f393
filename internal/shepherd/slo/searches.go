package slo

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptrace"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// sampleSize is the number of searches after which points and settings are read again.
const sampleSize = 60

// searcher measures availability and latency. It asks with vectors, because a point may be deleted before its id is used.
type searcher struct {
	probe
	events, errors *prometheus.CounterVec
	durations      prometheus.Histogram
	pending        []clusterapi.Object
	logged         time.Time
}

func newSearcher(p probe) *searcher {
	s := &searcher{
		probe:  p,
		events: p.metrics.NewCounterVec(prometheus.CounterOpts{Name: "shepherd_slo_events_total", Help: "Searches of the probe; for latency, those that succeeded."}, []string{"objective"}),
		errors: p.metrics.NewCounterVec(prometheus.CounterOpts{Name: "shepherd_slo_errors_total", Help: "Searches of the probe that failed, or were too slow."}, []string{"objective"}),
		durations: p.metrics.NewHistogram(prometheus.HistogramOpts{
			Name: "shepherd_slo_search_duration_seconds", Help: "Duration of the probe's successful searches, without connecting.", Buckets: prometheus.ExponentialBuckets(0.00125, 2, 13),
		}),
	}
	// A rate misses the first increase of a series that does not begin at 0.
	s.count(availability, 0, true)
	s.count(latency, 0, true)
	return s
}

func (s *searcher) count(objective string, n float64, bad bool) {
	s.events.WithLabelValues(objective).Add(n)
	if bad {
		s.errors.WithLabelValues(objective).Add(n)
	}
}

func (s *searcher) step(ctx context.Context) time.Duration {
	began := time.Now()
	took, err := s.search(ctx)
	status := 0
	if answer, is := errors.AsType[*clusterapi.Error](err); is {
		status = answer.Status
	}
	// A search that hangs stands for all that were due meanwhile, or an outage would count less than its duration.
	due := float64(max(1, time.Since(began)/s.Interval))
	switch {
	case ctx.Err() != nil:
		return 0
	case err == nil:
		s.count(availability, due, false)
		s.count(latency, float64(max(1, took/s.Interval)), s.declared.Latency != nil && took >= s.declared.Latency.Limit())
		s.durations.Observe(took.Seconds())
	case clusterapi.RefusesKey(status), status == http.StatusBadRequest, errors.Is(err, errNoVector):
		// The probe's own fault says nothing about the service. If it lasts, the alert on a missing probe fires.
		s.pending = nil
	default:
		s.count(availability, due, true)
	}
	if err != nil && time.Since(s.logged) > time.Minute {
		s.logged = time.Now()
		s.Log.Warn("a search failed", "error", err)
	}
	return s.Interval - time.Since(began)
}

// search returns the time without connecting, because applications keep their connections.
func (s *searcher) search(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	if len(s.pending) == 0 {
		if err := s.refill(ctx); err != nil {
			return 0, err
		}
	}
	request, connected := s.pending[0], time.Now()
	s.pending = s.pending[1:]
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected = time.Now() }})
	_, err := s.Client.Query(ctx, s.collection, request)
	return time.Since(connected), err
}

func (s *searcher) refill(ctx context.Context) error {
	plan, err := s.plan(ctx)
	if err != nil {
		return err
	}
	sample := plan.sample(sampleSize)
	sample["with_vector"] = []string{plan.vector}
	points, err := s.Client.Query(ctx, s.collection, sample)
	if err != nil {
		return err
	}
	for _, point := range points {
		var named map[string]json.RawMessage
		if json.Unmarshal(point.Vector, &named) == nil {
			point.Vector = named[plan.vector]
		}
		s.pending = append(s.pending, plan.search(point.Vector))
	}
	if len(points) == 0 { // an empty collection has to answer too
		s.pending = slices.Repeat([]clusterapi.Object{plan.sample(1)}, sampleSize)
	}
	return nil
}

package proxymetrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxyqueue"
)

// counters are the metrics of requests.
type counters struct {
	requests, refusals *prometheus.CounterVec
	duration, waits    *prometheus.HistogramVec
}

func newCounters() counters {
	buckets := []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10, 60}
	c := counters{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "shepherd_proxy_requests_total",
			Help: "Requests that the proxy answered, by API (rest or grpc) and status: the gRPC code, or the HTTP status if there is none.",
		}, []string{"api", "status"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "shepherd_proxy_request_duration_seconds", Help: "Time from the first byte of a request to the last byte of its response, by API.",
			Buckets: buckets,
		}, []string{"api"}),
		refusals: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "shepherd_proxy_overload_refusals_total",
			Help: "Requests that the proxy refused because the servers had too many of their kind: writes, or searches and other reads.",
		}, []string{"kind"}),
		waits: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "shepherd_proxy_queue_wait_seconds", Help: "Time for which the requests that the queue admitted have waited in it, by kind.",
			Buckets: buckets,
		}, []string{"kind"}),
	}
	// The first increase of a series is visible only if the series exists before.
	for api, statuses := range map[string][]string{"rest": {"200", "429", "502", "504"}, "grpc": {"0", "4", "8", "14"}} {
		c.duration.WithLabelValues(api)
		for _, status := range statuses {
			c.requests.WithLabelValues(api, status)
		}
	}
	for _, kind := range proxyqueue.Kinds {
		c.refusals.WithLabelValues(kind)
		c.waits.WithLabelValues(kind)
	}
	return c
}

func (c counters) decided(kind string, waited time.Duration, admitted bool) {
	if admitted {
		c.waits.WithLabelValues(kind).Observe(waited.Seconds())
	} else {
		c.refusals.WithLabelValues(kind).Inc()
	}
}

func (c counters) ended(r request) {
	c.requests.WithLabelValues(r.api, r.status).Inc()
	c.duration.WithLabelValues(r.api).Observe(r.duration.Seconds())
	if r.overloaded != "" {
		c.refusals.WithLabelValues(r.overloaded).Inc()
	}
}

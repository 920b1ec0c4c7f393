package watch

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics has the metrics of this pod. tend exports those of the cluster.
type metrics struct {
	registry  *prometheus.Registry
	ready     prometheus.Gauge
	fenced    prometheus.Gauge
	lostPeers prometheus.Gauge
	mutePeers prometheus.Gauge
	readyWait prometheus.Gauge
	stopWait  prometheus.Gauge
	waiting   *prometheus.GaugeVec
	released  *prometheus.CounterVec
	errors    *prometheus.CounterVec
	observed  prometheus.Gauge
	expiry    *prometheus.GaugeVec
	outdated  *prometheus.GaugeVec
}

func newMetrics() *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		ready: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_pod_ready", Help: "1 if the pod is ready.",
		}),
		fenced: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_pod_fenced", Help: "1 while the server is fenced, because it is cut off from its peers or acknowledges writes alone.",
		}),
		lostPeers: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_lost_peers", Help: "Peers that a majority finds silent, and to which new connections of the server fail at once.",
		}),
		mutePeers: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_mute_peers", Help: "1 while new connections of the server to a peer fail at once, because that peer's server does not react.",
		}),
		readyWait: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_ready_wait_seconds", Help: "How long the pod has not been ready; 0 if it is ready.",
		}),
		stopWait: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_stop_wait_seconds", Help: "How long the stop of the pod has been held; 0 if it is not held.",
		}),
		waiting: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "shepherd_stop_waiting", Help: "1 for the reason for which the stop of the pod is held.",
		}, []string{"reason"}),
		released: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "shepherd_stops_released_total", Help: "Stops of the server that were allowed, by reason.",
		}, []string{"reason"}),
		errors: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "shepherd_observation_errors_total", Help: "Observations that failed, by target.",
		}, []string{"target"}),
		observed: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_last_observation_timestamp_seconds", Help: "Time at which the server last answered.",
		}),
		expiry: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "shepherd_certificate_expiry_timestamp_seconds", Help: "Time at which the certificate that a port of the server uses expires.",
		}, []string{"port"}),
		outdated: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "shepherd_certificate_outdated", Help: "1 if a port of the server uses another certificate than the pod has in its files.",
		}, []string{"port"}),
	}
	m.registry.MustRegister(m.ready, m.fenced, m.lostPeers, m.mutePeers, m.readyWait, m.stopWait, m.waiting, m.released, m.errors, m.observed, m.expiry, m.outdated)
	// An alert sees the first increase of a series only if the series exists from the beginning.
	for _, target := range []string{"qdrant", "kubernetes", "certificates"} {
		m.errors.WithLabelValues(target)
	}
	for _, reason := range releases {
		m.released.WithLabelValues(string(reason))
	}
	return m
}

func (m *metrics) setReady(ready bool, wait time.Duration) {
	if ready {
		m.ready.Set(1)
		m.readyWait.Set(0)
		return
	}
	m.ready.Set(0)
	m.readyWait.Set(wait.Seconds())
}

func (m *metrics) setFenced(fenced bool) {
	if fenced {
		m.fenced.Set(1)
		return
	}
	m.fenced.Set(0)
}

func (m *metrics) setHeld(held time.Duration, reason Reason) {
	m.waiting.Reset()
	m.waiting.WithLabelValues(string(reason)).Set(1)
	m.stopWait.Set(held.Seconds())
}

func (m *metrics) endHold() {
	m.waiting.Reset()
	m.stopWait.Set(0)
}

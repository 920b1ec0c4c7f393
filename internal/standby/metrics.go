package standby

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	ageMetric = prometheus.NewDesc("shepherd_standby_age_seconds",
		"Age of the standby's copy of a collection, for writes and for deletes. +Inf if it is unknown.", []string{"collection", "kind"}, nil)
	haltedMetric = prometheus.NewDesc("shepherd_standby_halted",
		"1 while a collection is not copied until an operator acts.", []string{"collection"}, nil)
	followingMetric = prometheus.NewDesc("shepherd_standby_following",
		"1 while the standby reaches its primary and follows it.", nil, nil)
)

type metrics struct {
	bytes  prometheus.Counter
	audits *prometheus.CounterVec
	rpo    *prometheus.GaugeVec
}

func newMetrics(o Options) metrics {
	m := metrics{
		bytes: prometheus.NewCounter(prometheus.CounterOpts{Name: "shepherd_standby_received_bytes_total", Help: "Bytes of snapshots from the primary, as compressed."}),
		audits: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "shepherd_standby_audits_total", Help: "Comparisons of a slice with the primary, by result: passed, different or failed.",
		}, []string{"result"}),
		rpo: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "shepherd_standby_rpo_seconds", Help: "Recovery point objective, for writes and for deletes."}, []string{"kind"}),
	}
	for _, result := range []string{"passed", "different", "failed"} {
		m.audits.WithLabelValues(result)
	}
	m.rpo.WithLabelValues("writes").Set(o.RPO.Seconds())
	m.rpo.WithLabelValues("deletes").Set(o.DeletesRPO.Seconds())
	return m
}

func (m metrics) audited(result string) { m.audits.WithLabelValues(result).Inc() }

// Describe implements prometheus.Collector.
func (f *Follower) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector. Ages grow while a cycle hangs.
func (f *Follower) Collect(to chan<- prometheus.Metric) {
	for _, c := range []prometheus.Collector{f.board.bytes, f.board.audits, f.board.rpo} {
		c.Collect(to)
	}
	s, one := f.Status(), map[bool]float64{true: 1}
	to <- prometheus.MustNewConstMetric(followingMetric, prometheus.GaugeValue, one[s.Phase == Following && s.Problem == ""])
	for _, c := range s.Collections {
		to <- prometheus.MustNewConstMetric(haltedMetric, prometheus.GaugeValue, one[c.Halted], c.Name)
		for kind, at := range map[string]time.Time{"writes": c.Writes, "deletes": c.Deletes} {
			seconds := math.Inf(1)
			if !at.IsZero() {
				seconds = s.Time.Sub(at).Seconds()
			}
			to <- prometheus.MustNewConstMetric(ageMetric, prometheus.GaugeValue, seconds, c.Name, kind)
		}
	}
}

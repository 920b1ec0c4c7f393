package standby

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	ageMetric = prometheus.NewDesc("shepherd_standby_age_seconds",
		"Age of the standby's copy of a collection, which is the same for both kinds, writes and deletes. +Inf if it is unknown.", []string{"collection", "kind"}, nil)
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
		bytes: prometheus.NewCounter(prometheus.CounterOpts{Name: "shepherd_standby_received_bytes_total", Help: "Bytes from the primary: of points before their compression, and of snapshots after it."}),
		audits: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "shepherd_standby_audits_total", Help: "Comparisons of a page of points with the primary, by result: passed, different or failed.",
		}, []string{"result"}),
		rpo: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "shepherd_standby_rpo_seconds", Help: "Recovery point objective, which is the same for both kinds."}, []string{"kind"}),
	}
	for _, result := range []string{"passed", "different", "failed"} {
		m.audits.WithLabelValues(result)
	}
	m.rpo.WithLabelValues("writes").Set(o.RPO.Seconds())
	m.rpo.WithLabelValues("deletes").Set(o.RPO.Seconds())
	return m
}

func (m metrics) countAudit(result string) { m.audits.WithLabelValues(result).Inc() }

// Describe implements prometheus.Collector.
func (f *Follower) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector. Ages grow while a cycle hangs.
func (f *Follower) Collect(to chan<- prometheus.Metric) {
	for _, c := range []prometheus.Collector{f.board.bytes, f.board.audits, f.board.rpo} {
		c.Collect(to)
	}
	s := f.Status()
	following := s.Phase == Following && s.Problem == ""
	to <- prometheus.MustNewConstMetric(followingMetric, prometheus.GaugeValue, oneIf(following))
	for _, c := range s.Collections {
		to <- prometheus.MustNewConstMetric(haltedMetric, prometheus.GaugeValue, oneIf(c.Halted), c.Name)
		to <- prometheus.MustNewConstMetric(ageMetric, prometheus.GaugeValue, ageSeconds(c.Writes, s.Time), c.Name, "writes")
		to <- prometheus.MustNewConstMetric(ageMetric, prometheus.GaugeValue, ageSeconds(c.Deletes, s.Time), c.Name, "deletes")
	}
}

func oneIf(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

func ageSeconds(t, now time.Time) float64 {
	if t.IsZero() {
		return math.Inf(1)
	}
	return now.Sub(t).Seconds()
}

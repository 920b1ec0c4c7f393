package proxymetrics

import (
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// answerLasts is longer than several looks at the other region, even if peers of both regions hang.
const answerLasts = 30 * time.Second

// reachOf goes by the age of a file, so that it is also 0 while the container that asks is down or missing.
func reachOf(askedFile string) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "shepherd_standby_reaches_other_region",
		Help: "1 while a proxy pod of a primary can ask whether the other region was promoted, and so would step down.",
	}, func() float64 {
		file, err := os.Stat(askedFile)
		if err != nil || time.Since(file.ModTime()) > answerLasts {
			return 0
		}
		return 1
	})
}

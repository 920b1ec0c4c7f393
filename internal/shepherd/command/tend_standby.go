package command

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/periodic"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

// roleFlags say what a release is in a pair of regions.
type roleFlags struct{ role, writingProxies string }

func (o *roleFlags) addFlags(f *flags) {
	f.StringVar(&o.role, "role", "", "primary or standby, if the release is one of a pair; on a standby, tend applies no declarations")
	f.restrict("role", "", "primary", "standby")
	f.StringVar(&o.writingProxies, "writing-proxies", "", "label selector of the proxy pods that pass writes")
}

func (o *roleFlags) isStandby() bool { return o.role == "standby" }

func (a applications) writeGate() periodic.Service {
	interval := a.applyEvery
	if a.isStandby() {
		// Clients cannot write while a planned promotion waits for the gate.
		interval = a.loop.Interval
	}
	gate := standby.WriteGate{Cluster: a.cluster, Closed: a.gateClosed, Report: a.standbyReport}
	if a.role == "primary" {
		gate.SteppedDown = promauto.With(a.service.Registerer).NewGauge(prometheus.GaugeOpts{
			Name: "shepherd_standby_stepped_down", Help: "1 while a primary refuses writes, because the other region was promoted after it.",
		})
	}
	return a.every(interval, "standby", "Standby", false, gate)
}

// standbyReport returns what the follower of the other region checks before a planned promotion.
func (a applications) standbyReport(ctx context.Context) (standby.Report, error) {
	state, err := a.client.State(ctx)
	if err != nil {
		return standby.Report{}, err
	}
	report := standby.Report{Declarations: a.declared.Digests()}
	comparisons := consistency.Parse(state[consistency.Key])
	differing := comparisons.Differing()
	for _, r := range comparisons.Received() {
		// A primary that is being switched repairs nothing, so the promotion has to compare all its new replicas.
		if r.Stage == plan.Stale || a.isStandby() {
			differing[r.Shard] = true
		}
	}
	for shard := range differing {
		report.Differing = append(report.Differing, shard.String())
	}
	slices.Sort(report.Differing)
	return report, nil
}

// gateClosed reports whether this is a standby, and no pod of the proxy is left that passes writes.
func (a applications) gateClosed(ctx context.Context) (bool, error) {
	if !a.isStandby() {
		return false, nil
	}
	pods, err := a.api.CoreV1().Pods(a.namespace).List(ctx, metav1.ListOptions{
		LabelSelector: a.writingProxies, FieldSelector: "status.phase!=Succeeded,status.phase!=Failed",
	})
	if err != nil {
		return false, err
	}
	return len(pods.Items) == 0, nil
}

// Package preflight compares what values need with what a cluster has, before a release exists. Observe reads the
// cluster and changes nothing. Check is a pure function of that and the values.
package preflight

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

// Status says whether the cluster meets a need.
type Status string

const (
	// Met needs no action.
	Met Status = "ok"
	// Warning means that the release works, but not as well as its values suggest.
	Warning Status = "warning"
	// Unknown means that the API server does not show it, or not to this user.
	Unknown Status = "unknown"
	// Unmet means that the installation fails, or that a part of the release does not work.
	Unmet Status = "unmet"
)

// Finding is the result for one need.
type Finding struct {
	Need   string `json:"need"`
	Status Status `json:"status"`
	Detail string `json:"detail"`
	// Remedy is a change of the cluster that meets the need.
	Remedy string `json:"remedy,omitempty"`
	// Rights are those that the user lacks for the need.
	Rights []Right `json:"rights,omitempty"`
	// Values fit the release to the cluster as it is.
	Values Values `json:"values,omitempty"`
	// TurnsOff names the protection or the feature that Values give up.
	TurnsOff string `json:"turnsOff,omitempty"`
	// Lowers names the capacity that Values give up, and the risk of that.
	Lowers string `json:"lowers,omitempty"`
}

func finding(status Status, format string, args ...any) *Finding {
	return &Finding{Status: status, Detail: fmt.Sprintf(format, args...)}
}

func (f *Finding) remedy(format string, args ...any) *Finding {
	f.Remedy = fmt.Sprintf(format, args...)
	return f
}

// set adds a value to those that fit the cluster. The keys of the path are separated by dots.
func (f *Finding) set(path string, value any) *Finding {
	f.Values = helmvalues.Merge(f.Values, nested(path, value))
	return f
}

func (f *Finding) turnsOff(protection string) *Finding {
	f.TurnsOff = protection
	return f
}

// checks return nil if the values do not have the need. Each sees the values that those before it have fitted, so
// the storage class comes before its snapshots, and permissions come after all that removes objects.
var checks = []struct {
	need  string
	check func(Settings, Cluster) *Finding
}{
	{"Kubernetes", checkVersion},
	{"nodes", checkNodes},
	{"CPU target", checkCPUTarget},
	{"zones", checkZones},
	{"node upgrades", checkNodeUpgrades},
	{"CSI driver", checkDriver},
	{"class permissions", checkClassRights},
	{"storage class", checkClasses},
	{"scratch volume", checkScratchVolume},
	{"disk quota", checkDiskQuota},
	{"volume expansion", checkExpansion},
	{"snapshot permissions", checkSnapshotRights},
	{"volume snapshots", checkSnapshots},
	{"backup identity", checkBackupIdentity},
	{"metrics-server", checkMetricsServer},
	{"Prometheus operator", checkOperator},
	{"monitor permissions", checkMonitorRights},
	{"Prometheus selectors", checkSelectors},
	{"Prometheus access", checkScrapers},
	{"IP family", checkIPFamily},
	{"service mesh", checkMesh},
	{"load balancer", checkLoadBalancer},
	{"network policies", checkPolicies},
	{"other APIs", checkAPIs},
	{"admission policies", checkGuard},
	{"node permissions", checkNodeRights},
	{"permissions", checkPermissions},
}

// Report has a finding for each need of some values.
type Report struct {
	Findings []Finding `json:"findings"`
}

// Check compares the values with the cluster.
func Check(values Values, cluster Cluster) (Report, error) {
	var report Report
	for _, c := range checks {
		settings, err := values.Settings()
		if err != nil {
			return Report{}, err
		}
		found := c.check(settings, cluster)
		if found == nil {
			continue
		}
		found.Need = c.need
		report.Findings = append(report.Findings, *found)
		values = helmvalues.Merge(values, found.Values)
	}
	return report, nil
}

// Passed reports whether no need is unmet.
func (r Report) Passed() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Status == Unmet })
}

// Fits reports whether the values of the findings leave no need unmet.
func (r Report) Fits() bool {
	return !slices.ContainsFunc(r.Findings, Finding.blocks)
}

// WithoutValues returns the report with changes of the cluster as its only advice. The values are chosen for a release
// without data, and can harm one that runs.
func (r Report) WithoutValues() Report {
	var report Report
	for _, f := range r.Findings {
		report.Findings = append(report.Findings, Finding{Need: f.Need, Status: f.Status, Detail: f.Detail, Remedy: f.Remedy, Rights: f.Rights})
	}
	return report
}

func (f Finding) blocks() bool { return f.Status == Unmet && f.Values == nil }

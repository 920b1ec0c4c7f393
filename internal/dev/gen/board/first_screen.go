package board

import (
	"fmt"
	"strings"
)

// status has the number of the first condition that holds.
const status = `4 * count(absent(app_info{RELEASE}))
or 3 * group(` + hasMajority + ` == 0)
or 2 * group(max(collection_active_replicas_min{RELEASE}) == 0 and max(collection_dead_replicas{RELEASE}) > 0)
or 2 * group(shepherd_shards_unavailable{SHEPHERD} > 0)
or group(` + workingPeers + ` < ` + knownPeers + `)
or group(up{RELEASE} == 0 or collection_dead_replicas{RELEASE} > 0 or app_status_recovery_mode{RELEASE} > 0)
or vector(0)`

const (
	knownPeers   = `max by (namespace, job) (cluster_peers_total{RELEASE})`
	workingPeers = `sum by (namespace, job) (cluster_working_state{RELEASE, state="working"})`
	hasMajority  = `(2 * ` + workingPeers + ` > bool ` + knownPeers + `)`
)

// firing has a series for each alert of the release. The recording rule shows that Prometheus has the alerts at all.
func firing(severity string) []query {
	var selectors []string
	for _, scope := range []string{"RELEASE", "SHEPHERD", "PODS", "CLAIMS", `namespace=~"$namespace", horizontalpodautoscaler=~"$statefulset"`} {
		selectors = append(selectors, fmt.Sprintf(`ALERTS{%s, alertname=~"(Qdrant|Shepherd).*", alertstate="firing", %s}`, scope, severity))
	}
	const none = `label_replace(0 * max(qdrant:up:sum{RELEASE}), "alertname", "firing", "", "")`
	return []query{{"{{alertname}}", fmt.Sprintf("count by (alertname) (%s) or on () %s", strings.Join(selectors, " or "), none)}}
}

func value(expr string) []query { return []query{{expr: expr}} }

func ofLimit(used, resource string) []query {
	const limit = `kube_pod_container_resource_limits{PODS, container="qdrant", resource=%q}`
	return value(fmt.Sprintf("max(max by (namespace, pod) (%s) / max by (namespace, pod) ("+limit+"))", used, resource))
}

const aboutSearches = "Time in the server of successful searches, over REST and gRPC." + aboutBuckets

var firstTiles = []tile{
	{
		id: 73, title: "Status", width: 5, queries: value(status),
		about:   "Yellow: a peer is lost, or a replica is not Active. Red: a shard or the majority is lost, or no server is scraped.",
		words:   map[string]string{"0": "healthy", "1": "degraded", "2": "shard unavailable", "3": "no majority", "4": "no metrics"},
		colours: []colour{{0, green}, {1, yellow}, {2, red}},
	},
	{
		id: 2, title: "Peers up", width: 3, unit: "percentunit",
		about:   "Share of the cluster's peers that Prometheus can scrape. A single server counts as one peer.",
		queries: value(`clamp_max(sum(up{RELEASE}) / sum(` + knownPeers + ` or count by (namespace, job) (up{RELEASE})), 1)`),
		colours: []colour{{0, red}, {0.501, yellow}, {1, green}},
	},
	{
		id: 74, title: "Critical alerts", width: 6, queries: firing(`severity="critical"`), colours: []colour{{0, green}, {1, red}},
		about: "Firing alerts of this release. Each has a runbook in docs/alerts.",
	},
	{
		id: 75, title: "Warnings", width: 6, queries: firing(`severity!="critical"`), colours: []colour{{0, green}, {1, yellow}},
		about: "The other firing alerts of this release.",
	},
	{
		id: 76, title: "Age of the last backup", unit: "s",
		about:   "Time since the newest whole backup began. An alert compares it with the objective.",
		queries: value(`time() - max(shepherd_backup_newest_timestamp_seconds{SHEPHERD} > 0) or -group(shepherd_backup_newest_timestamp_seconds{SHEPHERD})`),
		words:   map[string]string{"-1": "no backup"}, colours: []colour{{-1, red}, {0, blue}},
	},

	{id: 77, title: "Search p50", unit: "s", about: aboutSearches, queries: value(searches.quantile(0.5) + orNaN)},
	{id: 78, title: "Search p95", unit: "s", about: aboutSearches, queries: value(searches.quantile(0.95) + orNaN)},
	{id: 79, title: "Search p99", unit: "s", about: aboutSearches, queries: value(searches.quantile(0.99) + orNaN)},
	{
		id: 80, title: "Searches under 10 ms", unit: "percentunit", queries: value(searches.within(10) + orNaN),
		about: "Exact share of the successful searches that took at most 10 ms in the server.",
	},
	{id: 81, title: "Search requests", unit: "reqps", about: "A batch of searches counts once.", queries: value(searches.perSecond())},
	{id: 82, title: "Write requests", unit: "reqps", about: "Upserts, updates and deletes. A batch counts once.", queries: value(writes.perSecond())},

	{
		id: 83, title: "Server errors", width: 6, unit: "percentunit", queries: value(serverErrors.perSecond() + " / " + allRequests.perSecond()),
		about:   "Share of the requests on points that failed in a server. The row Proxy has those that reached none.",
		colours: []colour{{0, green}, {0.001, yellow}, {0.05, red}},
	},
	{
		id: 84, title: "CPU of its limit, busiest pod", width: 6, unit: "percentunit",
		about:   "From cAdvisor and kube-state-metrics. It is not measured without a limit.",
		queries: ofLimit(`rate(container_cpu_usage_seconds_total{PODS, container="qdrant"}[$__rate_interval])`, "cpu"),
		colours: []colour{{0, green}, {0.9, yellow}},
	},
	{
		id: 85, title: "Memory of its limit, fullest pod", width: 6, unit: "percentunit",
		about:   "The working set, which includes the page cache that is in use. From cAdvisor and kube-state-metrics.",
		queries: ofLimit(`container_memory_working_set_bytes{PODS, container="qdrant"}`, "memory"),
		colours: []colour{{0, green}, {0.85, yellow}, {0.95, red}},
	},
	{
		id: 86, title: "Disk used, fullest volume", width: 6, unit: "percentunit",
		about:   "From the kubelet. The production profile refuses writes at 90 %.",
		queries: value(`1 - min(kubelet_volume_stats_available_bytes{CLAIMS} / kubelet_volume_stats_capacity_bytes{CLAIMS})`),
		colours: []colour{{0, green}, {0.8, yellow}, {0.9, red}},
	},
}

var firstGraphs = []graph{
	{
		id: 26, title: "Points in all replicas", about: "A point counts once for each replica. The server reports approximate numbers.",
		queries: []query{{"{{id}}", `sum by (id) (collection_points{SERVERS})`}},
	},
	{
		id: 43, title: "Growth in all replicas, points a second", anyRange: true,
		about:   "Added points less deleted ones. A point that is overwritten does not count.",
		queries: []query{{"{{id}}", `sum by (id) (deriv(collection_points{SERVERS}[5m]))`}},
	},
}

package board

// releaseRows need the metrics of Kubernetes or of shepherd.
var releaseRows = []row{
	{id: 45, title: "Kubernetes", graphs: []graph{
		{
			id: 46, title: "Free space on the volumes", unit: "percentunit",
			about:   "Share of each volume that is free. The server refuses writes when its data volume is full. From the kubelet.",
			queries: []query{{"{{persistentvolumeclaim}}", `kubelet_volume_stats_available_bytes{CLAIMS} / kubelet_volume_stats_capacity_bytes{CLAIMS}`}},
		},
		{
			id: 47, title: "Growth of the volumes", unit: "bytes", anyRange: true,
			about:   "Change of the used space per day, at the rate of the last hour. From the kubelet.",
			queries: []query{{"{{persistentvolumeclaim}}", `deriv(kubelet_volume_stats_used_bytes{CLAIMS}[1h]) * 86400`}},
		},
		{
			id: 48, title: "CPU",
			about:   "CPUs that each server uses. From cAdvisor.",
			queries: []query{{"{{pod}}", `sum by (pod) (rate(container_cpu_usage_seconds_total{PODS, container="qdrant"}[$__rate_interval]))`}},
		},
		{
			id: 49, title: "Restarts of containers",
			about:   "Restarts within an hour, of the server and of shepherd. From kube-state-metrics.",
			queries: []query{{"{{pod}} {{container}}", `sum by (pod, container) (increase(kube_pod_container_status_restarts_total{namespace=~"$namespace", pod=~"${statefulset:raw}-([0-9]+|(proxy|slo|follow)-.*)|${shepherd:raw}-.*", container=~"qdrant|shepherd-.*|tend"}[1h]))`}},
		},
	}},
	{id: 50, title: "Shepherd", graphs: []graph{
		{
			id: 51, title: "Replicas by state",
			about:   "Replicas of all collections, by the least healthy state that a peer reports. Empty without shepherd.",
			queries: []query{{"{{state}}", `max by (state) (sum by (pod, state) (shepherd_replicas{SHEPHERD}))`}},
		},
		{
			id: 52, title: "Moves",
			about:   "Changes to replicas that shepherd started, finished or gave up within an hour.",
			queries: []query{{"{{kind}} ({{why}}) {{result}}", `sum by (kind, why, result) (increase(shepherd_moves_total{SHEPHERD}[1h])) > 0`}},
		},
		{
			id: 53, title: "Stops that are held", unit: "s",
			about:   "How long the stop of each pod has been held, until its shards are safe elsewhere and it is its turn.",
			queries: []query{{"{{pod}}", `max by (pod) (shepherd_stop_wait_seconds{SHEPHERD})`}},
		},
		{
			id: 54, title: "Problems that wait for somebody",
			about:   "Problems that shepherd does not solve by itself, by reason. /shepherd status describes them.",
			queries: []query{{"{{reason}}", `max by (reason) (shepherd_blocked{SHEPHERD}) or on () label_replace(0 * max(shepherd_leader{SHEPHERD}), "reason", "none", "", "")`}},
		},
	}},
	{id: 55, title: "Proxy", graphs: []graph{
		{
			id: 56, title: "Requests through the proxy", unit: "reqps",
			about:   "Requests that the proxy answered, by API and status: the gRPC code, or the HTTP status if there is none.",
			queries: []query{{"{{api}} {{status}}", `sum by (api, status) (rate(shepherd_proxy_requests_total{SHEPHERD}[$__rate_interval]))`}},
		},
		{
			id: 57, title: "Latency at the proxy", unit: "s",
			about: "Time from the first byte of a request to the last byte of its response, with the time in the server and slow clients.",
			queries: []query{
				{"{{api}} p50", `histogram_quantile(0.5, sum by (le, api) (rate(shepherd_proxy_request_duration_seconds_bucket{SHEPHERD}[$__rate_interval])))`},
				{"{{api}} p95", `histogram_quantile(0.95, sum by (le, api) (rate(shepherd_proxy_request_duration_seconds_bucket{SHEPHERD}[$__rate_interval])))`},
				{"{{api}} p99", `histogram_quantile(0.99, sum by (le, api) (rate(shepherd_proxy_request_duration_seconds_bucket{SHEPHERD}[$__rate_interval])))`},
			},
		},
		{
			id: 91, title: "Refusals for overload", unit: "reqps",
			about:   "Requests that the proxy refused because the servers had too many of their kind.",
			queries: []query{{"{{kind}}", `sum by (kind) (rate(shepherd_proxy_overload_refusals_total{SHEPHERD}[$__rate_interval]))`}},
		},
		{
			id: 92, title: "Wait in the proxy's queue", unit: "s",
			about:   "The p95 of the time for which admitted requests have waited in the queue. It rises when the servers are at their capacity.",
			queries: []query{{"{{kind}}", `histogram_quantile(0.95, sum by (le, kind) (rate(shepherd_proxy_queue_wait_seconds_bucket{SHEPHERD}[$__rate_interval])))`}},
		},
		{
			id: 58, title: "Connections to the proxy",
			about:   "Open connections of clients, by what nginx does with them.",
			queries: []query{{"{{state}}", `sum by (state) (shepherd_proxy_connections{SHEPHERD})`}},
		},
		{
			id: 59, title: "Life of the certificate for clients", unit: "s",
			about:   "Time until the certificate of the proxy expires.",
			queries: []query{{"{{pod}}", `min by (pod) (shepherd_proxy_certificate_expiry_timestamp_seconds{SHEPHERD}) - time()`}},
		},
	}},
	{id: 60, title: "Backups", graphs: []graph{
		{
			id: 61, title: "Age of the backups", unit: "s",
			about: "Time since the newest backup began, since the newest verified one did, and since the newest set of volume snapshots did.",
			queries: []query{
				{"newest {{job}}", `time() - max by (job) (shepherd_backup_newest_timestamp_seconds{SHEPHERD} > 0)`},
				{"verified {{job}}", `time() - max by (job) (shepherd_backup_verified_timestamp_seconds{SHEPHERD} > 0)`},
				{"volume snapshots {{job}}", `time() - max by (job) (shepherd_volume_snapshot_newest_timestamp_seconds{SHEPHERD} > 0)`},
			},
		},
		{
			id: 62, title: "Size of all backups", unit: "bytes",
			about: "Bytes of the complete backups in the store.",
			queries: []query{
				{"{{job}}", `max by (job) (shepherd_backup_stored_bytes{SHEPHERD})`},
				{"{{job}}, added by the newest", `max by (job) (shepherd_backup_added_bytes{SHEPHERD})`},
			},
		},
	}},
	{id: 63, title: "Objectives", graphs: []graph{
		{
			id: 64, title: "Availability", unit: "percentunit", anyRange: true,
			about: "Share of the probe's searches that succeeded in the last hour.",
			queries: []query{
				{"{{collection}}", `1 - sum by (job, collection) (rate(shepherd_slo_errors_total{SHEPHERD, objective="availability"}[1h]))` +
					` / sum by (job, collection) (rate(shepherd_slo_events_total{SHEPHERD, objective="availability"}[1h]))`},
				{"{{collection}} objective", `max by (job, collection) (shepherd_slo_objective_ratio{SHEPHERD, objective="availability"})`},
			},
		},
		{
			id: 65, title: "Latency", unit: "percentunit", anyRange: true,
			about: "Share of the probe's successful searches that were within the limit in the last hour.",
			queries: []query{
				{"{{collection}}", `1 - sum by (job, collection) (rate(shepherd_slo_errors_total{SHEPHERD, objective="latency"}[1h]))` +
					` / sum by (job, collection) (rate(shepherd_slo_events_total{SHEPHERD, objective="latency"}[1h]))`},
				{"{{collection}} objective", `max by (job, collection) (shepherd_slo_objective_ratio{SHEPHERD, objective="latency"})`},
			},
		},
		{
			id: 66, title: "Recall", unit: "percentunit", anyRange: true,
			about: "Mean recall@10 of the last 500 queries. A gap means that it is unknown.",
			queries: []query{
				{"{{collection}}", `min by (job, collection) (shepherd_slo_recall_ratio{SHEPHERD})`},
				{"{{collection}} objective", `max by (job, collection) (shepherd_slo_objective_ratio{SHEPHERD, objective="recall"})`},
			},
		},
		{
			id: 67, title: "Error budget remaining", unit: "percentunit", anyRange: true,
			about:   "Over 30 days, or the retention of Prometheus if that is shorter. Below 0, the objective is missed.",
			queries: []query{{"{{collection}} {{objective}}", `shepherd_slo:error_budget_remaining:ratio{SHEPHERD}`}},
		},
	}},
	{id: 68, title: "Standby", graphs: []graph{
		{
			id: 69, title: "Age of the copies", unit: "s", anyRange: true,
			about:   "What a forced promotion would lose. A collection without a complete copy has no line.",
			queries: []query{{"{{collection}}", `max by (namespace, collection) (shepherd_standby_age_seconds{SHEPHERD})`}},
		},
		{
			id: 70, title: "Received from the primary", unit: "Bps", anyRange: true,
			about:   "Changed points, and whole copies as compressed.",
			queries: []query{{"{{namespace}}", `rate(shepherd_standby_received_bytes_total{SHEPHERD}[$__rate_interval])`}},
		},
		{
			id: 71, title: "Halted collections", anyRange: true,
			about:   "1 while a collection waits for an operator.",
			queries: []query{{"{{collection}}", `shepherd_standby_halted{SHEPHERD}`}},
		},
		{
			id: 72, title: "Audits", anyRange: true,
			about:   "Comparisons of a page of points with the primary.",
			queries: []query{{"{{result}}", `increase(shepherd_standby_audits_total{SHEPHERD}[$__rate_interval])`}},
		},
	}},
}

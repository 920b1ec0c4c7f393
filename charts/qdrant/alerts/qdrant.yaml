# Alerts on metrics of the Qdrant server. This is a Prometheus rule file, which the compose stack mounts unchanged.
#
# The PrometheusRule of the chart replaces one literal: job="qdrant" becomes namespace="<namespace>",
# job="<fullname>-headless". It occurs only in selectors, and here. Aggregations keep namespace and job, so that alerts
# of several releases stay separate.
#
# These metrics do not show whether there is a leader, the state of a single replica, the replication factor of a
# collection, and the disk (see kubernetes.yaml). When a peer dies, the other peers report its replicas as "active"
# until a write to them fails. So the alerts on peers matter even when those on replicas do not fire.
groups:
  - name: qdrant-peers
    rules:
      - alert: QdrantInstanceDown
        expr: up{job="qdrant"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Qdrant on {{ or $labels.pod $labels.instance }} does not respond
          description: >-
            Prometheus has not been able to scrape {{ or $labels.pod $labels.instance }} for 2 minutes. Shards without
            another replica cannot be read.
          runbook: >-
            Check the state of the container and its last log lines, including those of the previous run. An instance
            that loads large collections does not respond until it has finished.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantInstanceDown.md

      # The metric `up` itself disappears with the last target.
      - alert: QdrantAbsent
        expr: absent(up{job="qdrant"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Prometheus has no Qdrant instance
          description: >-
            There has been no scrape target for 5 minutes, so none of the other alerts can fire. This is expected only
            if Qdrant was scaled to 0 on purpose.
          runbook: >-
            Check that the pods or containers exist. Then check that Prometheus' service discovery selects them and that
            Prometheus can reach the metrics port.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantAbsent.md

      - alert: QdrantMetricsAbsent
        expr: |-
          up{job="qdrant"} == 1 unless on (namespace, job, instance) app_status_recovery_mode{job="qdrant"}
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Metrics of Qdrant are absent
          description: >-
            Prometheus scrapes a server, but lacks the series that every server exports. The alerts on that server
            cannot fire.
          runbook: >-
            Remove the prefix of the metric names, or the relabeling that drops them.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantMetricsAbsent.md

      - alert: QdrantRecoveryMode
        expr: app_status_recovery_mode{job="qdrant"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Qdrant on {{ or $labels.pod $labels.instance }} runs in recovery mode
          description: In recovery mode no shard is loaded. Collections can only be listed and deleted.
          runbook: >-
            Give the server more memory, or delete the collection that does not fit. Then start the server without
            storage.recovery_mode.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantRecoveryMode.md

      - alert: QdrantQuorumLost
        expr: |-
          max by (namespace, job) (cluster_peers_total{job="qdrant"})
            >= 2 * count by (namespace, job) (up{job="qdrant"} == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Half or fewer of the Qdrant peers respond
          description: >-
            The cluster has {{ $value }} peers and needs more than half of them. Until then, collections cannot be
            created or changed, and no replica can change its state.
          runbook: Start the missing peers with their volumes. Do not remove them, and do not bootstrap a new cluster.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantQuorumLost.md

      # Only in cluster mode: a single server has no cluster_peers_total.
      - alert: QdrantPeersMissing
        expr: |-
          max by (namespace, job) (cluster_peers_total{job="qdrant"})
            > count by (namespace, job) (up{job="qdrant"} == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Some Qdrant peers do not respond
          description: >-
            The cluster has {{ $value }} peers, but fewer of them respond. A peer that was scaled away without being
            removed from the cluster counts too and keeps its vote.
          runbook: >-
            GET /cluster lists the peers and the failed messages. Start the missing peer again. If its replicas exist
            elsewhere, you can instead remove it with DELETE /cluster/peer/<id>, without force.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPeersMissing.md

      - alert: QdrantPeerOutsideCluster
        expr: |-
          count by (namespace, job) (up{job="qdrant"} == 1)
            > max by (namespace, job) (cluster_peers_total{job="qdrant"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: A Qdrant instance runs outside the cluster
          description: >-
            {{ $value }} instances respond, which is more than the largest cluster has peers. The instance outside the
            cluster serves clients from its own data, which may be empty.
          runbook: >-
            Compare GET /cluster on every instance. The instance that lists only itself lost its volume or was removed
            from the cluster. Stop sending clients to it first.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPeerOutsideCluster.md

      - alert: QdrantPeersDisagree
        expr: |-
          max by (namespace, job) (cluster_peers_total{job="qdrant"})
            != min by (namespace, job) (cluster_peers_total{job="qdrant"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Qdrant peers disagree on the size of the cluster
          description: >-
            One peer counts {{ $value }} peers, another one fewer. There may be two clusters behind one Service.
          runbook: >-
            Compare the peers, the leader and the term that GET /cluster returns on every instance. Stop sending clients
            to the instances in the minority.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPeersDisagree.md

  - name: qdrant-consensus
    rules:
      # The server restarts its consensus after an error, first after 1 s, then after 2, 4, 8 s and so on.
      # What is still stopped after 5 minutes has failed eight times, or is an older server, which restarts nothing.
      - alert: QdrantConsensusStopped
        expr: cluster_working_state{job="qdrant", state="stopped"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Consensus has stopped on {{ or $labels.pod $labels.instance }}
          description: >-
            For 5 minutes, the peer has served requests from a state that no longer changes. Without shepherd it stays
            ready, so clients still reach it.
          runbook: >-
            GET /cluster on this instance shows the error (consensus_thread_status). If the peer was removed from the
            cluster, give it an empty volume. If it has pending operations, run /shepherd skip-entry before any restart.
            Otherwise restart it.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantConsensusStopped.md

      # A sample of a server that shuts down is no failure: more than a minute of the last ten is. Without the second
      # condition, the last sample of an instance that is gone would count for ten minutes.
      - alert: QdrantConsensusRestarts
        expr: |-
          avg_over_time(cluster_working_state{job="qdrant", state="stopped"}[10m]) > 0.1
            and cluster_working_state{job="qdrant", state="stopped"}
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Consensus fails on {{ or $labels.pod $labels.instance }}
          description: >-
            Consensus has been stopped for {{ $value | humanizePercentage }} of the last 10 minutes. Meanwhile the peer
            does not follow changes of collections and replicas. The server restarts it by itself.
          runbook: >-
            The log of the instance has the error ("Consensus stopped with error"). Check for a full or broken disk. If
            it does not recover, QdrantConsensusStopped fires.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantConsensusRestarts.md

      - alert: QdrantConsensusPending
        expr: cluster_pending_operations_total{job="qdrant"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Consensus operations are not applied on {{ or $labels.pod $labels.instance }}
          description: >-
            {{ $value }} committed operations have not been applied for 5 minutes, so this peer has an outdated view of
            collections and replicas.
          runbook: >-
            Check the log of the instance for consensus errors, and check for a busy or full disk. If the number does
            not fall, run /shepherd skip-entry before any restart, because the peer may not start again.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantConsensusPending.md

      # Each election raises the term. A restart of the leader costs one, so a rollout of a few pods stays below.
      - alert: QdrantLeaderChanges
        expr: max by (namespace, job) (changes(cluster_term{job="qdrant"}[1h])) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The Qdrant peers keep electing leaders
          description: >-
            There have been {{ $value }} elections within an hour. During an election, collections and replicas cannot
            change, and transfers wait.
          runbook: >-
            Look for peers that restart, for packet loss between nodes, and for CPU throttling. On a slow network, raise
            cluster.tickPeriodMs.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantLeaderChanges.md

  - name: qdrant-replicas
    rules:
      # The metric is also 0 when there is no shard at all, hence the second condition.
      - alert: QdrantShardUnavailable
        expr: |-
          max by (namespace, job) (collection_active_replicas_min{job="qdrant"}) == 0
            and max by (namespace, job) (collection_dead_replicas{job="qdrant"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A Qdrant shard has no active replica
          description: Requests that need this shard fail.
          runbook: >-
            GET /collections/<name>/cluster shows the shard. Start the peer that holds it, or restore the collection
            from a backup.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantShardUnavailable.md

      # Every peer exports the same number for the whole cluster, so use max instead of sum. "dead" in the metric name
      # means any state except active. A replica in a transfer counts until the transfer ends, hence the long `for`.
      - alert: QdrantReplicasNotActive
        expr: max by (namespace, job) (collection_dead_replicas{job="qdrant"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Some Qdrant replicas are not active
          description: >-
            For 15 minutes, {{ $value }} shards have had at least one replica that is dead or in a transfer that does
            not finish.
          runbook: >-
            GET /collections/<name>/cluster shows states and transfers. A dead replica recovers by itself when its peer
            is up and another replica is active. Restart a transfer that makes no progress.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantReplicasNotActive.md

      # The replication factor of a collection is not exported. The default of the chart is 2 with three pods or more.
      # If a collection on three or more peers has a factor of 1 on purpose, switch this alert off:
      # metrics.prometheusRule.alerts.QdrantReplicasMissing.enabled=false.
      - alert: QdrantReplicasMissing
        expr: |-
          min by (namespace, job) (collection_active_replicas_min{job="qdrant"}) == 1
            and max by (namespace, job) (cluster_peers_total{job="qdrant"}) >= 3
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: A Qdrant shard has only one active replica
          description: >-
            For 15 minutes, at least one shard has had only one active replica, in a cluster of three or more peers. The
            shard cannot be read while that peer restarts, and is lost with its disk.
          runbook: >-
            Find the shard with GET /collections/<name>/cluster, and replicate it (replicate_shard) to a peer that has
            no replica. If applications ask for one replica, set collection.minReplicationFactor, and shepherd adds more.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantReplicasMissing.md

  - name: qdrant-requests
    rules:
      # Server errors: 5xx, and 408 when a request timed out inside the server.
      - alert: QdrantRestErrors
        expr: |-
          sum by (namespace, job) (rate(rest_responses_total{job="qdrant", status=~"5..|408"}[5m]))
            / sum by (namespace, job) (rate(rest_responses_total{job="qdrant"}[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Qdrant fails REST requests
          description: >-
            {{ $value | humanizePercentage }} of REST requests on points were answered with 5xx or 408 in the last 5
            minutes.
          runbook: >-
            The error panel of the dashboard shows endpoint and status. Errors right after the loss of a peer come from
            shards without another replica. 408 comes from overload.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantRestErrors.md

      # gRPC codes: 2 unknown, 4 deadline exceeded, 13 internal, 14 unavailable, 15 data loss. Others are client errors.
      - alert: QdrantGrpcErrors
        expr: |-
          sum by (namespace, job) (rate(grpc_responses_total{job="qdrant", status=~"2|4|13|14|15"}[5m]))
            / sum by (namespace, job) (rate(grpc_responses_total{job="qdrant"}[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Qdrant fails gRPC requests
          description: >-
            {{ $value | humanizePercentage }} of gRPC requests on points ended with a server error in the last 5
            minutes.
          runbook: >-
            The error panel of the dashboard shows endpoint and code. Code 14 right after the loss of a peer comes from
            shards without another replica. Code 4 comes from overload.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantGrpcErrors.md

      # 0.5 s is the boundary of a histogram bucket. Quantiles are exact at a boundary and interpolated in between.
      - alert: QdrantSearchLatencyHigh
        expr: |-
          histogram_quantile(0.99, sum by (namespace, job, le) (
            rate(rest_responses_duration_seconds_bucket{job="qdrant", endpoint=~".*/points/(query|search|recommend|discover)(/.*)?"}[5m])
            or
            rate(grpc_responses_duration_seconds_bucket{job="qdrant", endpoint=~".*/(Query|Search|Recommend|Discover).*"}[5m])
          )) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Qdrant searches are slow
          description: >-
            For 10 minutes, 1 % of searches have taken longer than 0.5 s, measured in the server. The 99th percentile is
            about {{ $value | humanizeDuration }}.
          runbook: >-
            GET /profiler/slow_requests lists the slowest requests. Check for points that are not indexed yet, major
            page faults (vectors do not fit in memory) and CPU throttling.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantSearchLatencyHigh.md

  - name: qdrant-resources
    rules:
      # The server exports this only for a resource that has a quota.
      - alert: QdrantQuotaExceeded
        expr: quota_exceeded{job="qdrant"} == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Qdrant on {{ or $labels.pod $labels.instance }} is over its quota of {{ $labels.resource }}
          description: >-
            The server refuses writes that need more {{ $labels.resource }}. Its peers treat it as if it were away, so
            shards on it lack a copy, and shards without another copy take no writes.
          runbook: >-
            GET /quotas shows the limits and the usage. Delete points or old snapshots, or give the server more. It
            accepts writes again when usage is 5 percentage points below the limit.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantQuotaExceeded.md

      # 0 means no limit.
      - alert: QdrantOpenFilesHigh
        expr: process_open_fds{job="qdrant"} / (process_max_fds{job="qdrant"} > 0) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Qdrant on {{ or $labels.pod $labels.instance }} is running out of file descriptors
          description: >-
            {{ $value | humanizePercentage }} of the allowed file descriptors are open. At the limit, writes fail and
            segments do not load.
          runbook: >-
            Raise the nofile limit of the container. Fewer segments and fewer collections (one with a tenant field
            instead of one for each tenant) need fewer files.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantOpenFilesHigh.md

      - alert: QdrantMemoryMapsHigh
        expr: process_open_mmaps{job="qdrant"} / (system_max_mmaps{job="qdrant"} > 0) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Qdrant on {{ or $labels.pod $labels.instance }} is running out of memory maps
          description: >-
            {{ $value | humanizePercentage }} of vm.max_map_count is in use. At the limit, the server cannot open
            segments and stops.
          runbook: Raise vm.max_map_count on the host (sysctl) to 262144 or more.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantMemoryMapsHigh.md

  - name: qdrant-dashboard
    rules:
      # Without this series, the dashboard shows the alerts as not measured.
      - record: qdrant:up:sum
        expr: sum by (namespace, job) (up{job="qdrant"})

# Alerts on metrics of Kubernetes: volumes from the kubelet, memory from cAdvisor, restarts and limits from
# kube-state-metrics.
#
# The PrometheusRule of the chart replaces four literals. They occur only in selectors, and here:
#   namespace="qdrant"   becomes  namespace="<namespace>"
#   "qdrant-pods"        becomes  "<fullname>-[0-9]+"
#   "qdrant-claims"      becomes  "qdrant-(storage|snapshots|audit)-<fullname>-[0-9]+"
#   "qdrant-autoscaler"  becomes  "<fullname>"
groups:
  - name: qdrant-volumes
    rules:
      - alert: QdrantVolumeNearlyFull
        expr: |-
          kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"}
            / kubelet_volume_stats_capacity_bytes{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"} < 0.15
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Volume {{ $labels.persistentvolumeclaim }} is nearly full
          description: >-
            {{ $value | humanizePercentage }} of the space is left. Qdrant needs space for a copy of each segment that
            it optimizes, and refuses writes when the data volume is full.
          runbook: Expand the claim (the storage class must allow it), or delete old snapshots or points.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantVolumeNearlyFull.md

      # Only below half, so that the first import into a new volume does not fire the alert.
      - alert: QdrantVolumeFillingUp
        expr: |-
          predict_linear(kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"}[6h], 24 * 3600) < 0
            and
          kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"}
            / kubelet_volume_stats_capacity_bytes{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"} < 0.5
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Volume {{ $labels.persistentvolumeclaim }} will be full within a day
          description: >-
            Less than half of the space is left. At the rate of the last 6 hours, the volume will be full within 24
            hours.
          runbook: >-
            Expand the claim before it is full, or find out what grows: points, snapshots, or a transfer that repeats.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantVolumeFillingUp.md

      - alert: QdrantVolumeInodesLow
        expr: |-
          kubelet_volume_stats_inodes_free{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"}
            / (kubelet_volume_stats_inodes{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"} > 0) < 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Volume {{ $labels.persistentvolumeclaim }} is running out of inodes
          description: >-
            {{ $value | humanizePercentage }} of the inodes are left. Every segment uses dozens of files.
          runbook: Use fewer collections and segments, or a file system that allocates inodes as needed (XFS).
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantVolumeInodesLow.md

      - alert: QdrantClaimPending
        expr: |-
          max by (namespace, persistentvolumeclaim) (kube_persistentvolumeclaim_status_phase{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims", phase="Pending"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Claim {{ $labels.persistentvolumeclaim }} has no volume
          description: The claim has been Pending for 15 minutes, and its pod cannot start.
          runbook: >-
            kubectl describe pvc shows the reason: a storage class that does not exist, a quota, or no capacity in the
            zone of the pod.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantClaimPending.md

      - alert: QdrantKubernetesMetricsAbsent
        expr: |-
          label_replace(absent(kubelet_volume_stats_available_bytes{namespace="qdrant", persistentvolumeclaim=~"qdrant-claims"}), "missing", "the kubelet", "", "")
          or label_replace(absent(container_memory_working_set_bytes{namespace="qdrant", pod=~"qdrant-pods"}), "missing", "cAdvisor", "", "")
          or label_replace(absent(kube_pod_status_ready{namespace="qdrant", pod=~"qdrant-pods"}), "missing", "kube-state-metrics", "", "")
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Metrics of Kubernetes about Qdrant are absent
          description: >-
            Prometheus has no metrics from {{ $labels.missing }} about this release. The alerts on its volumes, memory
            or pods cannot fire.
          runbook: >-
            Let Prometheus scrape that source. Some storage drivers report no volume statistics.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantKubernetesMetricsAbsent.md

  - name: qdrant-pods
    rules:
      # Anonymous memory cannot be reclaimed: near the limit, the next allocation can kill the server.
      - alert: QdrantMemoryNearLimit
        expr: |-
          max by (namespace, pod, container) (container_memory_rss{namespace="qdrant", pod=~"qdrant-pods", container="qdrant"})
            / on (namespace, pod, container)
          max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="qdrant", pod=~"qdrant-pods", container="qdrant", resource="memory"}) > 0.85
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Qdrant in {{ $labels.pod }} is about to run out of memory
          description: >-
            Memory that cannot be reclaimed is at {{ $value | humanizePercentage }} of the container's limit. At the
            limit, the kernel kills the server.
          runbook: >-
            Raise the memory limit, spread shards over more peers, or move pinned parts of collections into the page cache.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantMemoryNearLimit.md

      # The working set includes the active page cache, and Qdrant maps its files into memory. Near the limit, the
      # server becomes slow first.
      - alert: QdrantWorkingSetNearLimit
        expr: |-
          max by (namespace, pod, container) (container_memory_working_set_bytes{namespace="qdrant", pod=~"qdrant-pods", container="qdrant"})
            / on (namespace, pod, container)
          max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="qdrant", pod=~"qdrant-pods", container="qdrant", resource="memory"}) > 0.95
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Qdrant in {{ $labels.pod }} uses nearly all of its memory limit
          description: >-
            The working set has been at {{ $value | humanizePercentage }} of the limit for 15 minutes. Part of it is
            file cache, which the kernel can reclaim, but then reads come from disk.
          runbook: >-
            Compare it with the resident memory and the major page faults on the dashboard. Raise the limit if searches
            have become slower.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantWorkingSetNearLimit.md

      - alert: QdrantOutOfMemoryKilled
        expr: |-
          (kube_pod_container_status_last_terminated_reason{namespace="qdrant", pod=~"qdrant-pods", container="qdrant", reason="OOMKilled"} == 1)
            and on (namespace, pod, container)
          (increase(kube_pod_container_status_restarts_total{namespace="qdrant", pod=~"qdrant-pods", container="qdrant"}[30m]) > 0)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Qdrant in {{ $labels.pod }} was killed because it ran out of memory
          description: The container reached its memory limit within the last 30 minutes.
          runbook: >-
            Raise the memory limit. If the server is killed while it loads its collections, set
            config.storage.low_memory_mode for the next start.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantOutOfMemoryKilled.md

      - alert: QdrantPodRestarts
        expr: increase(kube_pod_container_status_restarts_total{namespace="qdrant", pod=~"qdrant-pods"}[1h]) > 2
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Container {{ $labels.container }} of {{ $labels.pod }} restarts repeatedly
          description: It has restarted {{ $value | humanize }} times within an hour.
          runbook: >-
            kubectl logs --previous and kubectl describe pod show the reason and the exit code. Code 137 means out of
            memory or a failed liveness probe.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPodRestarts.md

      - alert: QdrantPodNotReady
        expr: |-
          max by (namespace, pod) (kube_pod_status_ready{namespace="qdrant", pod=~"qdrant-pods", condition="true"}) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Pod {{ $labels.pod }} is not ready
          description: >-
            The pod has not been ready for 15 minutes. Clients are not sent to it, and a rolling update waits for it.
          runbook: >-
            kubectl describe pod shows what the pod waits for: a volume, a node with enough resources, an image, or
            Qdrant's /readyz (a replica that is recovering).
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPodNotReady.md

      - alert: QdrantAutoscalerAtMaximum
        expr: |-
          max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_desired_replicas{namespace="qdrant", horizontalpodautoscaler="qdrant-autoscaler"})
            >= max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="qdrant", horizontalpodautoscaler="qdrant-autoscaler"})
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The autoscaler of Qdrant cannot add more pods
          description: >-
            For 30 minutes, the autoscaler has wanted {{ $value }} pods, which is its maximum. If the load rises further,
            requests become slower.
          runbook: >-
            Raise autoscaling.maxReplicas, or give each pod more CPU. If the load is low, check the target for memory:
            files in use count as memory.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantAutoscalerAtMaximum.md

# Alerts on the proxy, whose metrics come from a sidecar of shepherd. The PrometheusRule of the chart includes them if both
# are enabled.
#
# The PrometheusRule replaces one literal: job="shepherd" becomes namespace="<namespace>", job="<release>-shepherd". It
# occurs only in selectors, and here.
groups:
  - name: qdrant-proxy
    rules:
      - alert: QdrantProxyDown
        expr: |-
          max by (namespace, job) (up{job="shepherd", container="shepherd-proxy-metrics"}) == 0
            or max by (namespace, job) (shepherd_proxy_up{job="shepherd"}) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No pod of the Qdrant proxy answers
          description: >-
            For 2 minutes, no pod of the proxy has answered. Clients outside the cluster cannot reach Qdrant. The servers
            may be well.
          runbook: >-
            Look at the pods of the Deployment whose name ends in -proxy, and at the log of their container nginx.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyDown.md

      - alert: QdrantProxyAbsent
        expr: |-
          absent(shepherd_proxy_up{job="shepherd"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Metrics of the proxy are absent
          description: >-
            Prometheus has no metrics of the proxy, so the other alerts on it cannot fire. The proxy may have no pod.
          runbook: >-
            Check the Deployment whose name ends in -proxy, and the targets in Prometheus.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyAbsent.md

      # Errors of the servers themselves have alerts of their own.
      - alert: QdrantProxyErrors
        expr: |-
          sum by (namespace, job) (rate(shepherd_proxy_requests_total{job="shepherd", status=~"502|504|14"}[5m]))
            / sum by (namespace, job) (rate(shepherd_proxy_requests_total{job="shepherd"}[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The Qdrant proxy finds no server for some requests
          description: >-
            For 5 minutes, {{ $value | humanizePercentage }} of the requests to the proxy have failed because no server
            answered.
          runbook: >-
            If other alerts fire for the servers, start there. If not, check the network between the proxy and the
            servers, and their certificates.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyErrors.md

      - alert: QdrantOverloaded
        expr: |-
          sum by (namespace, job, kind) (rate(shepherd_proxy_overload_refusals_total{job="shepherd"}[2m]))
            / on (namespace, job) group_left sum by (namespace, job) (rate(shepherd_proxy_requests_total{job="shepherd"}[2m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Qdrant gets more requests than it can take
          description: >-
            For 5 minutes, the proxy has refused {{ $labels.kind }}, because the servers could not keep up. They are
            {{ $value | humanizePercentage }} of all requests.
          runbook: >-
            For searches, add pods. For writes, send batches, or give the servers more CPU or faster disks.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantOverloaded.md

      # Refusals for overload have the same status, and the alert above.
      - alert: QdrantProxyLimitsReached
        expr: |-
          (sum by (namespace, job) (rate(shepherd_proxy_requests_total{job="shepherd", status=~"429|8"}[5m]))
            - sum by (namespace, job) (rate(shepherd_proxy_overload_refusals_total{job="shepherd"}[5m])))
            / sum by (namespace, job) (rate(shepherd_proxy_requests_total{job="shepherd"}[5m])) > 0.05
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The Qdrant proxy refuses requests above a limit
          description: >-
            For 15 minutes, {{ $value | humanizePercentage }} of the requests to the proxy have been refused because a
            client exceeded a limit.
          runbook: >-
            The log of the proxy has the address of each client. If all have the same one, set proxy.trustedNetworks. If
            the client may ask for so much, raise proxy.limits.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyLimitsReached.md

      - alert: QdrantProxyCertificateExpires
        expr: |-
          min by (namespace, job) (shepherd_proxy_certificate_expiry_timestamp_seconds{job="shepherd"}) - time() < 259200
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: The certificate of the Qdrant proxy expires soon
          description: >-
            The certificate for clients expires in {{ $value | humanizeDuration }}. After that, clients refuse to connect.
          runbook: >-
            Renew the certificate in the Secret that proxy.tls.existingSecret names. The proxy notices it by itself.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyCertificateExpires.md

      - alert: ShepherdPrimaryCannotStepDown
        expr: min by (namespace, job) (shepherd_standby_reaches_other_region{job="shepherd"}) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: This primary cannot ask the other region
          description: >-
            A pod of its proxy would go on passing writes after a promotion of the other region.
          runbook: >-
            The log of the container shepherd-watch-term has the cause. Without that container, set standby.source.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPrimaryCannotStepDown.md

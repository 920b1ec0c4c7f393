---
# ConfigMap/q-qdrant
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
data:
  production.yaml: |
    cluster:
      consensus:
        bootstrap_timeout_sec: 15
        tick_period_ms: 100
      enabled: true
      p2p:
        enable_tls: true
        keepalive_interval_ms: 5000
        port: 6335
    log_level: INFO
    logger:
      format: json
    service:
      enable_cors: false
      enable_static_content: true
      enable_tls: true
      enforce_internal_auth: true
      grpc_port: 6334
      host: '::'
      http_port: 6333
      max_request_size_mb: 32
      max_workers: 0
      metrics_port: 6336
    storage:
      collection:
        replication_factor: 3
        shard_number_per_node: 1
        write_consistency_factor: 2
      hnsw_index:
        ef_construct: 100
        full_scan_threshold_kb: 10000
        m: 16
        max_indexing_threads: 0
        on_disk: false
      on_disk_payload: true
      optimizers:
        default_segment_number: 0
        deleted_threshold: 0.2
        flush_interval_sec: 5
        indexing_threshold_kb: 10000
        max_segment_size_kb: 1218000
        vacuum_min_vector_number: 1000
      performance:
        async_scorer: false
        max_search_threads: 0
        optimizer_cpu_budget: 0
      snapshots_path: /qdrant/snapshots
      storage_path: /qdrant/storage
      wal:
        wal_capacity_mb: 32
        wal_segments_ahead: 0
    telemetry_disabled: true
    tls:
      ca_cert: /qdrant/tls/ca.crt
      cert: /qdrant/tls/tls.crt
      cert_ttl: 60
      key: /qdrant/tls/tls.key
  # Both, because a container that restarts mounts the present content, also in a pod from before shepherd was turned on or
  # off.
  start.sh: |
    THE START SCRIPT
  start-with-shepherd.sh: |
    THE START SCRIPT
---
# GRPCRoute/q-qdrant
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  parentRefs:
    - name: public
  hostnames:
    - grpc.example.org
  rules:
    - backendRefs:
        - name: "q-qdrant"
          port: 6334
---
# HTTPRoute/q-qdrant
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  parentRefs:
    - name: public
  hostnames:
    - rest.example.org
  rules:
    - backendRefs:
        - name: "q-qdrant"
          port: 6333
---
# Ingress/q-qdrant
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  ingressClassName: "nginx"
  tls:
    - hosts:
      - qdrant.example.org
      secretName: ingress-tls
  rules:
    - host: "qdrant.example.org"
      http:
        paths:
          - path: "/"
            pathType: Prefix
            backend:
              service:
                name: "q-qdrant"
                port:
                  name: "http"
---
# NetworkPolicy/q-qdrant
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  podSelector:
    matchLabels:
      app: "qdrant"
      app.kubernetes.io/name: "qdrant"
      app.kubernetes.io/instance: "q"
  policyTypes: [Ingress, Egress]
  ingress:
    # Clients. The rule always has `from` entries, because a rule without `from` admits everybody.
    - from:
        - ipBlock:
            cidr: 192.0.2.0/24
        - ipBlock: {cidr: "192.0.2.0/24"}
        - ipBlock: {cidr: "2001:db8::/32"}
        - podSelector:
            matchLabels:
              app: qdrant-test
              app.kubernetes.io/name: qdrant-test
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6334, protocol: TCP}
    # Peers. They need port 6333 too: a snapshot transfer downloads from the REST port of the other peer.
    - from:
        - podSelector:
            matchLabels:
              app: "qdrant"
              app.kubernetes.io/name: "qdrant"
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6335, protocol: TCP}
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: 6336, protocol: TCP}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - to:
        - podSelector:
            matchLabels:
              app: "qdrant"
              app.kubernetes.io/name: "qdrant"
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6335, protocol: TCP}
---
# PodDisruptionBudget/q-qdrant
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      app: "qdrant"
      app.kubernetes.io/name: "qdrant"
      app.kubernetes.io/instance: "q"
---
# Service/q-qdrant
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  type: ClusterIP
  
  ipFamilyPolicy: PreferDualStack
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP, appProtocol: "kubernetes.io/h2c"}
---
# Service/q-qdrant-clients
# The addresses of the ready pods, for client-side load balancing (round_robin in gRPC).
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-clients"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/component: clients
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  clusterIP: None
  
  ipFamilyPolicy: PreferDualStack
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP, appProtocol: "kubernetes.io/h2c"}
---
# Service/q-qdrant-headless
# Gives each peer a DNS name, even if the pod is not ready, because peers must find each other before they become ready.
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-headless"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/component: cluster-discovery
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
    qdrant-shepherd.io/release: q
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  
  ipFamilyPolicy: PreferDualStack
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP, appProtocol: "kubernetes.io/h2c"}
    - {name: p2p, port: 6335, targetPort: p2p, protocol: TCP}
    - {name: metrics, port: 6336, targetPort: metrics, protocol: TCP}
---
# Service/q-qdrant-lb
# For clients outside the cluster. It requires an API key; see _validate.tpl.
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-lb"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  type: LoadBalancer
  loadBalancerClass: "example.org/lb"
  loadBalancerSourceRanges:
    - 192.0.2.0/24
    - 2001:db8::/32
  externalTrafficPolicy: Local
  
  ipFamilyPolicy: PreferDualStack
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP, appProtocol: "kubernetes.io/h2c"}
---
# ServiceAccount/q-qdrant
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
automountServiceAccountToken: false
---
# ServiceMonitor/q-qdrant
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  # Select only the headless Service, which lists every pod once, whether the pod is ready or not.
  selector:
    matchLabels:
      app: "qdrant"
      qdrant-shepherd.io/release: "q"
      app.kubernetes.io/component: cluster-discovery
  endpoints:
    - port: metrics
      path: /metrics
      scheme: https
      tlsConfig:
        # Prometheus scrapes pods by IP address, which no certificate contains, so use the name of any peer.
        serverName: q-qdrant-0.q-qdrant-headless.qdrant-test.svc.cluster.local
        ca:
          secret:
            name: "qdrant-tls"
            key: "ca.crt"
      interval: 30s
      scrapeTimeout: 10s
      metricRelabelings:
        - {action: replace, sourceLabels: [exported_endpoint], regex: (.+), targetLabel: endpoint}
        - {action: replace, sourceLabels: [exported_pod], regex: (.+), targetLabel: pod}
---
# StatefulSet/q-qdrant
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  replicas: 3
  serviceName: "q-qdrant-headless"
  # Start all pods at once: when all pods were lost, they need each other to become ready, in any order.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app: "qdrant"
      app.kubernetes.io/name: "qdrant"
      app.kubernetes.io/instance: "q"
  template:
    metadata:
      labels:
        # No chart version: an upgrade of the chart that does not change the pods must not restart them.
        app: "qdrant"
        app.kubernetes.io/name: "qdrant"
        app.kubernetes.io/instance: "q"
      annotations:
        checksum/config: 35d005f073ec073e2e09ebb009925e9c31072b4fceeef85aeba354092acc8e71
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: qdrant-init
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      serviceAccountName: "q-qdrant"
      securityContext:
        fsGroup: 3000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 2000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
        sysctls:
        - name: net.ipv4.tcp_keepalive_intvl
          value: "2"
        - name: net.ipv4.tcp_keepalive_probes
          value: "3"
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: qdrant
                  app.kubernetes.io/instance: q
                  app.kubernetes.io/name: qdrant
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app: qdrant
              app.kubernetes.io/instance: q
              app.kubernetes.io/name: qdrant
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: qdrant
          image: docker.io/qdrant/qdrant:v1.21.0-unprivileged
          imagePullPolicy: IfNotPresent
          command: [/bin/bash, /qdrant/config/start.sh]
          # The last line of the script says why the server does not start.
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # The server creates this file after startup. Its default directory is read-only.
            - name: QDRANT_INIT_FILE_PATH
              value: /qdrant/init/.qdrant-initialized
            - name: QDRANT__SERVICE__API_KEY
              valueFrom:
                secretKeyRef: {name: "qdrant-keys", key: "api-key"}
            # Optional entries: without one, the variable is not set. Qdrant 1.18 would treat an empty value as a key.
            - name: QDRANT__SERVICE__READ_ONLY_API_KEY
              valueFrom:
                secretKeyRef: {name: "qdrant-keys", key: "read-only-api-key", optional: true}
            - name: QDRANT__SERVICE__ALT_API_KEY
              valueFrom:
                secretKeyRef: {name: "qdrant-keys", key: "alt-api-key", optional: true}
          ports:
            - {name: http, containerPort: 6333, protocol: TCP}
            - {name: grpc, containerPort: 6334, protocol: TCP}
            - {name: p2p, containerPort: 6335, protocol: TCP}
            - {name: metrics, containerPort: 6336, protocol: TCP}
          # REST responds only after all collections are loaded, which can take any amount of time. The other probes wait for
          # this one.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
              scheme: HTTPS
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 3600
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 7
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Services remove the pod as soon as it is deleted, but proxies and clients notice that later. The server keeps
              # serving requests until then.
              exec:
                command: [sleep, "10"]
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: qdrant-storage, mountPath: /qdrant/storage}
            - {name: qdrant-snapshots, mountPath: /qdrant/snapshots}
            - {name: qdrant-config, mountPath: /qdrant/config/production.yaml, subPath: production.yaml, readOnly: true}
            - {name: qdrant-config, mountPath: /qdrant/config/start.sh, subPath: start.sh, readOnly: true}
            - {name: qdrant-init, mountPath: /qdrant/init}
            - {name: qdrant-tls, mountPath: /qdrant/tls, readOnly: true}
      volumes:
        - name: qdrant-config
          configMap:
            name: "q-qdrant"
        - name: qdrant-init
          emptyDir: {}
        - name: qdrant-tls
          secret:
            secretName: "qdrant-tls"
  # The same names as in the official chart, so that its claims can be used.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: qdrant-storage
        labels:
          app: "qdrant"
          app.kubernetes.io/name: "qdrant"
          app.kubernetes.io/instance: "q"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "10Gi"
        volumeMode: Filesystem
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: qdrant-snapshots
        labels:
          app: "qdrant"
          app.kubernetes.io/name: "qdrant"
          app.kubernetes.io/instance: "q"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "10Gi"
        volumeMode: Filesystem
---
# templates/NOTES.txt
Qdrant 1.21.0 as release q in namespace qdrant-test:
3 peers, new collections keep 3 copies of each shard, and a write needs 2.

Connect (docs/connect.md has a program for each language)
  balanced gRPC    dns:///q-qdrant-clients.qdrant-test.svc.cluster.local:6334   (round_robin)
  in the cluster   q-qdrant.qdrant-test.svc.cluster.local   6333 REST, 6334 gRPC
  from here        kubectl -n qdrant-test port-forward service/q-qdrant 6333 6334
                   unless the certificate names localhost: curl --cacert ca.crt --resolve q-qdrant:6333:127.0.0.1 https://q-qdrant:6333
  CA               kubectl -n qdrant-test get secret qdrant-tls -o go-template='{{index .data "ca.crt" | base64decode}}' > ca.crt
  dashboard        https://localhost:6333/dashboard (with the port-forward above)
  from outside     kubectl -n qdrant-test get service q-qdrant-lb
  API key          kubectl -n qdrant-test get secret qdrant-keys -o go-template='{{index .data "api-key" | base64decode}}'

Wait for startup   kubectl -n qdrant-test rollout status statefulset/q-qdrant
Test it            helm test q -n qdrant-test   (not available with TLS: the image has no TLS client)

Clients that can connect (networkPolicy.clients)
  - ipBlock:
      cidr: 192.0.2.0/24

WARNING: without shepherd, a renewed certificate needs a restart, or gRPC and the peers keep the old one until it expires:
  kubectl -n qdrant-test rollout restart statefulset/q-qdrant

WARNING: the backend of the routes accepts only TLS, and a gateway sends plain text without a BackendTLSPolicy (gateway.backendTLSPolicy.enabled).

WARNING: the Ingress would send plain text to a backend that accepts only TLS. Set ingress.serviceAnnotations or ingress.annotations (docs/connect.md).

WARNING: the Prometheus of kube-prometheus-stack ignores monitors and alerts without the label release: <its Helm release>.
  Set that label in metrics.serviceMonitor.labels. `kubectl shepherd preflight` shows what your Prometheus selects.

Protections that are off
  - shepherd: rolling updates do not wait for shards, a pod that leaves takes its shards with it, a new pod receives none, and a lost volume is not replaced (shepherd.enabled)
  - spare replicas: a new collection that asks for two replicas refuses writes while a pod restarts, unless it sets write_consistency_factor to 1 (collection.spareReplicas, with shepherd)
  - volume snapshots (volumeSnapshots.enabled)
  - backups: a deleted collection is gone for good (backup.enabled)
  - audit log (audit.enabled)
  - alerts (metrics.prometheusRule.enabled)
  - limits on requests (strictMode)
  - quotas: the server accepts writes until its volume is full (quotas.enabled)

If a pod does not become ready
  ContainerCreating, CreateContainerConfigError   a Secret or one of its entries is missing: kubectl -n qdrant-test describe pod q-qdrant-0
  ImagePullBackOff                                docker.io/qdrant/qdrant:v1.21.0-unprivileged cannot be pulled: image.*, imagePullSecrets
  Pending                                         no node fits, or a claim waits for a storage class that does not exist: kubectl -n qdrant-test get pvc

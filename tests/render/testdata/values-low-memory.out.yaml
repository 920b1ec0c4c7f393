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
        enable_tls: false
        keepalive_interval_ms: 5000
        port: 6335
    log_level: INFO
    logger:
      format: json
    service:
      enable_cors: false
      enable_static_content: true
      enable_tls: false
      enforce_internal_auth: false
      grpc_port: 6334
      host: 0.0.0.0
      http_port: 6333
      max_request_size_mb: 32
      max_workers: 0
      metrics_port: 6336
    storage:
      collection:
        quantization:
          scalar:
            always_ram: true
            quantile: 0.99
            type: int8
        replication_factor: 3
        shard_number_per_node: 1
        vectors:
          on_disk: true
        write_consistency_factor: 2
      hnsw_index:
        ef_construct: 100
        full_scan_threshold_kb: 10000
        indexing_effort: medium
        m: 16
        max_indexing_threads: 0
        on_disk: false
      on_disk_payload: true
      optimizers:
        default_segment_number: 1
        deleted_threshold: 0.2
        flush_interval_sec: 5
        indexing_threshold_kb: 9000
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
  # Both, because a container that restarts mounts the present content, also in a pod from before shepherd was turned on or
  # off.
  start.sh: |
    THE START SCRIPT
  start-with-shepherd.sh: |
    THE START SCRIPT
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
        - podSelector: {}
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
# NetworkPolicy/q-qdrant-test
# The pod of `helm test` connects to the servers. It is no hook, because a hook would only be deleted by the next test.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant-test"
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
      app: qdrant-test
      app.kubernetes.io/name: qdrant-test
      app.kubernetes.io/instance: "q"
  # Nothing connects to it.
  policyTypes: [Ingress, Egress]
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
---
# Pod/q-qdrant-test
# `helm test`: checks that all peers form one cluster with one leader, that writes and reads succeed with the API key,
# and that requests without it are refused. Without shepherd, the test uses the server's image, which has bash but no
# curl, and so cannot use TLS.
apiVersion: v1
kind: Pod
metadata:
  name: q-qdrant-test
  namespace: "qdrant-test"
  labels:
    app: qdrant-test
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-test
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    fsGroup: 3000
    runAsGroup: 2000
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile:
      type: RuntimeDefault
  restartPolicy: Never
  serviceAccountName: "q-qdrant"
  containers:
    - name: test
      image: docker.io/qdrant/qdrant:v1.21.0-unprivileged
      imagePullPolicy: IfNotPresent
      env:
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - name: SERVICE
          value: "q-qdrant.$(NAMESPACE).svc.cluster.local"
        - name: CLUSTER
          value: "true"
        - name: PEERS
          value: "3"
      command:
        - /bin/bash
        - -c
        - |
          set -uo pipefail
          fail() { echo "FAIL: $*"; exit 1; }
          
          # request METHOD HOST PATH [BODY] prints the response body. It fails if the status is not 2xx.
          IFS=$' \t\r' read -r key <<<"${API_KEY:-}" # without the line feed that a Secret may end in
          request() {
            local method=$1 host=$2 path=$3 body=${4:-} status line answer
            exec 3<>"/dev/tcp/$host/6333" || { echo "$host does not respond on port 6333" >&2; return 1; }
            { printf '%s %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n' "$method" "$path" "$host"
              [ -z "$key" ] || printf 'api-key: %s\r\n' "$key"
              printf 'Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' "${#body}" "$body"; } >&3
            read -r -t 30 _ status _ <&3 || { echo "$host: no response to $method $path" >&2; return 1; }
            while IFS= read -r line <&3 && [ "$line" != $'\r' ]; do :; done
            answer=$(cat <&3); exec 3>&-
            printf '%s' "$answer"
            case $status in 2*) ;; *) echo "$method $path at $host: status $status: $answer" >&2; return 1 ;; esac
          }
          
          # GET /cluster lists each peer as "id":{"uri":"http://name:6335/"}.
          members() { grep -oE '"[0-9]+":\{"uri":"[^"]+"' <<<"$1" | sort; }
          leader() { grep -oE '"leader":[0-9]+' <<<"$1"; }
          
          # one_cluster exits with the reason if the peers are not one cluster with one leader.
          one_cluster() {
            local cluster peers want count host view
            cluster=$(request GET "$SERVICE" /cluster) || fail "the client Service does not return the state of the cluster"
            peers=$(members "$cluster"); want=$(leader "$cluster")
            [ -n "$want" ] || fail "the cluster has no leader: $cluster"
            count=$(grep -c . <<<"$peers")
            [ "$count" -ge "$PEERS" ] || fail "the cluster has $count peers, but $PEERS are expected: $cluster"
            for host in $(sed -E 's#.*"uri":"https?://([^:/]+).*#\1#' <<<"$peers"); do
              view=$(request GET "$host" /cluster) || fail "peer $host does not return the state of the cluster"
              [ "$(members "$view")" = "$peers" ] || fail "peer $host lists different peers: $view"
              [ "$(leader "$view")" = "$want" ] || fail "peer $host follows a different leader: $view"
              grep -q '"consensus_thread_status":"working"' <<<"$view" || fail "the consensus thread of peer $host has stopped: $view"
              echo "ok: $host is one of $count peers, $want"
            done
          }
          
          if [ "$CLUSTER" = true ]; then
            # Right after an installation, peers may be joining or electing a leader.
            until result=$(one_cluster 2>&1); do
              [ "$SECONDS" -lt "${TIMEOUT:-60}" ] || { echo "$result"; exit 1; }
              sleep 1
            done
            echo "$result"
          fi
          
          collection=helm-test-$RANDOM$RANDOM
          request PUT "$SERVICE" "/collections/$collection" '{"vectors":{"size":4,"distance":"Dot"}}' >/dev/null || fail "cannot create a collection"
          trap 'request DELETE "$SERVICE" "/collections/$collection" >/dev/null' EXIT
          request PUT "$SERVICE" "/collections/$collection/points?wait=true" \
            '{"points":[{"id":1,"vector":[1,0,0,0],"payload":{"city":"Berlin"}},{"id":2,"vector":[0,1,0,0],"payload":{"city":"London"}}]}' >/dev/null || fail "cannot write points"
          found=$(request POST "$SERVICE" "/collections/$collection/points/query" '{"query":[0,1,0,0],"limit":1,"with_payload":true}') || fail "cannot search"
          grep -q '"city":"London"' <<<"$found" || fail "the search returned a different point: $found"
          echo "ok: wrote two points and found the nearest one"
          
          if [ -n "$key" ]; then
            if key='' request GET "$SERVICE" /collections >/dev/null 2>&1; then fail "the server responds to a request without a key"; fi
            echo "ok: refused without the key"
          fi
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      resources:
        limits:
          memory: 128Mi
        requests:
          cpu: 10m
          memory: 32Mi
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
  
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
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
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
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
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
    - {name: p2p, port: 6335, targetPort: p2p, protocol: TCP}
    - {name: metrics, port: 6336, targetPort: metrics, protocol: TCP}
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
        checksum/config: 96504f28fecc818f2ab26e77abe04ccd7310bcab0fb69008c90684737ab23777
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
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 3600
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 7
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTP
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
      volumes:
        - name: qdrant-config
          configMap:
            name: "q-qdrant"
        - name: qdrant-init
          emptyDir: {}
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
  dashboard        http://localhost:6333/dashboard (with the port-forward above)

Wait for startup   kubectl -n qdrant-test rollout status statefulset/q-qdrant
Test it            helm test q -n qdrant-test

Clients that can connect (networkPolicy.clients)
  - podSelector: {}

Protections that are off
  - API key: everyone who can reach the server can read, write and delete (auth.existingSecret)
  - TLS: requests, API keys and traffic between peers are not encrypted (tls.mode)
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

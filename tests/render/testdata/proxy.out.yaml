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
      enforce_internal_auth: true
      grpc_port: 6334
      host: 0.0.0.0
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
  # Both, because a container that restarts mounts the present content, also in a pod from before shepherd was turned on or
  # off.
  start.sh: |
    THE START SCRIPT
  start-with-shepherd.sh: |
    THE START SCRIPT
---
# ConfigMap/q-qdrant-proxy
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-qdrant-proxy"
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
  nginx.conf: |
    worker_processes 2;
    worker_rlimit_nofile 9216; # the soft limit is often 1024
    error_log /dev/stderr crit; # lines below this level have whole requests, with their parameters
    pid /tmp/nginx.pid;
    
    events {
        worker_connections 8192;
    }
    
    http {
        server_tokens off;
        default_type application/json;
        client_body_temp_path /tmp/client;
        proxy_temp_path /tmp/proxy;
        fastcgi_temp_path /tmp/fastcgi;
        uwsgi_temp_path /tmp/uwsgi;
        scgi_temp_path /tmp/scgi;
    
        # The id of a request: the client's, if it is well-formed. The audit log of the server has it too.
        map $http_x_request_id $id {
            "~^[A-Za-z0-9][A-Za-z0-9._:/@+=-]{0,127}$" $http_x_request_id;
            default $request_id;
        }
    
        # No parameters, headers or bodies, which may have keys or payload, and nothing that is not valid in JSON.
        map $request_uri $path {
            "~^(?<before>[!->@-~]*)(\?|$)" $before;
            default "(not ASCII)";
        }
        map $http_user_agent $agent {
            "~^[ -~]*$" $http_user_agent;
            default "(not ASCII)";
        }
        log_format access escape=json '{"time":"$time_iso8601","id":"$id","client":"$remote_addr","method":"$request_method","path":"$path","protocol":"$server_protocol","status":$status,"grpc_status":"$sent_http_grpc_status$sent_trailer_grpc_status","bytes":$bytes_sent,"seconds":$request_time,"server":"$upstream_addr","server_status":"$upstream_status","server_seconds":"$upstream_response_time","user_agent":"$agent"}';
    
        # Limits of each pod of the proxy, for each client address and for each key.
        limit_req_zone $binary_remote_addr zone=address:10m rate=2000r/s;
        limit_conn_zone $binary_remote_addr zone=connections:10m;
        # The key that the server reads: the first api-key, or else the token.
        map "$http_api_key|$http_authorization" $key {
            "~^(?<first>[^,|]+)" $first;
            "~^\|Bearer (?<bearer>[^,]+)" $bearer;
        }
        # The requests that read or write points. All others have no such limit.
        map "$route $target" $work {
            "~^/proxy/(searches|reads) " searches;
            "~^/proxy/writes " writes;
            "~^ /qdrant\.Points/(Get|Facet|(Count|Scroll|Query|Search|Recommend|Discover)\w*)$" searches;
            "~^ /qdrant\.Points/(Upsert|Delete|(Update|Delete)Vectors|\w+Payload|UpdateBatch)$" writes;
        }
        # limit_conn would also skip a key of more than 255 bytes. The end of a token is its signature.
        map $key $signature {
            "~^.*(?<end>.{43})$" $end;
            default $key;
        }
        # The servers refuse a request without a key, so it gets none of their places.
        map $http_api_key$http_authorization $kind {
            "" "";
            default $work;
        }
        map "$work:$kind" $keyless {
            "~.:$" all;
        }
        limit_conn_zone $keyless zone=keyless:64k;
        map $kind $all_searches {
            "~(?<counted>searches)" all;
        }
        map $kind $key_searches {
            searches :$signature;
        }
        limit_conn_zone $all_searches zone=all_searches:64k;
        limit_conn_zone $key_searches zone=key_searches:287k;
        map $kind $all_writes {
            "~(?<counted>writes)" all;
        }
        map $kind $key_writes {
            writes :$signature;
        }
        limit_conn_zone $all_writes zone=all_writes:64k;
        limit_conn_zone $key_writes zone=key_writes:318k;
        limit_req_status 429;
        limit_conn_status 429;
        client_header_timeout 10s;
        client_max_body_size 32m;
    
        # What a browser may do with an answer: nothing, apart from the dashboard.
        map $uri $policy {
            "~^/dashboard" "default-src 'self'; connect-src 'self' https://snapshots.qdrant.io; script-src 'self' 'wasm-unsafe-eval'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; font-src 'self' data:; worker-src 'self' blob:; object-src 'none'; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";
            default "default-src 'none'; frame-ancestors 'none'";
        }
    
        # The files of the dashboard are some megabytes. Browsers may keep them, and ask whether they have changed.
        map $uri $caching {
            "~^/dashboard" no-cache;
            default no-store;
        }
    
        # The path by which a request is classified. $uri is decoded, so a slash in the name of an alias would shift its segments.
        # It is empty if such a name comes with further escapes or slashes that could hide the operation.
        map $request_uri $target {
            "~^/collections/[^/?#]*%2[fF][^/?#]*(?<operation>(/[a-z_]+(/[^/?#]+)*)?/?)(\?|$)" /collections/alias$operation;
            "~^/+[^/?#]+/+[^/?#]*%2[fF]" "";
            default $uri;
        }
        map "$request_method $target" $route {
            "~^POST /collections/[^/]+/(facet|points(/(count|scroll|query|search|recommend|discover)(/[a-z]+)*)?)/?$" /proxy/reads;
            "~^GET /collections/[^/]+/points/" /proxy/reads;
            "~^(PUT|POST) /collections/[^/]+/points(/|$)" /proxy/writes;
            "~^\w+ (/collections/[^/]+(/shards/[^/]+)?)?/snapshots?(/|$)" /proxy/snapshots;
        }
    
        # Requests that concern the servers and not the data, by method and path. Everything is refused that is not known.
        map "$request_method $target" $refused {
            # What the dashboard reads.
            "~^GET /(cluster|telemetry|issues)$" "";
            "~^GET /collections/[^/]+/cluster$" "";
            "~^\w+ /collections/[^/]+/((cluster|debug|truncate_unapplied_wal)(/|$)|shards/(?!delete$))" yes;
            "~^\w+ /(collections|aliases|dashboard)(/|$)" "";
            "~^\w+ /(healthz|readyz|livez|health|readiness)?$" "";
            default yes;
        }
    
        # nginx sends paths as the client wrote them, and a server may resolve dots in another way.
        map $request_uri $climbs {
            "~*^[^?]*(/|%2f)(\.|%2e){1,2}(/|%2f|[?#]|$)" yes;
        }
    
        # Compressing the answer of a search would take a fifth of its CPU time.
        map $target $compressible {
            "~^/(collections/[^/]+/points/(query|search|recommend|discover)(/[a-z]+)*/?|qdrant\.Points/(Query|Search|Recommend|Discover)\w*)$" no;
        }
        map $compressible $accept_encoding {
            "" $http_accept_encoding;
        }
        map $compressible $grpc_accept_encoding {
            "" $http_grpc_accept_encoding;
        }
    
        # Qdrant's clients wait and repeat only with this header. A 429 of the server has its own.
        map "$status$upstream_http_retry_after" $retry_after {
            429 1;
        }
    
        upstream rest {
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            keepalive 250; # with fewer, a burst pays a TLS handshake for each request
            keepalive_time 5m; # new servers get their share
            keepalive_timeout 4s; # without shepherd, the server closes idle connections after 5 seconds
        }
        upstream grpc {
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            keepalive 250;
            keepalive_time 5m;
        }
    
        # Variables make nginx read the files again, so that a renewed certificate needs no restart. To do that at each handshake would
        # take most of its CPU in an overload, in which clients keep connecting anew.
        map $nginx_version $certificate {
            default /tls;
        }
        ssl_certificate $certificate/tls.crt;
        ssl_certificate_key $certificate/tls.key;
        ssl_certificate_cache max=2 valid=1s;
        ssl_protocols TLSv1.2 TLSv1.3;
        ssl_ciphers ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305;
        ssl_session_cache shared:tls:10m;
        ssl_session_tickets off;
    
        # REST and the dashboard.
        server {
            listen 6333 ssl http2;
            access_log /dev/stdout access;
            add_header X-Request-Id $id always;
            add_header Retry-After $retry_after always;
            add_header Cache-Control "$caching" always;
            proxy_hide_header Cache-Control;
            add_header Content-Security-Policy "$policy" always;
            proxy_hide_header Content-Security-Policy;
            add_header Cross-Origin-Opener-Policy "same-origin" always;
            proxy_hide_header Cross-Origin-Opener-Policy;
            add_header Cross-Origin-Resource-Policy "same-origin" always;
            proxy_hide_header Cross-Origin-Resource-Policy;
            add_header Permissions-Policy "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()" always;
            proxy_hide_header Permissions-Policy;
            add_header Referrer-Policy "no-referrer" always;
            proxy_hide_header Referrer-Policy;
            add_header Strict-Transport-Security "max-age=31536000; includeSubDomains" always;
            proxy_hide_header Strict-Transport-Security;
            add_header X-Content-Type-Options "nosniff" always;
            proxy_hide_header X-Content-Type-Options;
            add_header X-Frame-Options "DENY" always;
            proxy_hide_header X-Frame-Options;
            add_header X-Permitted-Cross-Domain-Policies "none" always;
            proxy_hide_header X-Permitted-Cross-Domain-Policies;
            limit_req zone=address burst=4000 nodelay;
            limit_conn connections 4000;
            limit_conn all_searches 157;
            limit_conn key_searches 125;
            limit_conn all_writes 313;
            limit_conn key_writes 250;
            limit_conn keyless 64;
    
            # Errors of the proxy look like those of the server.
            error_page 403 @403;
            location @403 {
                return 403 '{"status":{"error":"the proxy does not allow this path"},"time":0}';
            }
            error_page 413 @413;
            location @413 {
                return 413 '{"status":{"error":"the request is too large"},"time":0}';
            }
            error_page 429 @429;
            location @429 {
                return 429 '{"status":{"error":"too many requests"},"time":0}';
            }
            error_page 502 @502;
            location @502 {
                return 502 '{"status":{"error":"no server answers"},"time":0}';
            }
            error_page 504 @504;
            location @504 {
                return 504 '{"status":{"error":"the server has not answered in time"},"time":0}';
            }
            if ($refused) {
                return 403;
            }
            if ($climbs) {
                return 403;
            }
            if ($target = "") {
                return 403;
            }
            if ($route) {
                rewrite ^ $route last;
            }
    
            proxy_http_version 1.1;
            proxy_set_header Connection "";
            proxy_set_header Host $host;
            proxy_set_header X-Request-Id $id;
            proxy_set_header Referer "request:$id"; # the server logs this header, and no ids
            proxy_set_header X-Forwarded-For $remote_addr;
            proxy_set_header Forwarded ""; # the server would believe it
            proxy_set_header X-Forwarded-Proto $scheme;
            proxy_set_header Accept-Encoding $accept_encoding;
            proxy_connect_timeout 5s;
            proxy_read_timeout 5m;
            proxy_socket_keepalive on; # frees the places of the requests that a dead node has
            # Another server gets a request only if the first one fails at once, not after it has worked for minutes.
            proxy_next_upstream_timeout 15s;
            # Nothing is stored on the disk: a client without a key could fill it.
            proxy_request_buffering off;
            proxy_max_temp_file_size 0;
            location / {
                proxy_pass http://rest;
            }
            # The paths of other services, for health checks that cannot be changed.
            location = /health {
                proxy_pass http://rest/healthz;
            }
            location = /readiness {
                proxy_pass http://rest/readyz;
            }
            location = /proxy/reads {
                internal;
                proxy_ignore_client_abort on; # the server works on
                lingering_time 1s; # a wrong key with a slow body would keep its place
                proxy_pass http://rest$request_uri;
            }
            # A write ends with its client. Otherwise nginx would repeat it after a node's death, and undo that client's later writes.
            location = /proxy/writes {
                internal;
                lingering_time 1s;
                proxy_pass http://rest$request_uri;
            }
            # Snapshots have any size, and take their time.
            location = /proxy/snapshots {
                internal;
                client_max_body_size 0;
                proxy_read_timeout 1h;
                proxy_pass http://rest$request_uri;
            }
        }
    
        # gRPC.
        server {
            listen 6334 ssl http2;
            access_log /dev/stdout access;
            client_max_body_size 0; # as the server
            add_header X-Request-Id $id always;
            limit_req zone=address burst=4000 nodelay;
            limit_conn connections 4000;
            limit_conn all_searches 157;
            limit_conn key_searches 125;
            limit_conn all_writes 313;
            limit_conn key_writes 250;
            limit_conn keyless 64;
    
            # Errors of the proxy are errors of gRPC, which come with the status 200.
            error_page 404 405 =200 /status/12;
            location = /status/12 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 12 always;
                add_header grpc-message "there is no such call" always;
                return 200 "";
            }
            error_page 500 502 503 =200 /status/14;
            location = /status/14 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                # The answer has begun, and its header does not fit. With UNAVAILABLE, the client would repeat the call.
                if ($upstream_bytes_received ~ "\d{4}$") {
                    add_header X-Request-Id $id always;
                    add_header grpc-status 2 always;
                    add_header grpc-message "the server's error is too long for the proxy: send a smaller batch to see it" always;
                    return 200 "";
                }
                add_header grpc-status 14 always;
                add_header grpc-message "no server answers" always;
                return 200 "";
            }
            error_page 400 =200 /status/3;
            location = /status/3 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 3 always;
                add_header grpc-message "the request is invalid" always;
                return 200 "";
            }
            error_page 408 504 =200 /status/4;
            location = /status/4 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 4 always;
                add_header grpc-message "the server has not answered in time" always;
                return 200 "";
            }
            error_page 403 =200 /status/7;
            location = /status/7 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 7 always;
                add_header grpc-message "the proxy does not allow this call" always;
                return 200 "";
            }
            error_page 401 429 =200 /status/8;
            location = /status/8 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 8 always;
                add_header grpc-message "too many requests" always;
                add_header retry-after 1 always;
                return 200 "";
            }
    
            grpc_set_header X-Request-Id $id;
            grpc_set_header X-Forwarded-For $remote_addr;
            grpc_set_header Forwarded "";
            grpc_set_header grpc-accept-encoding $grpc_accept_encoding;
            grpc_connect_timeout 5s;
            grpc_read_timeout 5m;
            grpc_send_timeout 5m;
            grpc_socket_keepalive on;
            grpc_buffer_size 64k; # an error is a header, and can name each point of a batch
            # Snapshots take their time, as on REST.
            location ~ ^/qdrant\.Snapshots/(Create|List|Delete)$ {
                grpc_read_timeout 1h;
                grpc_pass grpc://grpc;
            }
            location / {
                return 403;
            }
            # The same as REST allows. qdrant.StorageRead, for example, returns the files of the storage.
            location ~ ^/(qdrant\.(Points|Qdrant)/|qdrant\.Collections/(Get|List|Create|Update|Delete|UpdateAliases|ListAliases|ListCollectionAliases|CollectionExists|CollectionClusterInfo|CreateShardKey|DeleteShardKey|ListShardKeys)$|grpc\.(health|reflection)\.) {
                grpc_pass grpc://grpc;
            }
        }
    
        # For the kubelet, and for metrics.
        server {
            listen 8080;
            access_log off;
            location = /healthz {
                return 200 '{"title":"healthy"}';
            }
            location = /status {
                stub_status;
            }
        }
    }
---
# Deployment/q-qdrant-proxy
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "q-qdrant-proxy"
  namespace: "qdrant-test"
  labels:
    app: qdrant-proxy
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app: qdrant-proxy
      app.kubernetes.io/name: qdrant-proxy
      app.kubernetes.io/instance: "q"
  template:
    metadata:
      annotations:
        checksum/config: ca2108155fdaf55fa66d0089bcec6f2a75e6f2e61e44a8ddabd6f6262c7232f7
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
      labels:
        app: qdrant-proxy
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-proxy
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: qdrant-proxy
                  app.kubernetes.io/instance: q
                  app.kubernetes.io/name: qdrant-proxy
              topologyKey: kubernetes.io/hostname
            weight: 100
      securityContext:
        fsGroup: 3000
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
        - name: net.ipv4.tcp_keepalive_time
          value: "3"
      # Calls that are under way have this long to end.
      terminationGracePeriodSeconds: 120
      containers:
        - name: nginx
          image: "docker.io/nginx/nginx-unprivileged:1.30.9"
          imagePullPolicy: IfNotPresent
          command: [nginx, -c, /etc/nginx/qdrant/nginx.conf, -g, "daemon off;"]
          ports:
            - {name: http, containerPort: 6333, protocol: TCP}
            - {name: grpc, containerPort: 6334, protocol: TCP}
            - {name: status, containerPort: 8080, protocol: TCP}
          # Not of the servers: without them, the proxy answers with an error that says so.
          readinessProbe:
            httpGet: {path: /healthz, port: status}
            periodSeconds: 2
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /healthz, port: status}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Services and load balancers still send requests for a moment. Then nginx accepts no more connections, and
              # ends when all requests are answered.
              exec:
                command:
                  - sh
                  - -c
                  - sleep 30; kill -QUIT 1; while kill -0 1; do sleep 1; done
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: config, mountPath: /etc/nginx/qdrant, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: config
          configMap: {name: "q-qdrant-proxy"}
        - name: tmp
          emptyDir: {}
        - name: tls
          secret: {secretName: "public-certificate"}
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
        - podSelector:
            matchLabels:
              app: qdrant-proxy
              app.kubernetes.io/name: qdrant-proxy
              app.kubernetes.io/instance: "q"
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
# NetworkPolicy/q-qdrant-proxy
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant-proxy"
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
      app: qdrant-proxy
      app.kubernetes.io/name: qdrant-proxy
      app.kubernetes.io/instance: "q"
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector: {}
        - ipBlock: {cidr: "198.51.100.0/24"}
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6334, protocol: TCP}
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
        - {port: 6334, protocol: TCP}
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
        - name: API_KEY
          valueFrom:
            secretKeyRef: {name: "keys", key: "api-key"}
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
# PodDisruptionBudget/q-qdrant-proxy
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "q-qdrant-proxy"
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
  unhealthyPodEvictionPolicy: AlwaysAllow # it has no data
  selector:
    matchLabels:
      app: qdrant-proxy
      app.kubernetes.io/name: qdrant-proxy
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
  loadBalancerSourceRanges:
    - 198.51.100.0/24
  externalTrafficPolicy: Local
  
  selector:
    app: qdrant-proxy
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
---
# Service/q-qdrant-proxy
# For clients of the proxy in the cluster, and for an Ingress and routes.
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-proxy"
  namespace: "qdrant-test"
  labels:
    app: qdrant-proxy
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  
  
  selector:
    app: qdrant-proxy
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
---
# Service/q-qdrant-upstream
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-upstream"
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
  
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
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
        checksum/config: 41df37d9c4ccc91bfb5b949a8cbdfaad6f04a42a87df0187a405c4058bfce567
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
                secretKeyRef: {name: "keys", key: "api-key"}
            # Optional entries: without one, the variable is not set. Qdrant 1.18 would treat an empty value as a key.
            - name: QDRANT__SERVICE__READ_ONLY_API_KEY
              valueFrom:
                secretKeyRef: {name: "keys", key: "read-only-api-key", optional: true}
            - name: QDRANT__SERVICE__ALT_API_KEY
              valueFrom:
                secretKeyRef: {name: "keys", key: "alt-api-key", optional: true}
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
  in the cluster   q-qdrant-proxy.qdrant-test.svc.cluster.local   6333 REST, 6334 gRPC
  from here        kubectl -n qdrant-test port-forward service/q-qdrant-proxy 6333 6334
  dashboard        https://localhost:6333/dashboard (with the port-forward above)
  from outside     kubectl -n qdrant-test get service q-qdrant-lb
  API key          kubectl -n qdrant-test get secret keys -o go-template='{{index .data "api-key" | base64decode}}'

Wait for startup   kubectl -n qdrant-test rollout status statefulset/q-qdrant
Test it            helm test q -n qdrant-test

Clients that can connect (networkPolicy.clients)
  - podSelector: {}

Protections that are off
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

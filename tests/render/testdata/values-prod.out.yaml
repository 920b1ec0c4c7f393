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
    audit:
      dir: /qdrant/storage/audit
      enabled: true
      max_log_files: 7
      rotation: daily
      trust_forwarded_headers: false
    cluster:
      consensus:
        bootstrap_timeout_sec: 15
        compact_wal_entries: 10000
        message_timeout_ticks: 20
        tick_period_ms: 50
      enabled: true
      p2p:
        connection_pool_size: 1
        enable_tls: false
        keepalive_interval_ms: 5000
        port: 6335
    log_level: INFO
    logger:
      format: json
      on_disk:
        buffer_size_bytes: 0
        enabled: true
        log_file: /qdrant/init/warnings.log
        log_level: WARN
    service:
      enable_cors: false
      enable_static_content: true
      enable_tls: false
      enforce_internal_auth: true
      grpc_port: 6334
      host: 0.0.0.0
      http_keep_alive_timeout_sec: 120
      http_port: 6333
      max_request_size_mb: 32
      max_workers: 0
      metrics_port: 6336
      slow_query_secs: 0
    storage:
      collection:
        replication_factor: 3
        shard_number: 3
        strict_mode:
          enabled: true
          max_query_limit: 10000
          search_max_hnsw_ef: 4096
        vectors:
          on_disk: true
        write_consistency_factor: 2
      hnsw_index:
        ef_construct: 1024
        full_scan_threshold_kb: 6000
        indexing_effort: xhigh
        m: 64
        max_indexing_threads: 8
        on_disk: false
      on_disk_payload: true
      optimizers:
        default_segment_number: 1
        deleted_threshold: 0.2
        flush_interval_sec: 5
        indexing_threshold_kb: 9000
        max_optimization_threads: 4
        max_segment_size_kb: 1000000
        vacuum_min_vector_number: 1000
      performance:
        async_scorer: false
        max_search_threads: 8
        optimizer_cpu_budget: -2
      snapshots_path: /qdrant/snapshots
      storage_path: /qdrant/storage
      wal:
        wal_capacity_mb: 32
        wal_retain_closed: 8
        wal_segments_ahead: 0
    telemetry_disabled: true
  # Both, because a container that restarts mounts the present content, also in a pod from before shepherd was turned on or
  # off.
  start.sh: |
    THE START SCRIPT
  start-with-shepherd.sh: |
    THE START SCRIPT
---
# ConfigMap/q-qdrant-dashboards
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-qdrant-dashboards"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    grafana_dashboard: "1"
    helm.sh/chart: qdrant-CHART-VERSION
data:
  qdrant-test.q-qdrant.qdrant-overview.json: |
    THE CONTENT OF dashboards/qdrant-overview.json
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
    worker_rlimit_nofile 17120; # the soft limit is often 1024
    error_log /dev/stderr crit; # lines below this level have whole requests, with their parameters
    pid /tmp/nginx.pid;
    
    events {
        worker_connections 16096;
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
        log_format measures '$status $request_time $sent_http_grpc_status$sent_trailer_grpc_status $request_id $request_length $proxy_host $overloaded';
    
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
        limit_conn_zone $key_searches zone=key_searches:506k;
        map $kind $all_writes {
            "~(?<counted>writes)" all;
        }
        map $kind $key_writes {
            writes :$signature;
        }
        limit_conn_zone $all_writes zone=all_writes:64k;
        limit_conn_zone $key_writes zone=key_writes:756k;
        # nginx evaluates a map when a limit needs it, so $counted is empty if the limit of the address has refused the request.
        map $limit_conn_status $overloaded {
            REJECTED $counted;
        }
        upstream queue {
            server 127.0.0.1:6343 max_fails=0;
            keepalive 256;
            keepalive_requests 100000;
        }
        # Shepherd gets no key, but 22 bits of a digest. nginx has no other way to compute one.
        split_clients 0$key $digest0 { 2% 0; 2% 1; 2% 2; 2% 3; 2% 4; 2% 5; 2% 6; 2% 7; 2% 8; 2% 9; 2% 10; 2% 11; 2% 12; 2% 13; 2% 14; 2% 15; 2% 16; 2% 17; 2% 18; 2% 19; 2% 20; 2% 21; 2% 22; 2% 23; 2% 24; 2% 25; 2% 26; 2% 27; 2% 28; 2% 29; 2% 30; 2% 31; 2% 32; 2% 33; 2% 34; 2% 35; 2% 36; 2% 37; 2% 38; 2% 39; 2% 40; 2% 41; 2% 42; 2% 43; 2% 44; 2% 45; 2% 46; 2% 47; 2% 48; * 49; }
        split_clients 1$key $digest1 { 2% 0; 2% 1; 2% 2; 2% 3; 2% 4; 2% 5; 2% 6; 2% 7; 2% 8; 2% 9; 2% 10; 2% 11; 2% 12; 2% 13; 2% 14; 2% 15; 2% 16; 2% 17; 2% 18; 2% 19; 2% 20; 2% 21; 2% 22; 2% 23; 2% 24; 2% 25; 2% 26; 2% 27; 2% 28; 2% 29; 2% 30; 2% 31; 2% 32; 2% 33; 2% 34; 2% 35; 2% 36; 2% 37; 2% 38; 2% 39; 2% 40; 2% 41; 2% 42; 2% 43; 2% 44; 2% 45; 2% 46; 2% 47; 2% 48; * 49; }
        split_clients 2$key $digest2 { 2% 0; 2% 1; 2% 2; 2% 3; 2% 4; 2% 5; 2% 6; 2% 7; 2% 8; 2% 9; 2% 10; 2% 11; 2% 12; 2% 13; 2% 14; 2% 15; 2% 16; 2% 17; 2% 18; 2% 19; 2% 20; 2% 21; 2% 22; 2% 23; 2% 24; 2% 25; 2% 26; 2% 27; 2% 28; 2% 29; 2% 30; 2% 31; 2% 32; 2% 33; 2% 34; 2% 35; 2% 36; 2% 37; 2% 38; 2% 39; 2% 40; 2% 41; 2% 42; 2% 43; 2% 44; 2% 45; 2% 46; 2% 47; 2% 48; * 49; }
        split_clients 3$key $digest3 { 2% 0; 2% 1; 2% 2; 2% 3; 2% 4; 2% 5; 2% 6; 2% 7; 2% 8; 2% 9; 2% 10; 2% 11; 2% 12; 2% 13; 2% 14; 2% 15; 2% 16; 2% 17; 2% 18; 2% 19; 2% 20; 2% 21; 2% 22; 2% 23; 2% 24; 2% 25; 2% 26; 2% 27; 2% 28; 2% 29; 2% 30; 2% 31; 2% 32; 2% 33; 2% 34; 2% 35; 2% 36; 2% 37; 2% 38; 2% 39; 2% 40; 2% 41; 2% 42; 2% 43; 2% 44; 2% 45; 2% 46; 2% 47; 2% 48; * 49; }
        # While nginx has fewer than ten requests, a search saves the question.
        map "$kind $connections_writing" $queued {
            "~^(writes |searches \d\d)" yes;
        }
        # For a write that has waited a tenth of a second, and whose client nginx would not see leave: the end of its connection is
        # behind the unread body. $request_time is that of the question.
        map "$kind $server_protocol $content_length $request_time" $may_have_left {
            volatile;
            "~^writes HTTP/1\.\d (\d{5,})? (?!0\.0)" yes;
        }
        map "$kind $request_time" $was_held {
            volatile;
            "~^writes (?!0\.)" yes;
        }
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
        map "$request_method $target" $direct {
            "~^POST /collections/[^/]+/points/(query|search|recommend|discover)(/[a-z]+)*/?$" /proxy/searches;
            "~^POST /collections/[^/]+/(facet|points(/(count|scroll|query|search|recommend|discover)(/[a-z]+)*)?)/?$" /proxy/reads;
            "~^GET /collections/[^/]+/points/" /proxy/reads;
            "~^(PUT|POST) /collections/[^/]+/points(/|$)" /proxy/writes;
            "~^\w+ (/collections/[^/]+(/shards/[^/]+)?)?/snapshots?(/|$)" /proxy/snapshots;
            "~^GET /collections/[^/]+/exists/?$" /proxy/first-pod;
        }
    
        # The requests that shepherd checks. Some can stop the consensus, so it reads them even with the header X-Skip-Checks.
        map "$request_method $target" $check {
            "~^PUT /collections/[^/]+(/shards|/snapshots/recover)?/?$" always;
            "~^POST /collections/[^/]+/snapshots/upload/?$" upload;
            "~^POST /collections/[^/]+/snapshots/?$" optional;
            "~^(PATCH|DELETE) /collections/[^/]+/?$" optional;
            "~^(PUT|DELETE) /collections/[^/]+/vectors/[^/]" optional;
        }
        map "$check $http_x_skip_checks $request_uri" $route {
            "~^( |optional true /)" $direct;
            "~^upload true (?!.*replica)/[^%]{1,200}$" $direct; # it can have neither that priority nor too long a name
            default /proxy/checked;
        }
        map $check $or_skip {
            always "";
            default ", or send the header X-Skip-Checks: true";
        }
        upstream checks {
            server 127.0.0.1:6341 max_fails=0;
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
    
        # The Service offers the pod of a lost node for about 50 seconds, and chooses anew for each of these tries.
        upstream rest {
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            keepalive 2000; # with fewer, a burst pays a TLS handshake for each request
            keepalive_time 5m; # new servers get their share
            keepalive_timeout 4s; # without shepherd, the server closes idle connections after 5 seconds
        }
        upstream grpc {
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            keepalive 2000;
            keepalive_time 5m;
            keepalive_timeout 4s; # a call on an idle connection to a lost node hangs
        }
    
        # A snapshot exists only on the server that created it: the first pod, unless that accepts no connection.
        upstream grpc-snapshots {
            server q-qdrant-snapshots:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0 backup;
            server q-qdrant-upstream:6334 max_fails=0 backup;
            server q-qdrant-upstream:6334 max_fails=0 backup;
            keepalive_requests 1; # a request on an idle connection to a lost node would hang for an hour
        }
        upstream rest-snapshots {
            server q-qdrant-snapshots:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0 backup;
            server q-qdrant-upstream:6333 max_fails=0 backup;
            server q-qdrant-upstream:6333 max_fails=0 backup;
            keepalive_requests 1; # a request on an idle connection to a lost node would hang for an hour
        }
    
        # A Service chooses a server for each connection. Short ones spread the searches of one client, and leave a server
        # soon after it has turned unready. A Service offers the pod of a lost node for about 50 seconds, so a search tries
        # five connections within the five seconds for which clients wait. The further tries are for a burst, in which a
        # healthy server takes long for its TLS handshakes.
        upstream grpc-searches {
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            server q-qdrant-searches:6334 max_fails=0;
            keepalive 1000;
            keepalive_requests 100;
            keepalive_time 3s;
            keepalive_timeout 2s;
        }
        upstream rest-searches {
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            server q-qdrant-searches:6333 max_fails=0;
            keepalive 1000;
            keepalive_requests 100;
            keepalive_time 3s;
            keepalive_timeout 2s;
        }
    
        # REST and the dashboard.
        server {
            listen 6333;
            access_log /dev/stdout access;
            access_log syslog:server=127.0.0.1:6339,nohostname,tag=rest measures;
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
            add_header X-Content-Type-Options "nosniff" always;
            proxy_hide_header X-Content-Type-Options;
            add_header X-Frame-Options "DENY" always;
            proxy_hide_header X-Frame-Options;
            add_header X-Permitted-Cross-Domain-Policies "none" always;
            proxy_hide_header X-Permitted-Cross-Domain-Policies;
            limit_req zone=address burst=4000 nodelay;
            limit_conn connections 4000;
            limit_conn all_searches 1250;
            limit_conn key_searches 1000;
            limit_conn all_writes 2500;
            limit_conn key_writes 2000;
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
            error_page 401 = @429; # a refusal of the queue
            if ($refused) {
                return 403;
            }
            if ($climbs) {
                return 403;
            }
            if ($target = "") {
                return 403;
            }
            if ($uri = /proxy/queue) {
                break; # it shares $route with the request for which it asks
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
            proxy_connect_timeout 2s;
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
            location = /proxy/searches {
                internal;
                auth_request /proxy/queue;
                lingering_time 1s; # a wrong key with a slow body would keep its place
                proxy_connect_timeout 1s;
                proxy_pass http://rest-searches$request_uri;
            }
            location = /proxy/reads {
                internal;
                auth_request /proxy/queue;
                lingering_time 1s; # a wrong key with a slow body would keep its place
                proxy_pass http://rest$request_uri;
            }
            # A write ends with its client. Otherwise nginx would repeat it after a node's death, and undo that client's later writes.
            location = /proxy/writes {
                internal;
                lingering_time 1s;
                auth_request /proxy/queue;
                recursive_error_pages on;
                error_page 413 @413;
                error_page 429 @429;
                error_page 502 @502;
                error_page 504 @504;
                error_page 401 = @429;
                error_page 403 = @read-body;
                error_page 500 = @unsent;
                proxy_pass http://rest$request_uri;
            }
            location = /proxy/queue {
                internal;
                if ($queued = "") {
                    return 204;
                }
                proxy_http_version 1.1;
                proxy_pass_request_headers off;
                proxy_pass_request_body off;
                proxy_set_header Connection "";
                proxy_set_header Content-Length "";
                proxy_connect_timeout 500ms;
                proxy_next_upstream off;
                proxy_intercept_errors on;
                proxy_read_timeout 5m;
                error_page 418 = @admitted;
                error_page 421 = @unproven;
                error_page 502 504 = @no-queue;
                proxy_pass http://queue/$kind/$request_id/$digest0-$digest1-$digest2-$digest3;
            }
            location @admitted {
                if ($may_have_left) {
                    return 403;
                }
                return 204;
            }
            location @unproven {
                if ($may_have_left) {
                    return 503;
                }
                return 204;
            }
            # Without shepherd, requests pass. A write that it has held for a second is not sent.
            location @no-queue {
                if ($was_held) {
                    return 503;
                }
                if ($may_have_left) {
                    return 503;
                }
                return 204;
            }
            # A write that is sent after its client has left could undo that client's later writes. So nginx reads the whole body, into a
            # volume in memory, and watches the connection while shepherd pauses.
            location @read-body {
                lingering_time 1s;
                proxy_http_version 1.1;
                proxy_pass_request_headers off;
                proxy_pass_request_body off;
                proxy_set_header Connection "";
                proxy_set_header Content-Length "";
                proxy_connect_timeout 500ms;
                proxy_next_upstream off;
                proxy_intercept_errors on;
                recursive_error_pages on;
                error_page 413 @413;
                error_page 418 = @send;
                error_page 500 502 504 = @unsent;
                proxy_pass http://queue/pause/$request_id;
            }
            location @send {
                proxy_pass http://rest$request_uri;
            }
            location @unsent {
                return 503 '{"status":{"error":"the write has waited in the proxy, and was not sent: repeat it"},"time":0}';
            }
            # Snapshots have any size, and take their time.
            location = /proxy/snapshots {
                internal;
                client_max_body_size 0;
                proxy_read_timeout 1h;
                proxy_connect_timeout 4s;
                proxy_pass http://rest-snapshots$request_uri;
            }
            # Shepherd sends creations and deletes there too. A server that lags for seconds would still say that the collection exists.
            location = /proxy/first-pod {
                internal;
                proxy_pass http://rest-snapshots$request_uri;
            }
            # Shepherd passes these on itself, and limits their size. A snapshot takes its time.
            location = /proxy/checked {
                internal;
                client_max_body_size 0;
                proxy_read_timeout 1h;
                lingering_time 1h; # most clients read a refusal only after they have sent the whole snapshot
                error_page 429 @429;
                error_page 504 @504;
                error_page 502 = @unchecked;
                proxy_pass http://checks$request_uri;
            }
            location @unchecked {
                lingering_time 1h;
                return 503 '{"status":{"error":"the proxy cannot check the request: repeat it$or_skip"},"time":0}';
            }
        }
    
        # gRPC.
        server {
            listen 6334 http2;
            access_log /dev/stdout access;
            access_log syslog:server=127.0.0.1:6339,nohostname,tag=grpc measures;
            client_max_body_size 0; # as the server
            add_header X-Request-Id $id always;
            limit_req zone=address burst=4000 nodelay;
            limit_conn connections 4000;
            limit_conn all_searches 1250;
            limit_conn key_searches 1000;
            limit_conn all_writes 2500;
            limit_conn key_writes 2000;
            limit_conn keyless 64;
            auth_request /proxy/queue;
            location = /proxy/queue {
                internal;
                if ($queued = "") {
                    return 204;
                }
                proxy_http_version 1.1;
                proxy_pass_request_headers off;
                proxy_pass_request_body off;
                proxy_set_header Connection "";
                proxy_set_header Content-Length "";
                proxy_connect_timeout 500ms;
                proxy_next_upstream off;
                proxy_intercept_errors on;
                proxy_read_timeout 5m;
                error_page 418 = @admitted;
                error_page 421 = @unproven;
                error_page 502 504 = @no-queue;
                proxy_pass http://queue/$kind/$request_id/$digest0-$digest1-$digest2-$digest3;
            }
            location @admitted {
                if ($may_have_left) {
                    return 403;
                }
                return 204;
            }
            location @unproven {
                if ($may_have_left) {
                    return 503;
                }
                return 204;
            }
            # Without shepherd, requests pass. A write that it has held for a second is not sent.
            location @no-queue {
                if ($was_held) {
                    return 503;
                }
                if ($may_have_left) {
                    return 503;
                }
                return 204;
            }
    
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
            grpc_connect_timeout 2s;
            grpc_read_timeout 5m;
            grpc_send_timeout 5m;
            grpc_socket_keepalive on;
            grpc_buffer_size 64k; # an error is a header, and can name each point of a batch
            location ~ ^/qdrant\.Points/(Query|Search|Recommend|Discover)\w*$ {
                grpc_connect_timeout 1s;
                grpc_pass grpc://grpc-searches;
            }
            location = /qdrant.Collections/CollectionExists {
                grpc_pass grpc://grpc-snapshots;
            }
            location = /status/unchecked {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 14 always;
                add_header grpc-message "the proxy cannot check the request: repeat it, or send the header X-Skip-Checks: true" always;
                return 200 "";
            }
            location = /status/unchecked-creation {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 14 always;
                add_header grpc-message "the proxy cannot check the request: repeat it" always;
                return 200 "";
            }
            # These can stop the consensus, so shepherd reads them even with X-Skip-Checks.
            location ~ ^/qdrant\.Collections/Create(ShardKey)?$ {
                error_page 429 =200 /status/8;
                error_page 408 504 =200 /status/4;
                error_page 500 502 503 =200 /status/unchecked-creation;
                grpc_pass grpc://checks;
            }
            location ~ ^/qdrant\.(Collections/(Update|Delete)|Points/(Create|Delete)VectorName)$ {
                if ($http_x_skip_checks != true) {
                    error_page 429 =200 /status/8;
                    error_page 408 504 =200 /status/4;
                    error_page 500 502 503 =200 /status/unchecked;
                    grpc_pass grpc://checks;
                }
                grpc_pass grpc://grpc;
            }
            location ~ ^/qdrant\.Snapshots/Create$ {
                grpc_read_timeout 1h;
                grpc_connect_timeout 4s;
                if ($http_x_skip_checks != true) {
                    error_page 429 =200 /status/8;
                    error_page 408 504 =200 /status/4;
                    error_page 500 502 503 =200 /status/unchecked;
                    grpc_pass grpc://checks;
                }
                grpc_pass grpc://grpc-snapshots;
            }
            # Snapshots take their time, as on REST.
            location ~ ^/qdrant\.Snapshots/(Create|List|Delete)$ {
                grpc_read_timeout 1h;
                grpc_connect_timeout 4s;
                grpc_pass grpc://grpc-snapshots;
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
# ConfigMap/q-shepherd
# State that tend publishes (minReplicas, drainable, deletable, whole, reason, made, unattended, comparisons.v1), and entries that people
# set: `acceptLoss` and `acceptOverwrite` list shards, `scale` and `replace` are requests of these commands, `skips.v1` has
# the decisions of `skip-entry`, and `guard: "off"` allows any scale-down. The manifest has no entries, so that an upgrade
# does not change them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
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
        checksum/config: 480abe3a98706b8f9abb976ef8f126f15ac345a8ba3684ec45d8e4de4655b2d9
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
      # The proxies are the only way in, so they need two nodes too. GKE Autopilot refuses a required anti-affinity for so
      # small a pod.
      topologySpreadConstraints:
        - maxSkew: 1
          minDomains: 2
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app: qdrant-proxy
              app.kubernetes.io/name: qdrant-proxy
              app.kubernetes.io/instance: "q"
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
      initContainers:
        - name: shepherd-proxy-metrics
          image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          args: [proxy-metrics]
          env:
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
          ports:
            - {name: shepherd, containerPort: 6338, protocol: TCP}
          livenessProbe:
            # While it hangs, writes wait. But a restart forgets an overload, so a node that is short of CPU gets 30 seconds.
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 7
            terminationGracePeriodSeconds: 1
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 100m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
        - name: shepherd-proxy-checks
          image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          args: [proxy-checks]
          env:
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
            - {name: SHEPHERD_SERVICE, value: "q-qdrant-upstream"}
            - {name: SHEPHERD_SNAPSHOTS_SERVICE, value: "q-qdrant-snapshots"}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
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
                  - sleep 10; kill -QUIT 1; while kill -0 1; do sleep 1; done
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
            - {name: bodies, mountPath: /tmp/client}
      volumes:
        - name: config
          configMap: {name: "q-qdrant-proxy"}
        - name: tmp
          emptyDir: {}
        - name: bodies
          emptyDir: {medium: Memory, sizeLimit: 512Mi}
---
# Deployment/q-shepherd
# The component that changes the cluster. To see its state, run
# `kubectl exec deploy/q-shepherd -- /shepherd status`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant-shepherd
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-shepherd
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  replicas: 1
  # Only the holder of the Lease acts, so a new pod can start while the old one still runs.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app: qdrant-shepherd
      app.kubernetes.io/name: qdrant-shepherd
      app.kubernetes.io/instance: "q"
  template:
    metadata:
      labels:
        app: qdrant-shepherd
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-shepherd
    spec:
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
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 3000
        runAsGroup: 2000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 20
      serviceAccountName: "q-shepherd"
      terminationGracePeriodSeconds: 30
      containers:
        - name: tend
          image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
          imagePullPolicy: IfNotPresent
          args: [tend]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
            - {name: SHEPHERD_SCHEME, value: "http"}
            - {name: SHEPHERD_P2P_SCHEME, value: "http"}
            - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
            - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
            - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
            - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
            - {name: SHEPHERD_LEADER_LEASE, value: "q-shepherd"}
            - {name: SHEPHERD_AUTOSCALED, value: "true"}
            - {name: SHEPHERD_STATE_CONFIGMAP, value: "q-shepherd"}
            - {name: SHEPHERD_INTERVAL, value: 3s}
            - {name: SHEPHERD_CONFIRM, value: "3"}
            - {name: SHEPHERD_DRY_RUN, value: "false"}
            - {name: SHEPHERD_EVICT_DEAD_PROXIES, value: "app=qdrant-proxy,app.kubernetes.io/instance=q"}
            - {name: SHEPHERD_DEFAULT_REPLICATION, value: "3"}
            - {name: SHEPHERD_DEFAULT_WRITE_CONSISTENCY, value: "2"}
            - {name: SHEPHERD_SPARE_REPLICAS_UP_TO, value: "3"}
            - {name: SHEPHERD_SEARCH_REPLICAS_ABOVE, value: "3"}
            - {name: SHEPHERD_SEARCH_REPLICAS_MEMORY, value: "16Gi"}
            - {name: SHEPHERD_SEARCH_TUNING, value: "true"}
            - {name: SHEPHERD_MOST_PODS, value: "10"}
            - {name: SHEPHERD_STRATEGY, value: "count"}
            - {name: SHEPHERD_MAX_CONCURRENT_TRANSFERS, value: "2"}
            - {name: SHEPHERD_READ_NODES, value: "false"}
            - {name: SHEPHERD_TEMPORARY_REPLICAS_BYTES, value: "256Mi"}
            - {name: SHEPHERD_COMPARE_REQUESTS_PER_MINUTE, value: "6"}
            - {name: SHEPHERD_REPAIR_TRANSFERS, value: "true"}
            - {name: SHEPHERD_QUOTAS, value: "{\"enabled\":true,\"max_disk_usage_percent\":90}"}
            - {name: SHEPHERD_GROW, value: "true"}
            - {name: SHEPHERD_RESIZE_RESTART_AFTER, value: 300s}
            - {name: SHEPHERD_REPLACE_LOST_VOLUMES, value: "false"}
          ports:
            - {name: shepherd, containerPort: 6338, protocol: TCP}
          livenessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
      volumes:
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
        - name: shepherd-keys
          projected:
            defaultMode: 0444
            sources:
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "api-key", path: api-key}]
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "alt-api-key", path: alt-api-key}]
                  optional: true
---
# HorizontalPodAutoscaler/q-qdrant
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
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
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: "q-qdrant"
  minReplicas: 3
  maxReplicas: 10
  # Measure the server container only, because the other containers do not reflect its load.
  metrics:
    - type: ContainerResource
      containerResource:
        name: cpu
        container: qdrant
        target:
          type: AverageValue
          averageValue: 2800m
  behavior:
    scaleDown:
      policies:
      - periodSeconds: 900
        type: Pods
        value: 1
      stabilizationWindowSeconds: 1800
    scaleUp:
      policies:
      - periodSeconds: 300
        type: Pods
        value: 1
      stabilizationWindowSeconds: 120
---
# Job/q-qdrant-rollback
# Gives the StatefulSet the sizes and classes of this revision's claim templates, which Kubernetes does not let Helm change.
# It fails if the claims cannot follow. It is the last hook, because claims that have grown cannot go back.
apiVersion: batch/v1
kind: Job
metadata:
  name: "q-qdrant-rollback"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    helm.sh/hook-weight: "100"
spec:
  # shepherd repeats what can fail for a moment.
  backoffLimit: 0
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels:
        app: qdrant-growth
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-growth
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
      serviceAccountName: "q-qdrant-growth"
      # Once it has deleted the StatefulSet, it creates the next one also after a signal.
      terminationGracePeriodSeconds: 130
      containers:
        - name: claim-templates
          image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
          imagePullPolicy: IfNotPresent
          args: [claim-templates]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_TEMPLATES, value: "qdrant-storage:200Gi:qdrant-fast,qdrant-snapshots:100Gi:qdrant-fast"}
            - {name: SHEPHERD_REPLICAS, value: "1"}
            - {name: SHEPHERD_NEW_CLAIMS_ONLY, value: "true"}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
---
# Job/q-qdrant-upgrade
# Gives the StatefulSet the sizes and classes of this revision's claim templates, which Kubernetes does not let Helm change.
# It fails if the claims cannot follow. It is the last hook, because claims that have grown cannot go back.
apiVersion: batch/v1
kind: Job
metadata:
  name: "q-qdrant-upgrade"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    helm.sh/hook-weight: "100"
spec:
  # shepherd repeats what can fail for a moment.
  backoffLimit: 0
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels:
        app: qdrant-growth
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-growth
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
      serviceAccountName: "q-qdrant-growth"
      # Once it has deleted the StatefulSet, it creates the next one also after a signal.
      terminationGracePeriodSeconds: 130
      containers:
        - name: claim-templates
          image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
          imagePullPolicy: IfNotPresent
          args: [claim-templates]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_TEMPLATES, value: "qdrant-storage:200Gi:qdrant-fast,qdrant-snapshots:100Gi:qdrant-fast"}
            - {name: SHEPHERD_REPLICAS, value: "1"}
            - {name: SHEPHERD_NEW_CLAIMS_ONLY, value: "false"}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
---
# Lease/q-qdrant-stop
# The stop permit, which lets one pod stop at a time. The chart creates it, so that pods need no permission to create
# Leases.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: "q-qdrant-stop"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
---
# Lease/q-shepherd
# The leader Lease: only its holder acts.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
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
              qdrant-client: "true"
        - podSelector:
            matchLabels:
              app: qdrant-test
              app.kubernetes.io/name: qdrant-test
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6334, protocol: TCP}
    - from:
        - podSelector:
            matchLabels:
              app: qdrant-shepherd
              app.kubernetes.io/name: qdrant-shepherd
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        # `shepherd audit` asks the sidecars while a peer is down.
        - {port: 6338, protocol: TCP}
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
        # The probes of the fence.
        - {port: 6338, protocol: TCP}
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: 6336, protocol: TCP}
        - {port: 6338, protocol: TCP}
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
        # The probes of the fence.
        - {port: 6338, protocol: TCP}
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
        - {port: 16443, protocol: TCP}
---
# NetworkPolicy/q-qdrant-growth
# The jobs only call the API server. In a namespace that denies everything else by default, they need this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
spec:
  podSelector:
    matchLabels:
      app: qdrant-growth
      app.kubernetes.io/name: qdrant-growth
      app.kubernetes.io/instance: "q"
  # Nothing connects to it.
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
        - {port: 16443, protocol: TCP}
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
        - podSelector:
            matchLabels:
              qdrant-client: "true"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6334, protocol: TCP}
    # The probes of tend.
    - from:
        - podSelector:
            matchLabels:
              app: qdrant-shepherd
              app.kubernetes.io/name: qdrant-shepherd
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: 6338, protocol: TCP}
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
# NetworkPolicy/q-shepherd
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-shepherd"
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
      app: qdrant-shepherd
      app.kubernetes.io/name: qdrant-shepherd
      app.kubernetes.io/instance: "q"
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: 6338, protocol: TCP}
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
        - {port: 6338, protocol: TCP}
    # The probes of the proxies.
    - to:
        - podSelector:
            matchLabels:
              app: qdrant-proxy
              app.kubernetes.io/name: qdrant-proxy
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
        - {port: 16443, protocol: TCP}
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
      image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
      imagePullPolicy: IfNotPresent
      args: [check]
      env:
        - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
        - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
        - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
        - {name: SHEPHERD_SCHEME, value: "http"}
        - {name: SHEPHERD_P2P_SCHEME, value: "http"}
        - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
        - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
        - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
        - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
        - {name: SHEPHERD_LOG_LEVEL, value: "info"}
        - {name: SHEPHERD_SERVICE, value: "q-qdrant.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
        - {name: SHEPHERD_REPLICAS, value: "3"}
      volumeMounts:
        - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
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
  volumes:
    - name: shepherd-keys
      projected:
        defaultMode: 0444
        sources:
          - secret:
              name: "qdrant-keys"
              items: [{key: "api-key", path: api-key}]
          - secret:
              name: "qdrant-keys"
              items: [{key: "alt-api-key", path: alt-api-key}]
              optional: true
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
# PrometheusRule/q-qdrant
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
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
  groups:
    - name: qdrant-volumes
      rules:
      - alert: QdrantVolumeNearlyFull
        annotations:
          description: '{{ $value | humanizePercentage }} of the space is left. Qdrant
            needs space for a copy of each segment that it optimizes, and refuses writes
            when the data volume is full.'
          runbook: Expand the claim (the storage class must allow it), or delete old snapshots
            or points.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantVolumeNearlyFull.md
          summary: Volume {{ $labels.persistentvolumeclaim }} is nearly full
        expr: |-
          kubelet_volume_stats_available_bytes{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"}
            / kubelet_volume_stats_capacity_bytes{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"} < 0.15
        for: 5m
        labels:
          severity: critical
      - alert: QdrantVolumeFillingUp
        annotations:
          description: Less than half of the space is left. At the rate of the last 6
            hours, the volume will be full within 24 hours.
          runbook: 'Expand the claim before it is full, or find out what grows: points,
            snapshots, or a transfer that repeats.'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantVolumeFillingUp.md
          summary: Volume {{ $labels.persistentvolumeclaim }} will be full within a day
        expr: |-
          predict_linear(kubelet_volume_stats_available_bytes{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"}[6h], 24 * 3600) < 0
            and
          kubelet_volume_stats_available_bytes{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"}
            / kubelet_volume_stats_capacity_bytes{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"} < 0.5
        for: 1h
        labels:
          severity: warning
      - alert: QdrantVolumeInodesLow
        annotations:
          description: '{{ $value | humanizePercentage }} of the inodes are left. Every
            segment uses dozens of files.'
          runbook: Use fewer collections and segments, or a file system that allocates
            inodes as needed (XFS).
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantVolumeInodesLow.md
          summary: Volume {{ $labels.persistentvolumeclaim }} is running out of inodes
        expr: |-
          kubelet_volume_stats_inodes_free{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"}
            / (kubelet_volume_stats_inodes{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"} > 0) < 0.1
        for: 15m
        labels:
          severity: warning
      - alert: QdrantClaimPending
        annotations:
          description: The claim has been Pending for 15 minutes, and its pod cannot start.
          runbook: 'kubectl describe pvc shows the reason: a storage class that does not
            exist, a quota, or no capacity in the zone of the pod.'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantClaimPending.md
          summary: Claim {{ $labels.persistentvolumeclaim }} has no volume
        expr: max by (namespace, persistentvolumeclaim) (kube_persistentvolumeclaim_status_phase{namespace="qdrant-test",
          persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+", phase="Pending"})
          == 1
        for: 15m
        labels:
          severity: warning
      - alert: QdrantKubernetesMetricsAbsent
        annotations:
          description: Prometheus has no metrics from {{ $labels.missing }} about this
            release. The alerts on its volumes, memory or pods cannot fire.
          runbook: Let Prometheus scrape that source. Some storage drivers report no volume
            statistics.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantKubernetesMetricsAbsent.md
          summary: Metrics of Kubernetes about Qdrant are absent
        expr: |-
          label_replace(absent(kubelet_volume_stats_available_bytes{namespace="qdrant-test", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-q-qdrant-[0-9]+"}), "missing", "the kubelet", "", "")
          or label_replace(absent(container_memory_working_set_bytes{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+"}), "missing", "cAdvisor", "", "")
          or label_replace(absent(kube_pod_status_ready{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+"}), "missing", "kube-state-metrics", "", "")
        for: 30m
        labels:
          severity: warning
    - name: qdrant-pods
      rules:
      - alert: QdrantMemoryNearLimit
        annotations:
          description: Memory that cannot be reclaimed is at {{ $value | humanizePercentage
            }} of the container's limit. At the limit, the kernel kills the server.
          runbook: Raise the memory limit, spread shards over more peers, or move pinned
            parts of collections into the page cache.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantMemoryNearLimit.md
          summary: Qdrant in {{ $labels.pod }} is about to run out of memory
        expr: |-
          max by (namespace, pod, container) (container_memory_rss{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+", container="qdrant"})
            / on (namespace, pod, container)
          max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+", container="qdrant", resource="memory"}) > 0.85
        for: 5m
        labels:
          severity: critical
      - alert: QdrantWorkingSetNearLimit
        annotations:
          description: The working set has been at {{ $value | humanizePercentage }} of
            the limit for 15 minutes. Part of it is file cache, which the kernel can reclaim,
            but then reads come from disk.
          runbook: Compare it with the resident memory and the major page faults on the
            dashboard. Raise the limit if searches have become slower.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantWorkingSetNearLimit.md
          summary: Qdrant in {{ $labels.pod }} uses nearly all of its memory limit
        expr: |-
          max by (namespace, pod, container) (container_memory_working_set_bytes{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+", container="qdrant"})
            / on (namespace, pod, container)
          max by (namespace, pod, container) (kube_pod_container_resource_limits{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+", container="qdrant", resource="memory"}) > 0.95
        for: 15m
        labels:
          severity: warning
      - alert: QdrantOutOfMemoryKilled
        annotations:
          description: The container reached its memory limit within the last 30 minutes.
          runbook: Raise the memory limit. If the server is killed while it loads its
            collections, set config.storage.low_memory_mode for the next start.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantOutOfMemoryKilled.md
          summary: Qdrant in {{ $labels.pod }} was killed because it ran out of memory
        expr: |-
          (kube_pod_container_status_last_terminated_reason{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+", container="qdrant", reason="OOMKilled"} == 1)
            and on (namespace, pod, container)
          (increase(kube_pod_container_status_restarts_total{namespace="qdrant-test", pod=~"q-qdrant-[0-9]+", container="qdrant"}[30m]) > 0)
        for: 1m
        labels:
          severity: critical
      - alert: QdrantPodRestarts
        annotations:
          description: It has restarted {{ $value | humanize }} times within an hour.
          runbook: kubectl logs --previous and kubectl describe pod show the reason and
            the exit code. Code 137 means out of memory or a failed liveness probe.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPodRestarts.md
          summary: Container {{ $labels.container }} of {{ $labels.pod }} restarts repeatedly
        expr: increase(kube_pod_container_status_restarts_total{namespace="qdrant-test",
          pod=~"q-qdrant-[0-9]+"}[1h]) > 2
        for: 1m
        labels:
          severity: warning
      - alert: QdrantPodNotReady
        annotations:
          description: The pod has not been ready for 15 minutes. Clients are not sent
            to it, and a rolling update waits for it.
          runbook: 'kubectl describe pod shows what the pod waits for: a volume, a node
            with enough resources, an image, or Qdrant''s /readyz (a replica that is recovering).'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPodNotReady.md
          summary: Pod {{ $labels.pod }} is not ready
        expr: max by (namespace, pod) (kube_pod_status_ready{namespace="qdrant-test",
          pod=~"q-qdrant-[0-9]+", condition="true"}) == 0
        for: 15m
        labels:
          severity: warning
      - alert: QdrantAutoscalerAtMaximum
        annotations:
          description: For 30 minutes, the autoscaler has wanted {{ $value }} pods, which
            is its maximum. If the load rises further, requests become slower.
          runbook: 'Raise autoscaling.maxReplicas, or give each pod more CPU. If the load
            is low, check the target for memory: files in use count as memory.'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantAutoscalerAtMaximum.md
          summary: The autoscaler of Qdrant cannot add more pods
        expr: |-
          max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_desired_replicas{namespace="qdrant-test", horizontalpodautoscaler="q-qdrant"})
            >= max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="qdrant-test", horizontalpodautoscaler="q-qdrant"})
        for: 30m
        labels:
          severity: warning
    - name: qdrant-proxy
      rules:
      - alert: QdrantProxyDown
        annotations:
          description: For 2 minutes, no pod of the proxy has answered. Clients outside
            the cluster cannot reach Qdrant. The servers may be well.
          runbook: Look at the pods of the Deployment whose name ends in -proxy, and at
            the log of their container nginx.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyDown.md
          summary: No pod of the Qdrant proxy answers
        expr: |-
          max by (namespace, job) (up{namespace="qdrant-test", job="q-shepherd", container="shepherd-proxy-metrics"}) == 0
            or max by (namespace, job) (shepherd_proxy_up{namespace="qdrant-test", job="q-shepherd"}) == 0
        for: 2m
        labels:
          severity: critical
      - alert: QdrantProxyAbsent
        annotations:
          description: Prometheus has no metrics of the proxy, so the other alerts on
            it cannot fire. The proxy may have no pod.
          runbook: Check the Deployment whose name ends in -proxy, and the targets in
            Prometheus.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyAbsent.md
          summary: Metrics of the proxy are absent
        expr: absent(shepherd_proxy_up{namespace="qdrant-test", job="q-shepherd"})
        for: 10m
        labels:
          severity: warning
      - alert: QdrantProxyErrors
        annotations:
          description: For 5 minutes, {{ $value | humanizePercentage }} of the requests
            to the proxy have failed because no server answered.
          runbook: If other alerts fire for the servers, start there. If not, check the
            network between the proxy and the servers, and their certificates.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyErrors.md
          summary: The Qdrant proxy finds no server for some requests
        expr: |-
          sum by (namespace, job) (rate(shepherd_proxy_requests_total{namespace="qdrant-test", job="q-shepherd", status=~"502|504|14"}[5m]))
            / sum by (namespace, job) (rate(shepherd_proxy_requests_total{namespace="qdrant-test", job="q-shepherd"}[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
      - alert: QdrantOverloaded
        annotations:
          description: For 5 minutes, the proxy has refused {{ $labels.kind }}, because
            the servers could not keep up. They are {{ $value | humanizePercentage }}
            of all requests.
          runbook: For searches, add pods. For writes, send batches, or give the servers
            more CPU or faster disks.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantOverloaded.md
          summary: Qdrant gets more requests than it can take
        expr: |-
          sum by (namespace, job, kind) (rate(shepherd_proxy_overload_refusals_total{namespace="qdrant-test", job="q-shepherd"}[2m]))
            / on (namespace, job) group_left sum by (namespace, job) (rate(shepherd_proxy_requests_total{namespace="qdrant-test", job="q-shepherd"}[2m])) > 0.01
        for: 5m
        labels:
          severity: warning
      - alert: QdrantProxyLimitsReached
        annotations:
          description: For 15 minutes, {{ $value | humanizePercentage }} of the requests
            to the proxy have been refused because a client exceeded a limit.
          runbook: The log of the proxy has the address of each client. If all have the
            same one, set proxy.trustedNetworks. If the client may ask for so much, raise
            proxy.limits.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyLimitsReached.md
          summary: The Qdrant proxy refuses requests above a limit
        expr: |-
          (sum by (namespace, job) (rate(shepherd_proxy_requests_total{namespace="qdrant-test", job="q-shepherd", status=~"429|8"}[5m]))
            - sum by (namespace, job) (rate(shepherd_proxy_overload_refusals_total{namespace="qdrant-test", job="q-shepherd"}[5m])))
            / sum by (namespace, job) (rate(shepherd_proxy_requests_total{namespace="qdrant-test", job="q-shepherd"}[5m])) > 0.05
        for: 15m
        labels:
          severity: warning
      - alert: QdrantProxyCertificateExpires
        annotations:
          description: The certificate for clients expires in {{ $value | humanizeDuration
            }}. After that, clients refuse to connect.
          runbook: Renew the certificate in the Secret that proxy.tls.existingSecret names.
            The proxy notices it by itself.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantProxyCertificateExpires.md
          summary: The certificate of the Qdrant proxy expires soon
        expr: min by (namespace, job) (shepherd_proxy_certificate_expiry_timestamp_seconds{namespace="qdrant-test",
          job="q-shepherd"}) - time() < 259200
        for: 1h
        labels:
          severity: critical
      - alert: ShepherdPrimaryCannotStepDown
        annotations:
          description: A pod of its proxy would go on passing writes after a promotion
            of the other region.
          runbook: The log of the container shepherd-watch-term has the cause. Without
            that container, set standby.source.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPrimaryCannotStepDown.md
          summary: This primary cannot ask the other region
        expr: min by (namespace, job) (shepherd_standby_reaches_other_region{namespace="qdrant-test",
          job="q-shepherd"}) == 0
        for: 10m
        labels:
          severity: warning
    - name: qdrant-peers
      rules:
      - alert: QdrantInstanceDown
        annotations:
          description: Prometheus has not been able to scrape {{ or $labels.pod $labels.instance
            }} for 2 minutes. Shards without another replica cannot be read.
          runbook: Check the state of the container and its last log lines, including
            those of the previous run. An instance that loads large collections does not
            respond until it has finished.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantInstanceDown.md
          summary: Qdrant on {{ or $labels.pod $labels.instance }} does not respond
        expr: up{namespace="qdrant-test", job="q-qdrant-headless"} == 0
        for: 2m
        labels:
          severity: critical
      - alert: QdrantAbsent
        annotations:
          description: There has been no scrape target for 5 minutes, so none of the other
            alerts can fire. This is expected only if Qdrant was scaled to 0 on purpose.
          runbook: Check that the pods or containers exist. Then check that Prometheus'
            service discovery selects them and that Prometheus can reach the metrics port.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantAbsent.md
          summary: Prometheus has no Qdrant instance
        expr: absent(up{namespace="qdrant-test", job="q-qdrant-headless"})
        for: 5m
        labels:
          severity: critical
      - alert: QdrantMetricsAbsent
        annotations:
          description: Prometheus scrapes a server, but lacks the series that every server
            exports. The alerts on that server cannot fire.
          runbook: Remove the prefix of the metric names, or the relabeling that drops
            them.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantMetricsAbsent.md
          summary: Metrics of Qdrant are absent
        expr: up{namespace="qdrant-test", job="q-qdrant-headless"} == 1 unless on (namespace,
          job, instance) app_status_recovery_mode{namespace="qdrant-test", job="q-qdrant-headless"}
        for: 15m
        labels:
          severity: warning
      - alert: QdrantRecoveryMode
        annotations:
          description: In recovery mode no shard is loaded. Collections can only be listed
            and deleted.
          runbook: Give the server more memory, or delete the collection that does not
            fit. Then start the server without storage.recovery_mode.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantRecoveryMode.md
          summary: Qdrant on {{ or $labels.pod $labels.instance }} runs in recovery mode
        expr: app_status_recovery_mode{namespace="qdrant-test", job="q-qdrant-headless"}
          == 1
        for: 1m
        labels:
          severity: critical
      - alert: QdrantQuorumLost
        annotations:
          description: The cluster has {{ $value }} peers and needs more than half of
            them. Until then, collections cannot be created or changed, and no replica
            can change its state.
          runbook: Start the missing peers with their volumes. Do not remove them, and
            do not bootstrap a new cluster.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantQuorumLost.md
          summary: Half or fewer of the Qdrant peers respond
        expr: |-
          max by (namespace, job) (cluster_peers_total{namespace="qdrant-test", job="q-qdrant-headless"})
            >= 2 * count by (namespace, job) (up{namespace="qdrant-test", job="q-qdrant-headless"} == 1)
        for: 1m
        labels:
          severity: critical
      - alert: QdrantPeersMissing
        annotations:
          description: The cluster has {{ $value }} peers, but fewer of them respond.
            A peer that was scaled away without being removed from the cluster counts
            too and keeps its vote.
          runbook: GET /cluster lists the peers and the failed messages. Start the missing
            peer again. If its replicas exist elsewhere, you can instead remove it with
            DELETE /cluster/peer/<id>, without force.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPeersMissing.md
          summary: Some Qdrant peers do not respond
        expr: |-
          max by (namespace, job) (cluster_peers_total{namespace="qdrant-test", job="q-qdrant-headless"})
            > count by (namespace, job) (up{namespace="qdrant-test", job="q-qdrant-headless"} == 1)
        for: 5m
        labels:
          severity: warning
      - alert: QdrantPeerOutsideCluster
        annotations:
          description: '{{ $value }} instances respond, which is more than the largest
            cluster has peers. The instance outside the cluster serves clients from its
            own data, which may be empty.'
          runbook: Compare GET /cluster on every instance. The instance that lists only
            itself lost its volume or was removed from the cluster. Stop sending clients
            to it first.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPeerOutsideCluster.md
          summary: A Qdrant instance runs outside the cluster
        expr: |-
          count by (namespace, job) (up{namespace="qdrant-test", job="q-qdrant-headless"} == 1)
            > max by (namespace, job) (cluster_peers_total{namespace="qdrant-test", job="q-qdrant-headless"})
        for: 5m
        labels:
          severity: critical
      - alert: QdrantPeersDisagree
        annotations:
          description: One peer counts {{ $value }} peers, another one fewer. There may
            be two clusters behind one Service.
          runbook: Compare the peers, the leader and the term that GET /cluster returns
            on every instance. Stop sending clients to the instances in the minority.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantPeersDisagree.md
          summary: Qdrant peers disagree on the size of the cluster
        expr: |-
          max by (namespace, job) (cluster_peers_total{namespace="qdrant-test", job="q-qdrant-headless"})
            != min by (namespace, job) (cluster_peers_total{namespace="qdrant-test", job="q-qdrant-headless"})
        for: 5m
        labels:
          severity: critical
    - name: qdrant-consensus
      rules:
      - alert: QdrantConsensusStopped
        annotations:
          description: For 5 minutes, the peer has served requests from a state that no
            longer changes. Without shepherd it stays ready, so clients still reach it.
          runbook: GET /cluster on this instance shows the error (consensus_thread_status).
            If the peer was removed from the cluster, give it an empty volume. If it has
            pending operations, run /shepherd skip-entry before any restart. Otherwise
            restart it.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantConsensusStopped.md
          summary: Consensus has stopped on {{ or $labels.pod $labels.instance }}
        expr: cluster_working_state{namespace="qdrant-test", job="q-qdrant-headless",
          state="stopped"} == 1
        for: 5m
        labels:
          severity: critical
      - alert: QdrantConsensusRestarts
        annotations:
          description: Consensus has been stopped for {{ $value | humanizePercentage }}
            of the last 10 minutes. Meanwhile the peer does not follow changes of collections
            and replicas. The server restarts it by itself.
          runbook: The log of the instance has the error ("Consensus stopped with error").
            Check for a full or broken disk. If it does not recover, QdrantConsensusStopped
            fires.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantConsensusRestarts.md
          summary: Consensus fails on {{ or $labels.pod $labels.instance }}
        expr: |-
          avg_over_time(cluster_working_state{namespace="qdrant-test", job="q-qdrant-headless", state="stopped"}[10m]) > 0.1
            and cluster_working_state{namespace="qdrant-test", job="q-qdrant-headless", state="stopped"}
        for: 1m
        labels:
          severity: warning
      - alert: QdrantConsensusPending
        annotations:
          description: '{{ $value }} committed operations have not been applied for 5
            minutes, so this peer has an outdated view of collections and replicas.'
          runbook: Check the log of the instance for consensus errors, and check for a
            busy or full disk. If the number does not fall, run /shepherd skip-entry before
            any restart, because the peer may not start again.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantConsensusPending.md
          summary: Consensus operations are not applied on {{ or $labels.pod $labels.instance
            }}
        expr: cluster_pending_operations_total{namespace="qdrant-test", job="q-qdrant-headless"}
          > 0
        for: 5m
        labels:
          severity: warning
      - alert: QdrantLeaderChanges
        annotations:
          description: There have been {{ $value }} elections within an hour. During an
            election, collections and replicas cannot change, and transfers wait.
          runbook: Look for peers that restart, for packet loss between nodes, and for
            CPU throttling. On a slow network, raise cluster.tickPeriodMs.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantLeaderChanges.md
          summary: The Qdrant peers keep electing leaders
        expr: max by (namespace, job) (changes(cluster_term{namespace="qdrant-test", job="q-qdrant-headless"}[1h]))
          > 5
        for: 5m
        labels:
          severity: warning
    - name: qdrant-replicas
      rules:
      - alert: QdrantShardUnavailable
        annotations:
          description: Requests that need this shard fail.
          runbook: GET /collections/<name>/cluster shows the shard. Start the peer that
            holds it, or restore the collection from a backup.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantShardUnavailable.md
          summary: A Qdrant shard has no active replica
        expr: |-
          max by (namespace, job) (collection_active_replicas_min{namespace="qdrant-test", job="q-qdrant-headless"}) == 0
            and max by (namespace, job) (collection_dead_replicas{namespace="qdrant-test", job="q-qdrant-headless"}) > 0
        for: 1m
        labels:
          severity: critical
      - alert: QdrantReplicasNotActive
        annotations:
          description: For 15 minutes, {{ $value }} shards have had at least one replica
            that is dead or in a transfer that does not finish.
          runbook: GET /collections/<name>/cluster shows states and transfers. A dead
            replica recovers by itself when its peer is up and another replica is active.
            Restart a transfer that makes no progress.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantReplicasNotActive.md
          summary: Some Qdrant replicas are not active
        expr: max by (namespace, job) (collection_dead_replicas{namespace="qdrant-test",
          job="q-qdrant-headless"}) > 0
        for: 15m
        labels:
          severity: warning
      - alert: QdrantReplicasMissing
        annotations:
          description: For 15 minutes, at least one shard has had only one active replica,
            in a cluster of three or more peers. The shard cannot be read while that peer
            restarts, and is lost with its disk.
          runbook: Find the shard with GET /collections/<name>/cluster, and replicate
            it (replicate_shard) to a peer that has no replica. If applications ask for
            one replica, set collection.minReplicationFactor, and shepherd adds more.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantReplicasMissing.md
          summary: A Qdrant shard has only one active replica
        expr: |-
          min by (namespace, job) (collection_active_replicas_min{namespace="qdrant-test", job="q-qdrant-headless"}) == 1
            and max by (namespace, job) (cluster_peers_total{namespace="qdrant-test", job="q-qdrant-headless"}) >= 3
        for: 15m
        labels:
          severity: warning
    - name: qdrant-requests
      rules:
      - alert: QdrantRestErrors
        annotations:
          description: '{{ $value | humanizePercentage }} of REST requests on points were
            answered with 5xx or 408 in the last 5 minutes.'
          runbook: The error panel of the dashboard shows endpoint and status. Errors
            right after the loss of a peer come from shards without another replica. 408
            comes from overload.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantRestErrors.md
          summary: Qdrant fails REST requests
        expr: |-
          sum by (namespace, job) (rate(rest_responses_total{namespace="qdrant-test", job="q-qdrant-headless", status=~"5..|408"}[5m]))
            / sum by (namespace, job) (rate(rest_responses_total{namespace="qdrant-test", job="q-qdrant-headless"}[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
      - alert: QdrantGrpcErrors
        annotations:
          description: '{{ $value | humanizePercentage }} of gRPC requests on points ended
            with a server error in the last 5 minutes.'
          runbook: The error panel of the dashboard shows endpoint and code. Code 14 right
            after the loss of a peer comes from shards without another replica. Code 4
            comes from overload.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantGrpcErrors.md
          summary: Qdrant fails gRPC requests
        expr: |-
          sum by (namespace, job) (rate(grpc_responses_total{namespace="qdrant-test", job="q-qdrant-headless", status=~"2|4|13|14|15"}[5m]))
            / sum by (namespace, job) (rate(grpc_responses_total{namespace="qdrant-test", job="q-qdrant-headless"}[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
      - alert: QdrantSearchLatencyHigh
        annotations:
          description: For 10 minutes, 1 % of searches have taken longer than 0.5 s, measured
            in the server. The 99th percentile is about {{ $value | humanizeDuration }}.
          runbook: GET /profiler/slow_requests lists the slowest requests. Check for points
            that are not indexed yet, major page faults (vectors do not fit in memory)
            and CPU throttling.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantSearchLatencyHigh.md
          summary: Qdrant searches are slow
        expr: |-
          histogram_quantile(0.99, sum by (namespace, job, le) (
            rate(rest_responses_duration_seconds_bucket{namespace="qdrant-test", job="q-qdrant-headless", endpoint=~".*/points/(query|search|recommend|discover)(/.*)?"}[5m])
            or
            rate(grpc_responses_duration_seconds_bucket{namespace="qdrant-test", job="q-qdrant-headless", endpoint=~".*/(Query|Search|Recommend|Discover).*"}[5m])
          )) > 0.5
        for: 10m
        labels:
          severity: warning
    - name: qdrant-resources
      rules:
      - alert: QdrantQuotaExceeded
        annotations:
          description: The server refuses writes that need more {{ $labels.resource }}.
            Its peers treat it as if it were away, so shards on it lack a copy, and shards
            without another copy take no writes.
          runbook: GET /quotas shows the limits and the usage. Delete points or old snapshots,
            or give the server more. It accepts writes again when usage is 5 percentage
            points below the limit.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantQuotaExceeded.md
          summary: Qdrant on {{ or $labels.pod $labels.instance }} is over its quota of
            {{ $labels.resource }}
        expr: quota_exceeded{namespace="qdrant-test", job="q-qdrant-headless"} == 1
        for: 2m
        labels:
          severity: critical
      - alert: QdrantOpenFilesHigh
        annotations:
          description: '{{ $value | humanizePercentage }} of the allowed file descriptors
            are open. At the limit, writes fail and segments do not load.'
          runbook: Raise the nofile limit of the container. Fewer segments and fewer collections
            (one with a tenant field instead of one for each tenant) need fewer files.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantOpenFilesHigh.md
          summary: Qdrant on {{ or $labels.pod $labels.instance }} is running out of file
            descriptors
        expr: process_open_fds{namespace="qdrant-test", job="q-qdrant-headless"} / (process_max_fds{namespace="qdrant-test",
          job="q-qdrant-headless"} > 0) > 0.8
        for: 5m
        labels:
          severity: warning
      - alert: QdrantMemoryMapsHigh
        annotations:
          description: '{{ $value | humanizePercentage }} of vm.max_map_count is in use.
            At the limit, the server cannot open segments and stops.'
          runbook: Raise vm.max_map_count on the host (sysctl) to 262144 or more.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/QdrantMemoryMapsHigh.md
          summary: Qdrant on {{ or $labels.pod $labels.instance }} is running out of memory
            maps
        expr: process_open_mmaps{namespace="qdrant-test", job="q-qdrant-headless"} / (system_max_mmaps{namespace="qdrant-test",
          job="q-qdrant-headless"} > 0) > 0.8
        for: 5m
        labels:
          severity: warning
    - name: qdrant-dashboard
      rules:
      - expr: sum by (namespace, job) (up{namespace="qdrant-test", job="q-qdrant-headless"})
        record: qdrant:up:sum
    - name: shepherd
      rules:
      - alert: ShepherdTendDown
        annotations:
          description: Shepherd tend has not responded for 10 minutes. Searches and writes
            are not affected, but leaving peers are not drained, replicas are not re-created
            or balanced, and a pod that leaves waits for its whole grace period.
          runbook: Use kubectl get and describe on the Deployment whose name ends in -shepherd.
            Its pod needs an image, a node and the API server. Do not scale down until
            it is back.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdTendDown.md
          summary: Shepherd tend is down
        expr: |-
          max by (namespace, job) (up{namespace="qdrant-test", job="q-shepherd", container="tend"}) == 0
            or absent(up{namespace="qdrant-test", job="q-shepherd", container="tend"})
        for: 10m
        labels:
          severity: warning
      - alert: ShepherdNotLeading
        annotations:
          description: Shepherd tend runs, but does not lead. Nothing is drained, repaired
            or renewed, and most other alerts of shepherd cannot fire.
          runbook: The log of tend says why it cannot read, create or update its Lease.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNotLeading.md
          summary: No shepherd tend holds the leader Lease
        expr: |-
          max by (namespace, job) (up{namespace="qdrant-test", job="q-shepherd", container="tend"} == 1)
            unless on (namespace, job) shepherd_leader{namespace="qdrant-test", job="q-shepherd"} == 1
        for: 5m
        labels:
          severity: warning
      - alert: ShepherdMetricsAbsent
        annotations:
          description: Prometheus has no metrics of {{ $labels.missing }}, so the alerts
            on them cannot fire. This is expected if Qdrant was scaled to 0 on purpose.
          runbook: Check the targets in Prometheus, metricRelabelings, and the log of
            tend.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdMetricsAbsent.md
          summary: Metrics of shepherd are absent
        expr: |-
          label_replace(max by (namespace, job) (shepherd_leader{namespace="qdrant-test", job="q-shepherd"} == 1)
            unless on (namespace, job) shepherd_last_observation_timestamp_seconds{namespace="qdrant-test", job="q-shepherd"}, "missing", "tend", "", "")
          or label_replace(max by (namespace, job) (shepherd_leader{namespace="qdrant-test", job="q-shepherd"} == 1)
            unless on (namespace, job) up{namespace="qdrant-test", job="q-shepherd", container="shepherd-watch"} == 1, "missing", "sidecars", "", "")
          or label_replace(max by (namespace, job) (shepherd_backup_objective_seconds{namespace="qdrant-test", job="q-shepherd"})
            unless on (namespace, job) shepherd_backup_newest_timestamp_seconds{namespace="qdrant-test", job="q-shepherd"}, "missing", "backups", "", "")
          or label_replace(max by (namespace, job) (shepherd_volume_snapshot_objective_seconds{namespace="qdrant-test", job="q-shepherd"})
            unless on (namespace, job) shepherd_volume_snapshot_newest_timestamp_seconds{namespace="qdrant-test", job="q-shepherd"}, "missing", "volume snapshots", "", "")
          or label_replace(max by (namespace, job) (shepherd_certificate_pending{namespace="qdrant-test", job="q-shepherd"})
            unless on (namespace, job) shepherd_certificate_expiry_timestamp_seconds{namespace="qdrant-test", job="q-shepherd"}, "missing", "certificates", "", "")
        for: 30m
        labels:
          severity: warning
      - alert: ShepherdNotObserving
        annotations:
          description: Shepherd runs, but no peer has responded to it for {{ $value |
            humanizeDuration }}, so it changes nothing. This is expected only if Qdrant
            was scaled to 0 on purpose.
          runbook: 'The log shows each kind of error once: a wrong API key, a certificate,
            a network policy, or peers that are down. Run /shepherd check with kubectl
            exec in the Deployment whose name ends in -shepherd.'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNotObserving.md
          summary: Shepherd cannot reach any Qdrant peer
        expr: time() - max by (namespace, job) (shepherd_last_observation_timestamp_seconds{namespace="qdrant-test",
          job="q-shepherd", container="tend"}) > 300
        for: 5m
        labels:
          severity: critical
      - alert: ShepherdKeyRefused
        annotations:
          description: For 5 minutes, every API key that shepherd has was refused by {{
            $value }} of the servers. Shepherd neither drains nor repairs their shards,
            and the guard refuses to scale down.
          runbook: A server keeps the keys that it started with, and shepherd reads those
            of the Secret. Compare the Secret with the start of the pods, and change auth.revision
            to restart the pods. /shepherd status names the servers.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdKeyRefused.md
          summary: Qdrant servers refuse the API key of shepherd
        expr: max by (namespace, job) (shepherd_servers_without_answer{namespace="qdrant-test",
          job="q-shepherd", container="tend", reason="refused-key"}) > 0
        for: 5m
        labels:
          severity: critical
      - alert: ShepherdKubernetesErrors
        annotations:
          description: '{{ $value | humanize }} of its requests failed within 15 minutes.
            Without responses, a pod that has never run does not start, a stop relies
            on what the pod itself observes, and nothing is drained.'
          runbook: 'The log shows the request and the response. Forbidden: the Roles of
            the release were changed. Timeout: the network policy (networkPolicy.apiServer)
            or the API server.'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdKubernetesErrors.md
          summary: Shepherd in {{ $labels.pod }} cannot use the Kubernetes API
        expr: sum by (namespace, job, pod) (increase(shepherd_observation_errors_total{namespace="qdrant-test",
          job="q-shepherd", target="kubernetes"}[15m])) > 10
        for: 15m
        labels:
          severity: warning
      - alert: ShepherdUnsupportedServer
        annotations:
          description: At least one peer runs a version whose cluster API shepherd does
            not support, so shepherd changes nothing in the whole cluster.
          runbook: Run /shepherd status with kubectl exec in the Deployment whose name
            ends in -shepherd. It shows the peer and the oldest supported version. Upgrade
            the image.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdUnsupportedServer.md
          summary: A Qdrant peer is too old for shepherd
        expr: max by (namespace, job) (shepherd_unsupported_server{namespace="qdrant-test",
          job="q-shepherd"}) == 1
        for: 5m
        labels:
          severity: warning
      - alert: ShepherdFeatureFailed
        annotations:
          description: The servers lack an undocumented route or behaviour that the feature
            relies on, so it has stopped.
          runbook: Run /shepherd check --features with kubectl exec in the Deployment
            whose name ends in -shepherd. If the feature fails again, change the version
            of Qdrant or upgrade the chart.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdFeatureFailed.md
          summary: Shepherd's feature {{ $labels.feature }} does not work with this version
            of Qdrant
        expr: max by (namespace, job, feature) (shepherd_feature_check{namespace="qdrant-test",
          job="q-shepherd", result="failed"}) == 1
        for: 5m
        labels:
          severity: critical
      - alert: ShepherdPaused
        annotations:
          description: Shepherd has been paused for 4 hours. It observes the cluster but
            changes nothing.
          runbook: Remove the annotation qdrant-shepherd.io/paused from the StatefulSet
            when it is no longer needed.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPaused.md
          summary: Shepherd is paused
        expr: max by (namespace, job) (shepherd_paused{namespace="qdrant-test", job="q-shepherd"})
          == 1
        for: 4h
        labels:
          severity: warning
      - alert: ShepherdMovesFail
        annotations:
          description: '{{ $value | humanize }} changes of this kind failed within 30
            minutes. Shepherd retries each change, and each attempt uses disk and network.'
          runbook: The log of the Deployment whose name ends in -shepherd shows the errors.
            The log of the peer that receives the shard shows the cause, such as a full
            disk.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdMovesFail.md
          summary: Shepherd's changes to the cluster fail ({{ $labels.kind }})
        expr: sum by (namespace, job, kind) (increase(shepherd_moves_total{namespace="qdrant-test",
          job="q-shepherd", result="failed"}[30m])) > 3
        for: 5m
        labels:
          severity: warning
    - name: shepherd-cluster
      rules:
      - alert: ShepherdLeadersDisagree
        annotations:
          description: For 2 minutes, peers have reported {{ $value }} different leaders.
            There may be two clusters behind one Service, or a peer that is cut off from
            the others.
          runbook: Run /shepherd status with kubectl exec in the Deployment whose name
            ends in -shepherd. It shows the leader and the term of each peer. Stop sending
            clients to the peers in the minority.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdLeadersDisagree.md
          summary: Qdrant peers follow different leaders
        expr: |-
          count by (namespace, job) (
            count by (namespace, job, leader) (shepherd_peer_info{namespace="qdrant-test", job="q-shepherd", leader!="0"})
          ) > 1
        for: 2m
        labels:
          severity: critical
      - alert: ShepherdNoLeader
        annotations:
          description: 'For 5 minutes, {{ $value }} peers have had no leader. Everything
            that needs consensus is blocked: collections, replica states, transfers.'
          runbook: Check that more than half of all peers run and reach each other on
            port 6335. /shepherd status also counts peers that were scaled away without
            being removed.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNoLeader.md
          summary: Qdrant peers have no leader
        expr: count by (namespace, job) (shepherd_peer_info{namespace="qdrant-test", job="q-shepherd",
          leader="0"}) > 0
        for: 5m
        labels:
          severity: critical
      - alert: ShepherdReplicasMissing
        annotations:
          description: For 30 minutes, {{ $labels.collection }} has had {{ $value }} replicas
            fewer than its replication factor requires, and they have not been re-created.
            The next loss can be a loss of data.
          runbook: '/shepherd status shows what shepherd will do next, or why it cannot:
            too few peers, no Active replica to copy from, a pause, or transfers that
            fail.'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasMissing.md
          summary: Collection {{ $labels.collection }} lacks replicas
        expr: max by (namespace, job, collection) (shepherd_replicas_missing{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 30m
        labels:
          severity: warning
      - alert: ShepherdReplicasNotLoaded
        annotations:
          description: 'For 5 minutes, {{ $value }} replicas of {{ $labels.collection
            }} have had no data: their peers could not load them, or run in recovery mode.
            Qdrant still lists them as Active, and requests to them fail.'
          runbook: /shepherd status shows the shards and the peers. The log of the peer
            has the reason, such as a damaged file. If the shard has no Active replica,
            keep the volume, and get the collection back with shepherd restore.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasNotLoaded.md
          summary: Qdrant peers could not load replicas of collection {{ $labels.collection
            }}
        expr: max by (namespace, job, collection) (shepherd_replicas{namespace="qdrant-test",
          job="q-shepherd", state="Dummy"}) > 0
        for: 5m
        labels:
          severity: critical
      - alert: ShepherdReplicasNotRecovered
        annotations:
          description: For 2 minutes, {{ $value }} replicas of {{ $labels.collection }}
            have been Dead without a transfer, although their peers run and their shards
            have an Active replica.
          runbook: /shepherd status names the pods. The log of their container qdrant
            has the reason. A restart of the pod begins the recovery again.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasNotRecovered.md
          summary: Nobody recovers the Dead replicas of collection {{ $labels.collection
            }}
        expr: max by (namespace, job, collection) (shepherd_replicas_unrecovered{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 2m
        labels:
          severity: warning
      - alert: ShepherdReplicasUnknown
        annotations:
          description: For 30 minutes, {{ $value }} replicas of {{ $labels.collection
            }} have been on peers that respond but do not report their shards, or not
            all peers know them. Shepherd counts them as bad, so drains and restarts can
            wait for them.
          runbook: /shepherd status shows the peers and the reason. A peer that recovers
            a large snapshot reports again when it is done.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasUnknown.md
          summary: The state of replicas of collection {{ $labels.collection }} is unknown
        expr: max by (namespace, job, collection) (shepherd_replicas{namespace="qdrant-test",
          job="q-shepherd", state="Unknown"}) > 0
        for: 30m
        labels:
          severity: warning
      - alert: ShepherdDrainBlocked
        annotations:
          description: A pod was scaled away, but {{ $value }} of its shards have no peer
            to move to. The pod waits until one minute before its grace period ends, and
            then stops with these shards. Its claims are kept.
          runbook: 'Scale up again, which cancels the drain at once. /shepherd status
            shows the shards and the reason: a replication factor that needs every peer,
            or an only copy on a peer that does not respond.'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdDrainBlocked.md
          summary: A leaving Qdrant peer cannot be drained
        expr: max by (namespace, job) (shepherd_blocked{namespace="qdrant-test", job="q-shepherd",
          reason="DrainBlocked"}) > 0
        for: 10m
        labels:
          severity: critical
      - alert: ShepherdConsensusStuck
        annotations:
          description: No collection and no replica can change, and writes fail as soon
            as one server is away. A server that restarts may not start again.
          runbook: Look at the disks, and run /shepherd skip-entry before any restart.
            It shows the entry, and asks.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdConsensusStuck.md
          summary: The Qdrant servers do not get past an entry of the consensus
        expr: max by (namespace, job) (shepherd_blocked{namespace="qdrant-test", job="q-shepherd",
          reason="ConsensusStuck"}) > 0
        for: 15s
        labels:
          severity: critical
      - alert: ShepherdNeedsAttention
        annotations:
          description: For 15 minutes, {{ $value }} problems of this kind have been open
            that shepherd does not decide by itself, such as a lost volume or an old copy
            of a volume.
          runbook: /shepherd status and the Events of the StatefulSet describe the problem
            and the options, with the command.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNeedsAttention.md
          summary: Shepherd needs a decision ({{ $labels.reason }})
        expr: max by (namespace, job, reason) (shepherd_blocked{namespace="qdrant-test",
          job="q-shepherd", reason!="ConsensusStuck", reason!="DrainBlocked", reason!="KeyRefused",
          reason!="LoneWrites", reason!="PeerFull", reason!="PeerFenced", reason!="ReplicasDiffer"})
          > 0
        for: 15m
        labels:
          severity: warning
      - alert: ShepherdRestoreUnfinished
        annotations:
          description: For 10 minutes, a shard of collection {{ $labels.collection }}
            has had an Active replica without points, so searches miss them. An election
            during the restore of a snapshot leaves that.
          runbook: If the collection was just restored, delete it, and restore it again.
            Otherwise compare its replicas.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdRestoreUnfinished.md
          summary: An empty replica of {{ $labels.collection }} serves beside one with
            points
        expr: max by (namespace, job, collection) (shepherd_unfinished_restore{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 10m
        labels:
          severity: critical
      - alert: ShepherdReplicasDiffer
        annotations:
          description: Active replicas differ in at least {{ $value }} points, so the
            result of a read depends on the peer that answers.
          runbook: /shepherd compare shows how they differ, and /shepherd repair overwrites
            them with the replica that you name.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasDiffer.md
          summary: Replicas of collection {{ $labels.collection }} differ
        expr: sum by (namespace, job, collection) (shepherd_differing_points{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 10m
        labels:
          severity: critical
      - alert: ShepherdDeclarationUnmet
        annotations:
          description: A collection or alias differs from its declaration, a token cannot
            be renewed, or expired points are not deleted.
          runbook: /shepherd status names the key and the fix.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdDeclarationUnmet.md
          summary: Declarations in the values are not carried out ({{ $labels.feature
            }})
        expr: max by (namespace, job, feature) (shepherd_declarations_unmet{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 30m
        labels:
          severity: warning
      - alert: ShepherdPointsUndated
        annotations:
          description: The retention cannot read the date of {{ $value | humanize }} points,
            so it keeps them for good.
          runbook: /shepherd expire --plan counts them. Give them a date, or declare the
            index that fits their dates.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPointsUndated.md
          summary: Points of {{ $labels.collection }} have no date, and never expire
        expr: max by (namespace, job, collection) (shepherd_retention_undated_points{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 2h
        labels:
          severity: warning
      - alert: ShepherdCollectionNotIndexed
        annotations:
          description: Each search compares the query with {{ $value | humanize }} vectors,
            and no optimizer is building their graph.
          runbook: /shepherd status names the setting that prevents the graph, and the
            request that changes it.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCollectionNotIndexed.md
          summary: Collection {{ $labels.collection }} is large and mostly without a graph
        expr: max by (namespace, job, collection) (shepherd_unindexed_vectors{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 30m
        labels:
          severity: warning
      - alert: ShepherdPayloadIndexMissing
        annotations:
          description: Without a payload index that fits the filter, they can miss most
            of the right hits, and get no error.
          runbook: 'This says what can match differently with the index, and asks: /shepherd
            {{ $labels.command }}'
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPayloadIndexMissing.md
          summary: Searches in collection {{ $labels.collection }} keep filtering by {{
            $labels.field }}, which has no index
        expr: max by (namespace, job, collection, field, command) (shepherd_missing_payload_index{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 1m
        labels:
          severity: warning
      - alert: ShepherdGraphsLackLinks
        annotations:
          description: For {{ $value | humanizeDuration }}, its graphs have lacked the
            links of a payload index. tend has not been able to start their rebuild.
          runbook: /shepherd status says what the rebuild waits for, such as indexing
            that is off, or an earlier rebuild.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdGraphsLackLinks.md
          summary: Filtered searches in collection {{ $labels.collection }} can miss most
            hits
        expr: time() - min by (namespace, job, collection) (shepherd_late_index_timestamp_seconds{namespace="qdrant-test",
          job="q-shepherd"}) > 3600
        for: 1m
        labels:
          severity: warning
      - alert: ShepherdPrimarySteppedDown
        annotations:
          description: It serves reads, but gets none of the other region's writes.
          runbook: Move the clients to the other region, and let this one rejoin. If the
            promotion was a mistake, run /shepherd standby reclaim --yes.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPrimarySteppedDown.md
          summary: This primary refuses writes, because the other region was promoted
        expr: max by (namespace, job) (shepherd_standby_stepped_down{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 1m
        labels:
          severity: critical
      - alert: ShepherdCollectionRed
        annotations:
          description: An optimizer or an update has failed on {{ $value }} replicas.
            The usual cause is a lack of disk space.
          runbook: /shepherd status names the pods, whose logs have the error, and the
            request that clears the status.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCollectionRed.md
          summary: Collection {{ $labels.collection }} is red
        expr: max by (namespace, job, collection) (shepherd_red_replicas{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 5m
        labels:
          severity: warning
      - alert: ShepherdAuditNotShipped
        annotations:
          description: More than 10 MB wait to be shipped, or a file was deleted before
            it was shipped.
          runbook: Read the log of the container shepherd-audit, and check the free space
            of the volume.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdAuditNotShipped.md
          summary: The audit log of {{ $labels.pod }} is not shipped
        expr: |-
          max by (namespace, job, pod) (shepherd_audit_lag_bytes{namespace="qdrant-test", job="q-shepherd"}) > 1e7
          or max by (namespace, job, pod) (increase(shepherd_audit_dropped_bytes_total{namespace="qdrant-test", job="q-shepherd"}[1h])) > 0
        for: 10m
        labels:
          severity: warning
      - alert: ShepherdPeerFenced
        annotations:
          description: Its server is fenced, or was within the last 15 minutes. It starts
            again when the pod reaches its peers.
          runbook: /shepherd status shows whether the fence lasts. Check the network between
            the nodes, and the network policies.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPeerFenced.md
          summary: '{{ $labels.pod }} was cut off from its peers ({{ $labels.reason }})'
        expr: time() - max by (namespace, job, pod, reason) (shepherd_last_fenced_timestamp_seconds{namespace="qdrant-test",
          job="q-shepherd"}) < 900
        for: 1m
        labels:
          severity: warning
      - alert: ShepherdLoneWrites
        annotations:
          description: Its server was cut off from its peers, and could acknowledge writes
            that only one replica took.
          runbook: /shepherd status names the collections and the time. Make the points
            of that time equal to their source, and replay nothing.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdLoneWrites.md
          summary: '{{ $labels.pod }} may have lost acknowledged writes'
        expr: max by (namespace, job, pod) (shepherd_lone_write_spans{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 1m
        labels:
          severity: critical
      - alert: ShepherdPeersWithoutPod
        annotations:
          description: For 15 minutes, {{ $value }} members of the cluster have had no
            pod. Each keeps its vote, so a majority is harder to reach, and its replicas
            are unavailable.
          runbook: /shepherd status shows the peer and its shards. Scale up again if its
            claim still exists. To give up a shard whose only copy is on the peer, run
            /shepherd accept-loss COLLECTION/SHARD. Shepherd removes the peer after that.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPeersWithoutPod.md
          summary: The Qdrant cluster has peers without a pod
        expr: max by (namespace, job) (shepherd_peers_without_pod{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 15m
        labels:
          severity: warning
      - alert: ShepherdTransferStuck
        annotations:
          description: The transfer from peer {{ $labels.from }} to peer {{ $labels.to
            }} has run for {{ $value | humanizeDuration }}. Until it ends, shepherd does
            nothing else with this shard.
          runbook: The transfer of a large shard can take hours. Check whether the number
            of points of the replica on the receiving peer still grows. If not, abort
            the transfer (abort_transfer at POST /collections/<name>/cluster). Shepherd
            starts it again if it is needed.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdTransferStuck.md
          summary: A transfer of shard {{ $labels.collection }}/{{ $labels.shard }} does
            not finish
        expr: max by (namespace, job, collection, shard, from, to) (shepherd_transfer_age_seconds{namespace="qdrant-test",
          job="q-shepherd"}) > 3600
        for: 5m
        labels:
          severity: warning
      - alert: ShepherdStopHeld
        annotations:
          description: The pod has waited for {{ $value | humanizeDuration }} for Active
            replicas of its shards on other peers, for a majority, for the stop permit,
            or for its drain. After rollout.maxWait, a pod that restarts waits for the
            stop permit alone. One minute before its grace period ends, the pod stops
            without the permit or the end of its drain, and higher ordinals stop a little
            earlier.
          runbook: The log of its container shepherd-watch and the metric shepherd_stop_waiting
            show what it waits for. Start the other peer again, or scale up again if a
            drain cannot finish in time.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStopHeld.md
          summary: The stop of {{ $labels.pod }} is delayed
        expr: max by (namespace, job, pod) (shepherd_stop_wait_seconds{namespace="qdrant-test",
          job="q-shepherd"}) > 900
        for: 1m
        labels:
          severity: warning
      - alert: ShepherdStopForced
        annotations:
          description: Within the last hour, the pod reached the longest time for which
            its stop may be held (max_wait), or the end of its grace period (grace_period).
            Shards without another Active replica were unavailable from then on, until
            the pod came back.
          runbook: /shepherd status shows whether all shards have Active replicas now.
            The log of the container shepherd-watch names what was given up.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStopForced.md
          summary: '{{ $labels.pod }} stopped before its shards were safe ({{ $labels.reason
            }})'
        expr: time() - max by (namespace, job, pod, reason) (shepherd_last_forced_stop_timestamp_seconds{namespace="qdrant-test",
          job="q-shepherd"}) < 3600
        for: 1m
        labels:
          severity: critical
      - alert: ShepherdCertificateExpires
        annotations:
          description: A port of the server uses a certificate that expires in {{ $value
            | humanizeDuration }}. After that, clients and peers refuse to connect to
            it.
          runbook: /shepherd certificates shows the certificates of all servers, and why
            a renewed one is not in use.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCertificateExpires.md
          summary: The certificate of {{ $labels.pod }} expires soon
        expr: min by (namespace, job, pod) (shepherd_certificate_expiry_timestamp_seconds{namespace="qdrant-test",
          job="q-shepherd"}) - time() < 259200
        for: 1h
        labels:
          severity: critical
      - alert: ShepherdCertificateOutdated
        annotations:
          description: For 3 hours, the files of the pod have had another certificate
            than the server uses. The server goes on with the old one until it expires.
          runbook: /shepherd certificates says why. With tls.restart=manual, restart the
            pods with kubectl rollout restart.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCertificateOutdated.md
          summary: The server in {{ $labels.pod }} does not use its renewed certificate
        expr: max by (namespace, job, pod) (shepherd_certificate_outdated{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 3h
        labels:
          severity: warning
      - alert: ShepherdCertificatePending
        annotations:
          description: For 3 hours, shepherd has refused the certificate of the issuer,
            or a change of the authority has not ended. The servers go on with the old
            certificate until it expires.
          runbook: /shepherd certificates gives the reason in the line Pending.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCertificatePending.md
          summary: The certificate of the issuer does not reach the servers
        expr: max by (namespace, job) (shepherd_certificate_pending{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 3h
        labels:
          severity: warning
      - alert: ShepherdBackupTooOld
        annotations:
          description: The newest good backup in the store is older than backup.rpo, or
            there is none.
          runbook: /shepherd backups lists the store. Look at the CronJob and at the log
            of its last Job, then take a backup by hand.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupTooOld.md
          summary: There is no recent backup
        expr: |-
          time() - max by (namespace, job) (shepherd_backup_newest_timestamp_seconds{namespace="qdrant-test", job="q-shepherd"})
            > max by (namespace, job) (shepherd_backup_objective_seconds{namespace="qdrant-test", job="q-shepherd", objective="rpo"})
        for: 30m
        labels:
          severity: critical
      - alert: ShepherdBackupFailed
        annotations:
          description: A backup, a verification or a prune has failed, or shepherd cannot
            list the store.
          runbook: The Events of the StatefulSet and /shepherd backups have the error,
            which names the cure.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupFailed.md
          summary: The last {{ $labels.operation }} of the backups has failed
        expr: max by (namespace, job, operation) (shepherd_backup_failed{namespace="qdrant-test",
          job="q-shepherd", operation!="restore"}) > 0
        for: 15m
        labels:
          severity: critical
      - alert: ShepherdBackupUnverified
        annotations:
          description: The newest backup that was restored on trial is older than backup.verify.within,
            or there is none.
          runbook: Look at the Jobs in the namespace of backup.verify.namespace.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupUnverified.md
          summary: No recent backup was verified
        expr: |-
          time() - max by (namespace, job) (shepherd_backup_verified_timestamp_seconds{namespace="qdrant-test", job="q-shepherd"})
            > max by (namespace, job) (shepherd_backup_objective_seconds{namespace="qdrant-test", job="q-shepherd", objective="verify"})
        for: 1h
        labels:
          severity: warning
      - alert: ShepherdBackupLogBroken
        annotations:
          description: For 2 hours, each backup has had shards whose log did not continue.
            Their recovery point can be an hour old.
          runbook: The log of the last backup Job gives the reason for each shard.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupLogBroken.md
          summary: The logs of backups keep failing to continue
        expr: max by (namespace, job) (shepherd_backup_broken_logs{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 2h
        labels:
          severity: warning
      - alert: ShepherdRestoreTooSlow
        annotations:
          description: The last verification took {{ $value | humanizeDuration }}, which
            is more than backup.rto.
          runbook: Time a restore into a real cluster. Make it faster, or raise backup.rto.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdRestoreTooSlow.md
          summary: A restore takes longer than its objective
        expr: |-
          max by (namespace, job) (shepherd_backup_restore_seconds{namespace="qdrant-test", job="q-shepherd"})
            > max by (namespace, job) (shepherd_backup_objective_seconds{namespace="qdrant-test", job="q-shepherd", objective="rto"})
        for: 1h
        labels:
          severity: warning
      - alert: ShepherdVolumeSnapshotsTooOld
        annotations:
          description: The newest set that can be restored is older than volumeSnapshots.rpo,
            or there is none.
          runbook: /shepherd volume-snapshots lists the sets. Look at the CronJob and
            at the log of its last Job, then take a set by hand.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdVolumeSnapshotsTooOld.md
          summary: There is no recent set of volume snapshots
        expr: |-
          time() - max by (namespace, job) (shepherd_volume_snapshot_newest_timestamp_seconds{namespace="qdrant-test", job="q-shepherd"})
            > max by (namespace, job) (shepherd_volume_snapshot_objective_seconds{namespace="qdrant-test", job="q-shepherd"})
        for: 30m
        labels:
          severity: critical
      - alert: ShepherdVolumeSnapshotsFailed
        annotations:
          description: A set could not be taken, expired sets were not deleted, or shepherd
            cannot list the VolumeSnapshots.
          runbook: /shepherd status and the Events of the StatefulSet have the error,
            which names the cure.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdVolumeSnapshotsFailed.md
          summary: The last {{ $labels.operation }} of the volume snapshots has failed
        expr: max by (namespace, job, operation) (shepherd_volume_snapshot_failed{namespace="qdrant-test",
          job="q-shepherd"}) > 0
        for: 15m
        labels:
          severity: warning
---
# Role/q-qdrant-growth
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["q-qdrant"]
    verbs: [get, patch, delete]
  # RBAC cannot limit `create` to a name.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [create]
  # Of a Role, this is its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, resourcequotas]
    verbs: [list]
  # For dry runs, which show whether a claim can grow.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
      - qdrant-snapshots-q-qdrant-0
      - qdrant-snapshots-q-qdrant-1
      - qdrant-snapshots-q-qdrant-2
      - qdrant-snapshots-q-qdrant-3
      - qdrant-snapshots-q-qdrant-4
      - qdrant-snapshots-q-qdrant-5
      - qdrant-snapshots-q-qdrant-6
      - qdrant-snapshots-q-qdrant-7
      - qdrant-snapshots-q-qdrant-8
      - qdrant-snapshots-q-qdrant-9
      - qdrant-snapshots-q-qdrant-10
      - qdrant-snapshots-q-qdrant-11
      - qdrant-snapshots-q-qdrant-12
      - qdrant-snapshots-q-qdrant-13
      - qdrant-snapshots-q-qdrant-14
      - qdrant-snapshots-q-qdrant-15
      - qdrant-snapshots-q-qdrant-16
      - qdrant-snapshots-q-qdrant-17
      - qdrant-snapshots-q-qdrant-18
      - qdrant-snapshots-q-qdrant-19
      - qdrant-snapshots-q-qdrant-20
      - qdrant-snapshots-q-qdrant-21
      - qdrant-snapshots-q-qdrant-22
      - qdrant-snapshots-q-qdrant-23
      - qdrant-snapshots-q-qdrant-24
      - qdrant-snapshots-q-qdrant-25
      - qdrant-snapshots-q-qdrant-26
      - qdrant-snapshots-q-qdrant-27
      - qdrant-snapshots-q-qdrant-28
      - qdrant-snapshots-q-qdrant-29
      - qdrant-snapshots-q-qdrant-30
      - qdrant-snapshots-q-qdrant-31
      - qdrant-snapshots-q-qdrant-32
      - qdrant-snapshots-q-qdrant-33
      - qdrant-snapshots-q-qdrant-34
      - qdrant-snapshots-q-qdrant-35
      - qdrant-snapshots-q-qdrant-36
      - qdrant-snapshots-q-qdrant-37
      - qdrant-snapshots-q-qdrant-38
      - qdrant-snapshots-q-qdrant-39
      - qdrant-snapshots-q-qdrant-40
      - qdrant-snapshots-q-qdrant-41
      - qdrant-snapshots-q-qdrant-42
      - qdrant-snapshots-q-qdrant-43
      - qdrant-snapshots-q-qdrant-44
      - qdrant-snapshots-q-qdrant-45
      - qdrant-snapshots-q-qdrant-46
      - qdrant-snapshots-q-qdrant-47
      - qdrant-snapshots-q-qdrant-48
      - qdrant-snapshots-q-qdrant-49
      - qdrant-snapshots-q-qdrant-50
      - qdrant-snapshots-q-qdrant-51
      - qdrant-snapshots-q-qdrant-52
      - qdrant-snapshots-q-qdrant-53
      - qdrant-snapshots-q-qdrant-54
      - qdrant-snapshots-q-qdrant-55
      - qdrant-snapshots-q-qdrant-56
      - qdrant-snapshots-q-qdrant-57
      - qdrant-snapshots-q-qdrant-58
      - qdrant-snapshots-q-qdrant-59
      - qdrant-snapshots-q-qdrant-60
      - qdrant-snapshots-q-qdrant-61
      - qdrant-snapshots-q-qdrant-62
      - qdrant-snapshots-q-qdrant-63
      - qdrant-snapshots-q-qdrant-64
      - qdrant-snapshots-q-qdrant-65
      - qdrant-snapshots-q-qdrant-66
      - qdrant-snapshots-q-qdrant-67
      - qdrant-snapshots-q-qdrant-68
      - qdrant-snapshots-q-qdrant-69
      - qdrant-snapshots-q-qdrant-70
      - qdrant-snapshots-q-qdrant-71
      - qdrant-snapshots-q-qdrant-72
      - qdrant-snapshots-q-qdrant-73
      - qdrant-snapshots-q-qdrant-74
      - qdrant-snapshots-q-qdrant-75
      - qdrant-snapshots-q-qdrant-76
      - qdrant-snapshots-q-qdrant-77
      - qdrant-snapshots-q-qdrant-78
      - qdrant-snapshots-q-qdrant-79
      - qdrant-snapshots-q-qdrant-80
      - qdrant-snapshots-q-qdrant-81
      - qdrant-snapshots-q-qdrant-82
      - qdrant-snapshots-q-qdrant-83
      - qdrant-snapshots-q-qdrant-84
      - qdrant-snapshots-q-qdrant-85
      - qdrant-snapshots-q-qdrant-86
      - qdrant-snapshots-q-qdrant-87
      - qdrant-snapshots-q-qdrant-88
      - qdrant-snapshots-q-qdrant-89
      - qdrant-snapshots-q-qdrant-90
      - qdrant-snapshots-q-qdrant-91
      - qdrant-snapshots-q-qdrant-92
      - qdrant-snapshots-q-qdrant-93
      - qdrant-snapshots-q-qdrant-94
      - qdrant-snapshots-q-qdrant-95
      - qdrant-snapshots-q-qdrant-96
      - qdrant-snapshots-q-qdrant-97
      - qdrant-snapshots-q-qdrant-98
      - qdrant-snapshots-q-qdrant-99
      - qdrant-audit-q-qdrant-0
      - qdrant-audit-q-qdrant-1
      - qdrant-audit-q-qdrant-2
      - qdrant-audit-q-qdrant-3
      - qdrant-audit-q-qdrant-4
      - qdrant-audit-q-qdrant-5
      - qdrant-audit-q-qdrant-6
      - qdrant-audit-q-qdrant-7
      - qdrant-audit-q-qdrant-8
      - qdrant-audit-q-qdrant-9
      - qdrant-audit-q-qdrant-10
      - qdrant-audit-q-qdrant-11
      - qdrant-audit-q-qdrant-12
      - qdrant-audit-q-qdrant-13
      - qdrant-audit-q-qdrant-14
      - qdrant-audit-q-qdrant-15
      - qdrant-audit-q-qdrant-16
      - qdrant-audit-q-qdrant-17
      - qdrant-audit-q-qdrant-18
      - qdrant-audit-q-qdrant-19
      - qdrant-audit-q-qdrant-20
      - qdrant-audit-q-qdrant-21
      - qdrant-audit-q-qdrant-22
      - qdrant-audit-q-qdrant-23
      - qdrant-audit-q-qdrant-24
      - qdrant-audit-q-qdrant-25
      - qdrant-audit-q-qdrant-26
      - qdrant-audit-q-qdrant-27
      - qdrant-audit-q-qdrant-28
      - qdrant-audit-q-qdrant-29
      - qdrant-audit-q-qdrant-30
      - qdrant-audit-q-qdrant-31
      - qdrant-audit-q-qdrant-32
      - qdrant-audit-q-qdrant-33
      - qdrant-audit-q-qdrant-34
      - qdrant-audit-q-qdrant-35
      - qdrant-audit-q-qdrant-36
      - qdrant-audit-q-qdrant-37
      - qdrant-audit-q-qdrant-38
      - qdrant-audit-q-qdrant-39
      - qdrant-audit-q-qdrant-40
      - qdrant-audit-q-qdrant-41
      - qdrant-audit-q-qdrant-42
      - qdrant-audit-q-qdrant-43
      - qdrant-audit-q-qdrant-44
      - qdrant-audit-q-qdrant-45
      - qdrant-audit-q-qdrant-46
      - qdrant-audit-q-qdrant-47
      - qdrant-audit-q-qdrant-48
      - qdrant-audit-q-qdrant-49
      - qdrant-audit-q-qdrant-50
      - qdrant-audit-q-qdrant-51
      - qdrant-audit-q-qdrant-52
      - qdrant-audit-q-qdrant-53
      - qdrant-audit-q-qdrant-54
      - qdrant-audit-q-qdrant-55
      - qdrant-audit-q-qdrant-56
      - qdrant-audit-q-qdrant-57
      - qdrant-audit-q-qdrant-58
      - qdrant-audit-q-qdrant-59
      - qdrant-audit-q-qdrant-60
      - qdrant-audit-q-qdrant-61
      - qdrant-audit-q-qdrant-62
      - qdrant-audit-q-qdrant-63
      - qdrant-audit-q-qdrant-64
      - qdrant-audit-q-qdrant-65
      - qdrant-audit-q-qdrant-66
      - qdrant-audit-q-qdrant-67
      - qdrant-audit-q-qdrant-68
      - qdrant-audit-q-qdrant-69
      - qdrant-audit-q-qdrant-70
      - qdrant-audit-q-qdrant-71
      - qdrant-audit-q-qdrant-72
      - qdrant-audit-q-qdrant-73
      - qdrant-audit-q-qdrant-74
      - qdrant-audit-q-qdrant-75
      - qdrant-audit-q-qdrant-76
      - qdrant-audit-q-qdrant-77
      - qdrant-audit-q-qdrant-78
      - qdrant-audit-q-qdrant-79
      - qdrant-audit-q-qdrant-80
      - qdrant-audit-q-qdrant-81
      - qdrant-audit-q-qdrant-82
      - qdrant-audit-q-qdrant-83
      - qdrant-audit-q-qdrant-84
      - qdrant-audit-q-qdrant-85
      - qdrant-audit-q-qdrant-86
      - qdrant-audit-q-qdrant-87
      - qdrant-audit-q-qdrant-88
      - qdrant-audit-q-qdrant-89
      - qdrant-audit-q-qdrant-90
      - qdrant-audit-q-qdrant-91
      - qdrant-audit-q-qdrant-92
      - qdrant-audit-q-qdrant-93
      - qdrant-audit-q-qdrant-94
      - qdrant-audit-q-qdrant-95
      - qdrant-audit-q-qdrant-96
      - qdrant-audit-q-qdrant-97
      - qdrant-audit-q-qdrant-98
      - qdrant-audit-q-qdrant-99
    verbs: [patch]
---
# Role/q-qdrant-pod
# Permissions of `shepherd start` and `shepherd watch`: read the StatefulSet, its pods and claims, annotate the claims,
# hold the stop permit, and read which entries of the consensus to skip. All rules list names, so that they do not apply
# to other releases.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "q-qdrant-pod"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["q-qdrant"]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      
      - q-qdrant-0
      - q-qdrant-1
      - q-qdrant-2
      - q-qdrant-3
      - q-qdrant-4
      - q-qdrant-5
      - q-qdrant-6
      - q-qdrant-7
      - q-qdrant-8
      - q-qdrant-9
      - q-qdrant-10
      - q-qdrant-11
      - q-qdrant-12
      - q-qdrant-13
      - q-qdrant-14
      - q-qdrant-15
      - q-qdrant-16
      - q-qdrant-17
      - q-qdrant-18
      - q-qdrant-19
      - q-qdrant-20
      - q-qdrant-21
      - q-qdrant-22
      - q-qdrant-23
      - q-qdrant-24
      - q-qdrant-25
      - q-qdrant-26
      - q-qdrant-27
      - q-qdrant-28
      - q-qdrant-29
      - q-qdrant-30
      - q-qdrant-31
      - q-qdrant-32
      - q-qdrant-33
      - q-qdrant-34
      - q-qdrant-35
      - q-qdrant-36
      - q-qdrant-37
      - q-qdrant-38
      - q-qdrant-39
      - q-qdrant-40
      - q-qdrant-41
      - q-qdrant-42
      - q-qdrant-43
      - q-qdrant-44
      - q-qdrant-45
      - q-qdrant-46
      - q-qdrant-47
      - q-qdrant-48
      - q-qdrant-49
      - q-qdrant-50
      - q-qdrant-51
      - q-qdrant-52
      - q-qdrant-53
      - q-qdrant-54
      - q-qdrant-55
      - q-qdrant-56
      - q-qdrant-57
      - q-qdrant-58
      - q-qdrant-59
      - q-qdrant-60
      - q-qdrant-61
      - q-qdrant-62
      - q-qdrant-63
      - q-qdrant-64
      - q-qdrant-65
      - q-qdrant-66
      - q-qdrant-67
      - q-qdrant-68
      - q-qdrant-69
      - q-qdrant-70
      - q-qdrant-71
      - q-qdrant-72
      - q-qdrant-73
      - q-qdrant-74
      - q-qdrant-75
      - q-qdrant-76
      - q-qdrant-77
      - q-qdrant-78
      - q-qdrant-79
      - q-qdrant-80
      - q-qdrant-81
      - q-qdrant-82
      - q-qdrant-83
      - q-qdrant-84
      - q-qdrant-85
      - q-qdrant-86
      - q-qdrant-87
      - q-qdrant-88
      - q-qdrant-89
      - q-qdrant-90
      - q-qdrant-91
      - q-qdrant-92
      - q-qdrant-93
      - q-qdrant-94
      - q-qdrant-95
      - q-qdrant-96
      - q-qdrant-97
      - q-qdrant-98
      - q-qdrant-99
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
    verbs: [get, patch]
  # To detect that the namespace is being deleted. A Role allows this for its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["q-qdrant-stop"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["q-shepherd"]
    verbs: [get]
---
# Role/q-shepherd
# Permissions of `shepherd tend`: read and scale the StatefulSet, read its autoscaler, watch pods and claims, annotate
# claims, delete a pod that cannot recover, and create Events. RBAC cannot limit watches to a useful list of names, so
# tend sees all pods and claims in the namespace. It changes only those of this release.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["q-qdrant"]
    verbs: [get]
  # To lower the number of pods for `shepherd scale`, once those that leave are drained.
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: ["q-qdrant"]
    verbs: [get, update]
  # To drain the pods that the autoscaler wants to remove.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    resourceNames: ["q-qdrant"]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      
      - q-qdrant-0
      - q-qdrant-1
      - q-qdrant-2
      - q-qdrant-3
      - q-qdrant-4
      - q-qdrant-5
      - q-qdrant-6
      - q-qdrant-7
      - q-qdrant-8
      - q-qdrant-9
      - q-qdrant-10
      - q-qdrant-11
      - q-qdrant-12
      - q-qdrant-13
      - q-qdrant-14
      - q-qdrant-15
      - q-qdrant-16
      - q-qdrant-17
      - q-qdrant-18
      - q-qdrant-19
      - q-qdrant-20
      - q-qdrant-21
      - q-qdrant-22
      - q-qdrant-23
      - q-qdrant-24
      - q-qdrant-25
      - q-qdrant-26
      - q-qdrant-27
      - q-qdrant-28
      - q-qdrant-29
      - q-qdrant-30
      - q-qdrant-31
      - q-qdrant-32
      - q-qdrant-33
      - q-qdrant-34
      - q-qdrant-35
      - q-qdrant-36
      - q-qdrant-37
      - q-qdrant-38
      - q-qdrant-39
      - q-qdrant-40
      - q-qdrant-41
      - q-qdrant-42
      - q-qdrant-43
      - q-qdrant-44
      - q-qdrant-45
      - q-qdrant-46
      - q-qdrant-47
      - q-qdrant-48
      - q-qdrant-49
      - q-qdrant-50
      - q-qdrant-51
      - q-qdrant-52
      - q-qdrant-53
      - q-qdrant-54
      - q-qdrant-55
      - q-qdrant-56
      - q-qdrant-57
      - q-qdrant-58
      - q-qdrant-59
      - q-qdrant-60
      - q-qdrant-61
      - q-qdrant-62
      - q-qdrant-63
      - q-qdrant-64
      - q-qdrant-65
      - q-qdrant-66
      - q-qdrant-67
      - q-qdrant-68
      - q-qdrant-69
      - q-qdrant-70
      - q-qdrant-71
      - q-qdrant-72
      - q-qdrant-73
      - q-qdrant-74
      - q-qdrant-75
      - q-qdrant-76
      - q-qdrant-77
      - q-qdrant-78
      - q-qdrant-79
      - q-qdrant-80
      - q-qdrant-81
      - q-qdrant-82
      - q-qdrant-83
      - q-qdrant-84
      - q-qdrant-85
      - q-qdrant-86
      - q-qdrant-87
      - q-qdrant-88
      - q-qdrant-89
      - q-qdrant-90
      - q-qdrant-91
      - q-qdrant-92
      - q-qdrant-93
      - q-qdrant-94
      - q-qdrant-95
      - q-qdrant-96
      - q-qdrant-97
      - q-qdrant-98
      - q-qdrant-99
    verbs: [delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
    verbs: [get, patch]
  # To evict a proxy on a dead node. The names of the proxies are random, so an admission policy confines this to them.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # To grow the claims.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
      - qdrant-snapshots-q-qdrant-0
      - qdrant-snapshots-q-qdrant-1
      - qdrant-snapshots-q-qdrant-2
      - qdrant-snapshots-q-qdrant-3
      - qdrant-snapshots-q-qdrant-4
      - qdrant-snapshots-q-qdrant-5
      - qdrant-snapshots-q-qdrant-6
      - qdrant-snapshots-q-qdrant-7
      - qdrant-snapshots-q-qdrant-8
      - qdrant-snapshots-q-qdrant-9
      - qdrant-snapshots-q-qdrant-10
      - qdrant-snapshots-q-qdrant-11
      - qdrant-snapshots-q-qdrant-12
      - qdrant-snapshots-q-qdrant-13
      - qdrant-snapshots-q-qdrant-14
      - qdrant-snapshots-q-qdrant-15
      - qdrant-snapshots-q-qdrant-16
      - qdrant-snapshots-q-qdrant-17
      - qdrant-snapshots-q-qdrant-18
      - qdrant-snapshots-q-qdrant-19
      - qdrant-snapshots-q-qdrant-20
      - qdrant-snapshots-q-qdrant-21
      - qdrant-snapshots-q-qdrant-22
      - qdrant-snapshots-q-qdrant-23
      - qdrant-snapshots-q-qdrant-24
      - qdrant-snapshots-q-qdrant-25
      - qdrant-snapshots-q-qdrant-26
      - qdrant-snapshots-q-qdrant-27
      - qdrant-snapshots-q-qdrant-28
      - qdrant-snapshots-q-qdrant-29
      - qdrant-snapshots-q-qdrant-30
      - qdrant-snapshots-q-qdrant-31
      - qdrant-snapshots-q-qdrant-32
      - qdrant-snapshots-q-qdrant-33
      - qdrant-snapshots-q-qdrant-34
      - qdrant-snapshots-q-qdrant-35
      - qdrant-snapshots-q-qdrant-36
      - qdrant-snapshots-q-qdrant-37
      - qdrant-snapshots-q-qdrant-38
      - qdrant-snapshots-q-qdrant-39
      - qdrant-snapshots-q-qdrant-40
      - qdrant-snapshots-q-qdrant-41
      - qdrant-snapshots-q-qdrant-42
      - qdrant-snapshots-q-qdrant-43
      - qdrant-snapshots-q-qdrant-44
      - qdrant-snapshots-q-qdrant-45
      - qdrant-snapshots-q-qdrant-46
      - qdrant-snapshots-q-qdrant-47
      - qdrant-snapshots-q-qdrant-48
      - qdrant-snapshots-q-qdrant-49
      - qdrant-snapshots-q-qdrant-50
      - qdrant-snapshots-q-qdrant-51
      - qdrant-snapshots-q-qdrant-52
      - qdrant-snapshots-q-qdrant-53
      - qdrant-snapshots-q-qdrant-54
      - qdrant-snapshots-q-qdrant-55
      - qdrant-snapshots-q-qdrant-56
      - qdrant-snapshots-q-qdrant-57
      - qdrant-snapshots-q-qdrant-58
      - qdrant-snapshots-q-qdrant-59
      - qdrant-snapshots-q-qdrant-60
      - qdrant-snapshots-q-qdrant-61
      - qdrant-snapshots-q-qdrant-62
      - qdrant-snapshots-q-qdrant-63
      - qdrant-snapshots-q-qdrant-64
      - qdrant-snapshots-q-qdrant-65
      - qdrant-snapshots-q-qdrant-66
      - qdrant-snapshots-q-qdrant-67
      - qdrant-snapshots-q-qdrant-68
      - qdrant-snapshots-q-qdrant-69
      - qdrant-snapshots-q-qdrant-70
      - qdrant-snapshots-q-qdrant-71
      - qdrant-snapshots-q-qdrant-72
      - qdrant-snapshots-q-qdrant-73
      - qdrant-snapshots-q-qdrant-74
      - qdrant-snapshots-q-qdrant-75
      - qdrant-snapshots-q-qdrant-76
      - qdrant-snapshots-q-qdrant-77
      - qdrant-snapshots-q-qdrant-78
      - qdrant-snapshots-q-qdrant-79
      - qdrant-snapshots-q-qdrant-80
      - qdrant-snapshots-q-qdrant-81
      - qdrant-snapshots-q-qdrant-82
      - qdrant-snapshots-q-qdrant-83
      - qdrant-snapshots-q-qdrant-84
      - qdrant-snapshots-q-qdrant-85
      - qdrant-snapshots-q-qdrant-86
      - qdrant-snapshots-q-qdrant-87
      - qdrant-snapshots-q-qdrant-88
      - qdrant-snapshots-q-qdrant-89
      - qdrant-snapshots-q-qdrant-90
      - qdrant-snapshots-q-qdrant-91
      - qdrant-snapshots-q-qdrant-92
      - qdrant-snapshots-q-qdrant-93
      - qdrant-snapshots-q-qdrant-94
      - qdrant-snapshots-q-qdrant-95
      - qdrant-snapshots-q-qdrant-96
      - qdrant-snapshots-q-qdrant-97
      - qdrant-snapshots-q-qdrant-98
      - qdrant-snapshots-q-qdrant-99
      - qdrant-audit-q-qdrant-0
      - qdrant-audit-q-qdrant-1
      - qdrant-audit-q-qdrant-2
      - qdrant-audit-q-qdrant-3
      - qdrant-audit-q-qdrant-4
      - qdrant-audit-q-qdrant-5
      - qdrant-audit-q-qdrant-6
      - qdrant-audit-q-qdrant-7
      - qdrant-audit-q-qdrant-8
      - qdrant-audit-q-qdrant-9
      - qdrant-audit-q-qdrant-10
      - qdrant-audit-q-qdrant-11
      - qdrant-audit-q-qdrant-12
      - qdrant-audit-q-qdrant-13
      - qdrant-audit-q-qdrant-14
      - qdrant-audit-q-qdrant-15
      - qdrant-audit-q-qdrant-16
      - qdrant-audit-q-qdrant-17
      - qdrant-audit-q-qdrant-18
      - qdrant-audit-q-qdrant-19
      - qdrant-audit-q-qdrant-20
      - qdrant-audit-q-qdrant-21
      - qdrant-audit-q-qdrant-22
      - qdrant-audit-q-qdrant-23
      - qdrant-audit-q-qdrant-24
      - qdrant-audit-q-qdrant-25
      - qdrant-audit-q-qdrant-26
      - qdrant-audit-q-qdrant-27
      - qdrant-audit-q-qdrant-28
      - qdrant-audit-q-qdrant-29
      - qdrant-audit-q-qdrant-30
      - qdrant-audit-q-qdrant-31
      - qdrant-audit-q-qdrant-32
      - qdrant-audit-q-qdrant-33
      - qdrant-audit-q-qdrant-34
      - qdrant-audit-q-qdrant-35
      - qdrant-audit-q-qdrant-36
      - qdrant-audit-q-qdrant-37
      - qdrant-audit-q-qdrant-38
      - qdrant-audit-q-qdrant-39
      - qdrant-audit-q-qdrant-40
      - qdrant-audit-q-qdrant-41
      - qdrant-audit-q-qdrant-42
      - qdrant-audit-q-qdrant-43
      - qdrant-audit-q-qdrant-44
      - qdrant-audit-q-qdrant-45
      - qdrant-audit-q-qdrant-46
      - qdrant-audit-q-qdrant-47
      - qdrant-audit-q-qdrant-48
      - qdrant-audit-q-qdrant-49
      - qdrant-audit-q-qdrant-50
      - qdrant-audit-q-qdrant-51
      - qdrant-audit-q-qdrant-52
      - qdrant-audit-q-qdrant-53
      - qdrant-audit-q-qdrant-54
      - qdrant-audit-q-qdrant-55
      - qdrant-audit-q-qdrant-56
      - qdrant-audit-q-qdrant-57
      - qdrant-audit-q-qdrant-58
      - qdrant-audit-q-qdrant-59
      - qdrant-audit-q-qdrant-60
      - qdrant-audit-q-qdrant-61
      - qdrant-audit-q-qdrant-62
      - qdrant-audit-q-qdrant-63
      - qdrant-audit-q-qdrant-64
      - qdrant-audit-q-qdrant-65
      - qdrant-audit-q-qdrant-66
      - qdrant-audit-q-qdrant-67
      - qdrant-audit-q-qdrant-68
      - qdrant-audit-q-qdrant-69
      - qdrant-audit-q-qdrant-70
      - qdrant-audit-q-qdrant-71
      - qdrant-audit-q-qdrant-72
      - qdrant-audit-q-qdrant-73
      - qdrant-audit-q-qdrant-74
      - qdrant-audit-q-qdrant-75
      - qdrant-audit-q-qdrant-76
      - qdrant-audit-q-qdrant-77
      - qdrant-audit-q-qdrant-78
      - qdrant-audit-q-qdrant-79
      - qdrant-audit-q-qdrant-80
      - qdrant-audit-q-qdrant-81
      - qdrant-audit-q-qdrant-82
      - qdrant-audit-q-qdrant-83
      - qdrant-audit-q-qdrant-84
      - qdrant-audit-q-qdrant-85
      - qdrant-audit-q-qdrant-86
      - qdrant-audit-q-qdrant-87
      - qdrant-audit-q-qdrant-88
      - qdrant-audit-q-qdrant-89
      - qdrant-audit-q-qdrant-90
      - qdrant-audit-q-qdrant-91
      - qdrant-audit-q-qdrant-92
      - qdrant-audit-q-qdrant-93
      - qdrant-audit-q-qdrant-94
      - qdrant-audit-q-qdrant-95
      - qdrant-audit-q-qdrant-96
      - qdrant-audit-q-qdrant-97
      - qdrant-audit-q-qdrant-98
      - qdrant-audit-q-qdrant-99
    verbs: [patch]
  # Of a Role, this is its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # The leader Lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["q-shepherd"]
    verbs: [get, update]
  # Argo CD does not apply Leases, so tend creates those that are missing. RBAC cannot limit this verb by name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # The stop permit, which a repair holds while it begins.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["q-qdrant-stop"]
    verbs: [get, update]
  # The state for the admission policy, and the entries that people set.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["q-shepherd"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
---
# RoleBinding/q-qdrant-growth
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "q-qdrant-growth"
subjects:
  - kind: ServiceAccount
    name: "q-qdrant-growth"
    namespace: "qdrant-test"
---
# RoleBinding/q-qdrant-pod
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "q-qdrant-pod"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "q-qdrant-pod"
subjects:
  - kind: ServiceAccount
    name: "q-qdrant"
    namespace: "qdrant-test"
---
# RoleBinding/q-shepherd
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "q-shepherd"
subjects:
  - kind: ServiceAccount
    name: "q-shepherd"
    namespace: "qdrant-test"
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
  
  
  sessionAffinity: ClientIP
  sessionAffinityConfig:
    clientIP:
      timeoutSeconds: 10800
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
    qdrant-shepherd.io/release: q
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
    - {name: shepherd, port: 6338, targetPort: 6338, protocol: TCP}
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
    qdrant-shepherd.io/release: q
spec:
  
  
  selector:
    app: qdrant-proxy
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
    - {name: shepherd, port: 6338, targetPort: 6338, protocol: TCP}
---
# Service/q-qdrant-searches
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-searches"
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
# Service/q-qdrant-snapshots
# A snapshot exists only on the server that created it, so the proxy sends all requests for snapshots to the first pod.
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-snapshots"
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
  
  # EKS lets the proxy reach a Service only if its selector has the labels that the network policy names.
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
    statefulset.kubernetes.io/pod-name: "q-qdrant-0"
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
# Service/q-shepherd
# Serves the metrics of the whole cluster.
apiVersion: v1
kind: Service
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant-shepherd
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-shepherd
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
    qdrant-shepherd.io/release: q
spec:
  clusterIP: None
  
  selector:
    app: qdrant-shepherd
    app.kubernetes.io/name: qdrant-shepherd
    app.kubernetes.io/instance: "q"
  ports:
    - {name: shepherd, port: 6338, targetPort: shepherd, protocol: TCP}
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
# ServiceAccount/q-qdrant-growth
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
automountServiceAccountToken: false
---
# ServiceAccount/q-shepherd
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "q-shepherd"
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
      scheme: http
      interval: 30s
      scrapeTimeout: 10s
      metricRelabelings:
        - {action: replace, sourceLabels: [exported_endpoint], regex: (.+), targetLabel: endpoint}
        - {action: replace, sourceLabels: [exported_pod], regex: (.+), targetLabel: pod}
---
# ServiceMonitor/q-shepherd
# The metrics of shepherd: for each pod from the headless Service, for the whole cluster from the Service of tend, and for
# the proxy from its Service.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: "q-shepherd"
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
    matchLabels:
      qdrant-shepherd.io/release: "q"
    matchExpressions:
      - {key: app, operator: In, values: ["qdrant", "qdrant-shepherd", "qdrant-proxy"]}
  endpoints:
    # Only these Services have a port with this name. Without a job of its own, each pod would count as two servers.
    - port: shepherd
      path: /metrics
      interval: 30s
      scrapeTimeout: 10s
      relabelings:
        - replacement: q-shepherd
          targetLabel: job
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
  annotations:
    qdrant-shepherd.io/keep-revision: "true"
spec:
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
        checksum/config: 810ca3fd8a3d7c8799e6078caa40d0f0242c2f1b56797d0db781683494a3434f
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: qdrant-init,shepherd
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
      terminationGracePeriodSeconds: 5400
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app: qdrant
                app.kubernetes.io/instance: q
                app.kubernetes.io/name: qdrant
            topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app: qdrant
              app.kubernetes.io/instance: q
              app.kubernetes.io/name: qdrant
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      initContainers:
        - name: shepherd-start
          image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
          imagePullPolicy: IfNotPresent
          args: [start]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
            - {name: SHEPHERD_SCHEME, value: "http"}
            - {name: SHEPHERD_P2P_SCHEME, value: "http"}
            - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
            - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
            - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
            - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
            - {name: SHEPHERD_SERVER_VERSION, value: "1.21.0"}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
            - {name: SHEPHERD_POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: SHEPHERD_SHARED, value: /qdrant/shepherd}
            - {name: SHEPHERD_NODE_FAILURE, value: "true"}
            - {name: SHEPHERD_SET_ASIDE_KEEP, value: "168h"}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: qdrant-storage, mountPath: /qdrant/storage}
            - {name: shepherd, mountPath: /qdrant/shepherd}
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
        - name: shepherd-watch
          image: "registry.example.org/charts/qdrant-shepherd@sha256:5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e"
          imagePullPolicy: IfNotPresent
          # A native sidecar starts before the server and ends after it, so it handles every stop.
          restartPolicy: Always
          args: [watch]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
            - {name: SHEPHERD_SCHEME, value: "http"}
            - {name: SHEPHERD_P2P_SCHEME, value: "http"}
            - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
            - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
            - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
            - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
            - {name: SHEPHERD_POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: SHEPHERD_SHARED, value: /qdrant/shepherd}
            - {name: SHEPHERD_SERVER_VERSION, value: "1.21.0"}
            - {name: SHEPHERD_STATE_CONFIGMAP, value: "q-shepherd"}
            - {name: SHEPHERD_API_WAIT, value: 15s}
            - {name: SHEPHERD_MAX_WAIT, value: 1800s}
            - {name: SHEPHERD_TEMPORARY_REPLICAS_WAIT, value: 40s}
            - {name: SHEPHERD_TRANSFER_LEADERSHIP, value: "true"}
            - {name: SHEPHERD_PERMIT_FOR, value: 300s}
            - {name: SHEPHERD_GRACE_PERIOD, value: "5400s"}
            - {name: SHEPHERD_PRESTOP, value: "10s"}
            - {name: SHEPHERD_AUDIT_DIRECTORY, value: /qdrant/storage/audit}
            - {name: SHEPHERD_AUDIT_SHIP, value: "false"}
            - {name: SHEPHERD_CHANGES_LISTEN, value: ":6342"}
            - {name: SHEPHERD_FENCE_AFTER, value: 5s}
            - {name: SHEPHERD_SERVER_FILES, value: /qdrant/init}
            - {name: SHEPHERD_FENCE_ALONE_FOR, value: 19s}
            - {name: SHEPHERD_NODE_FAILURE, value: "true"}
          ports:
            - {name: watch, containerPort: 6337, protocol: TCP}
            - {name: shepherd, containerPort: 6338, protocol: TCP}
            - {name: changes, containerPort: 6342, protocol: TCP}
          startupProbe:
            httpGet: {path: /healthz, port: watch}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: watch}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            # The sidecar counts stops here, next to the init container's count of starts.
            - {name: qdrant-storage, mountPath: /qdrant/storage}
            - {name: qdrant-init, mountPath: /qdrant/init}
            - {name: shepherd, mountPath: /qdrant/shepherd}
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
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
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 3600
          readinessProbe:
            # Once true, the server's own /readyz never becomes false again. Shepherd also checks the shards and the consensus.
            httpGet:
              path: /ready
              port: 6337
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 7
          livenessProbe:
            # It passes while the server is fenced, or loads its collections after that. Otherwise the server must react: with
            # TLS, by closing the connection.
            exec:
              command:
                - /bin/bash
                - -c
                - |
                  [ -e "$QDRANT_INIT_FILE_PATH" ] || exit 0
                  exec 3<>/dev/tcp/localhost/6333 || exit 1
                  trap '' PIPE
                  printf 'GET /livez HTTP/1.0\r\n\r\n' >&3
                  read -r _ <&3 || true
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop:
              # Shepherd responds when the pod can stop. The kubelet waits until then, at most for the grace period.
              httpGet: {path: /stop, port: 6337, scheme: HTTP}
          resources:
            limits:
              cpu: "4"
              memory: 16Gi
            requests:
              cpu: "1"
              memory: 16Gi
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
            - {name: qdrant-config, mountPath: /qdrant/config/start.sh, subPath: start-with-shepherd.sh, readOnly: true}
            - {name: qdrant-init, mountPath: /qdrant/init}
            - {name: shepherd, mountPath: /qdrant/shepherd, readOnly: true}
            # The init container writes this file. It is writable, so that the start script can end the diversions of a dead sidecar.
            - {name: shepherd, mountPath: /etc/hosts, subPath: hosts}
      volumes:
        - name: qdrant-config
          configMap:
            name: "q-qdrant"
        - name: qdrant-init
          emptyDir: {}
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
        - name: shepherd-keys
          projected:
            defaultMode: 0444
            sources:
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "api-key", path: api-key}]
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "alt-api-key", path: alt-api-key}]
                  optional: true
        # The decisions of the init container, for the server and the sidecar.
        - name: shepherd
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
        storageClassName: "qdrant-fast"
        resources:
          requests:
            storage: "200Gi"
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
        storageClassName: "qdrant-fast"
        resources:
          requests:
            storage: "100Gi"
        volumeMode: Filesystem
---
# StorageClass/qdrant-fast
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  # Kept when the release is uninstalled, because the volumes still refer to it.
  name: "qdrant-fast"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/resource-policy: keep
provisioner: "ebs.csi.aws.com"
parameters:
  csi.storage.k8s.io/fstype: xfs
  encrypted: "true"
  iops: "3000"
  type: gp3
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
---
# ValidatingAdmissionPolicy/qdrant-test.q-qdrant
# Refuses to scale down below the number of pods that hold all copies. Above it, the pods that leave must be drained, or
# their drain must fit into their grace period. The check runs before any pod is deleted. `shepherd tend` maintains the
# ConfigMap with its parameters; without the ConfigMap, the policy allows everything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "qdrant-test.q-qdrant"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    # Match by name and namespace: the Scale object that `kubectl scale` and autoscalers send has no labels.
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: "qdrant-test"}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: ["q-qdrant"]
        operations: [UPDATE]
  variables:
    # A Scale object has no field replicas if the value is 0.
    - name: was
      expression: "has(oldObject.spec.replicas) ? oldObject.spec.replicas : 0"
    - name: wanted
      expression: "has(object.spec.replicas) ? object.spec.replicas : 0"
    - name: guarded
      expression: "!has(params.data) || !('guard' in params.data) || params.data['guard'] != 'off'"
    # Scaling to 0 is allowed: nothing is drained, and the data is still on the volumes when the pods come back.
    - name: shrinks
      expression: "variables.guarded && variables.wanted < variables.was && variables.wanted > 0"
    - name: least
      expression: "has(params.data) && 'minReplicas' in params.data ? int(params.data['minReplicas']) : 0"
    - name: broken
      expression: "has(params.data) && 'whole' in params.data && params.data['whole'] == 'false'"
    # An older tend does not write drainable.
    - name: drainable
      expression: "has(params.data) && 'drainable' in params.data ? int(params.data['drainable']) : (variables.broken ? variables.was : 0)"
  validations:
    - expression: "!variables.shrinks || variables.wanted >= variables.least"
      reason: Invalid
      messageExpression: >-
        "replicas: " + string(variables.wanted) + " peers cannot hold the " + string(variables.least) + " copies of each shard that a collection requires; set replicas=" + string(variables.least) +
        " or more, or lower the replication factor of the collection. To turn the guard off: kubectl -n qdrant-test patch configmap q-shepherd --type merge -p '{\"data\":{\"guard\":\"off\"}}'"
    # For an autoscaler, tend reads "cannot scale down to N now" in the status of the HorizontalPodAutoscaler.
    - expression: "!variables.shrinks || variables.wanted >= variables.drainable"
      reason: Invalid
      messageExpression: >-
        "replicas: cannot scale down to " + string(variables.wanted) + " now: " +
        (!variables.broken ? "the shards of the pods that leave cannot be moved within their grace period" :
        'reason' in params.data ? params.data['reason'] : "some shards lack Active replicas") +
        ". If the autoscaler wants this, shepherd drains the pods first, while they run" +
        ". To turn the guard off: kubectl -n qdrant-test patch configmap q-shepherd --type merge -p '{\"data\":{\"guard\":\"off\"}}'"
---
# ValidatingAdmissionPolicy/qdrant-test.q-qdrant.evictions
# Lets shepherd evict only the proxies of this release. Evictions by people and by other controllers are not checked.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "qdrant-test.q-qdrant.evictions"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: "qdrant-test"}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods/eviction]
        operations: [CREATE]
  matchConditions:
    - name: shepherd
      expression: "request.userInfo.username == 'system:serviceaccount:qdrant-test:q-shepherd'"
  validations:
    - expression: "request.name.matches('^q-qdrant-proxy-[bcdfghjklmnpqrstvwxz2456789]{0,10}-?[bcdfghjklmnpqrstvwxz2456789]{5}$')"
      reason: Forbidden
      message: shepherd may evict only the proxies of its release
    - expression: "!has(object.deleteOptions) || !has(object.deleteOptions.gracePeriodSeconds)"
      reason: Forbidden
      message: shepherd may not shorten the grace period of a proxy
---
# ValidatingAdmissionPolicy/qdrant-test.q-qdrant.keeper
# This policy refuses nothing. When the last bound policy with a ConfigMap as parameter is deleted, the API server stops
# watching ConfigMaps for good and evaluates later policies with stale parameters (observed with Kubernetes 1.36).
# Therefore this policy and its binding are kept when the release is uninstalled.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "qdrant-test.q-qdrant.keeper"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: "qdrant-test"}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets/scale]
        resourceNames: ["q-qdrant"]
        operations: [UPDATE]
  validations:
    - expression: "true"
---
# ValidatingAdmissionPolicy/qdrant-test.q-qdrant.revision
# From Kubernetes 1.37 on, the StatefulSet controller deletes every unready pod of an old revision at once. During a
# stuck upgrade, one restart of a server would then move a second peer to the broken revision. tend deletes such a pod
# when the new revision works.
#
# Like the keeper, this policy stays after an uninstall, so that the API server goes on watching StatefulSets. It
# applies only while the StatefulSet has the annotation.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "qdrant-test.q-qdrant.revision"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: "qdrant-test"}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        operations: [DELETE]
  matchConditions:
    - name: controller
      expression: request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller'
  variables:
    # The API server sets maxUnavailable only where its controller has that behaviour.
    - name: applies
      expression: >-
        params.metadata.?annotations[?'qdrant-shepherd.io/keep-revision'].orValue('') == 'true' &&
        params.spec.updateStrategy.?rollingUpdate.?maxUnavailable.hasValue() &&
        oldObject.metadata.ownerReferences.exists(owner, owner.uid == params.metadata.uid)
    - name: rolling
      expression: >-
        params.status.updateRevision != params.status.currentRevision && params.status.?updatedReplicas.orValue(0) > 0
    - name: old
      expression: oldObject.metadata.labels['controller-revision-hash'] == params.status.currentRevision
    - name: stays
      expression: int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) < params.spec.replicas
    - name: unready
      expression: >-
        oldObject.status.phase == 'Running' &&
        !oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
    # Its revision is of no use to a server that keeps crashing, and the remedy must reach it also while tend is down.
    - name: crashLoops
      expression: >-
        oldObject.status.containerStatuses.exists(c,
        c.restartCount >= 5 && c.state.?waiting.?reason.orValue('') == 'CrashLoopBackOff')
  validations:
    - expression: >-
        !(variables.applies && variables.rolling && variables.old && variables.stays && variables.unready) ||
        variables.crashLoops
      reason: Forbidden
      message: >-
        an unready pod keeps its revision until the new one works. To lift this:
        kubectl -n qdrant-test annotate statefulset q-qdrant qdrant-shepherd.io/keep-revision-
---
# ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "qdrant-test.q-qdrant"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  policyName: "qdrant-test.q-qdrant"
  validationActions: [Deny]
  paramRef:
    name: "q-shepherd"
    namespace: "qdrant-test"
    parameterNotFoundAction: Allow
---
# ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant.evictions
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "qdrant-test.q-qdrant.evictions"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  policyName: "qdrant-test.q-qdrant.evictions"
  validationActions: [Deny]
---
# ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant.keeper
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "qdrant-test.q-qdrant.keeper"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: "qdrant-test.q-qdrant.keeper"
  validationActions: [Audit]
  paramRef:
    name: "q-shepherd"
    namespace: "qdrant-test"
    parameterNotFoundAction: Allow
---
# ValidatingAdmissionPolicyBinding/qdrant-test.q-qdrant.revision
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "qdrant-test.q-qdrant.revision"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.21.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: "qdrant-test.q-qdrant.revision"
  validationActions: [Deny]
  paramRef:
    name: "q-qdrant"
    namespace: "qdrant-test"
    parameterNotFoundAction: Allow
---
# templates/NOTES.txt
Qdrant 1.21.0 as release q in namespace qdrant-test:
3 to 10 peers (autoscaled), new collections keep 3 copies of each shard, and a write needs 2.

Connect (docs/connect.md has a program for each language)
  in the cluster   q-qdrant-proxy.qdrant-test.svc.cluster.local   6333 REST, 6334 gRPC
  past the proxy   q-qdrant.qdrant-test.svc.cluster.local   (without its limits against overload, and its checks)
  from here        kubectl -n qdrant-test port-forward service/q-qdrant-proxy 6333 6334
  dashboard        http://localhost:6333/dashboard (with the port-forward above)
  API key          kubectl -n qdrant-test get secret qdrant-keys -o go-template='{{index .data "api-key" | base64decode}}'

Wait for startup   kubectl -n qdrant-test rollout status statefulset/q-qdrant
Test it            helm test q -n qdrant-test
Cluster status     kubectl -n qdrant-test exec deploy/q-shepherd -- /shepherd status
Preview scaling    kubectl -n qdrant-test exec deploy/q-shepherd -- /shepherd plan --replicas 4

A search without hnsw_ef keeps 1024 candidates, which is slow: send one, or take the lighter graph (docs/operations/indexing.md).

Clients that can connect (networkPolicy.clients)
  - podSelector:
      matchLabels:
        qdrant-client: "true"

Shard keys get no spare replicas: give each three replicas, or its writes fail while a pod restarts (docs/operations/scale.md).

WARNING: the Prometheus of kube-prometheus-stack ignores monitors and alerts without the label release: <its Helm release>.
  Set that label in metrics.serviceMonitor.labels and metrics.prometheusRule.labels. `kubectl shepherd preflight` shows what your Prometheus selects.

Protections that are off
  - TLS: requests, API keys and traffic between peers are not encrypted (tls.mode)
  - volume snapshots (volumeSnapshots.enabled)
  - backups: a deleted collection is gone for good (backup.enabled)

If a pod does not become ready
  ContainerCreating, CreateContainerConfigError   a Secret or one of its entries is missing: kubectl -n qdrant-test describe pod q-qdrant-0
  ImagePullBackOff                                docker.io/qdrant/qdrant:v1.21.0-unprivileged cannot be pulled: image.*, imagePullSecrets
  Pending                                         no node fits, or a claim waits for a storage class that does not exist: kubectl -n qdrant-test get pvc

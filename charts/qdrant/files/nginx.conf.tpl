{{/*
nginx.conf, for nginx 1.28 and later.

An add_header in a location removes all that it would inherit, so those of REST are in one place, and no location of REST
has any. The upstreams name the same address several times: with only one, nginx would not try a second time when a server
has just stopped.
*/ -}}
{{- $proxy := .Values.proxy -}}
{{- $upstream := include "qdrant.proxy.upstream" . -}}
{{- $secure := eq .Values.tls.mode "strict" -}}
{{- $spread := include "qdrant.proxy.spreadsRequests" . -}}
{{- $tries := $spread | empty | ternary 3 8 -}}
{{- $connectTimeout := $spread | empty | ternary "5s" "2s" -}}
{{- $standby := include "qdrant.standby" . -}}
{{- $checked := include "qdrant.proxy.checked" . -}}
{{- $snapshots := $spread | empty | ternary "" "-snapshots" -}}
{{- $places := include "qdrant.proxy.places" . | fromJson -}}
{{- $connections := include "qdrant.proxy.workerConnections" . | int -}}
{{- $errors := dict
  "403" "the proxy does not allow this path"
  "413" "the request is too large"
  "429" "too many requests"
  "502" "no server answers"
  "504" "the server has not answered in time" -}}
{{- $unchecked := "the proxy cannot check the request: repeat it" -}}
{{- $readOnly := "this cluster is a standby and refuses writes: send them to the primary" -}}
{{- $stepsDown := include "qdrant.standby.stepsDown" . -}}
{{- $steppedDown := "this cluster refuses writes, because the other region was promoted: send them there" -}}
{{- $reads := include "qdrant.proxy.reads" . | fromJson -}}
{{- $grpcWrites := printf `^/qdrant\.(?!Qdrant/|Snapshots/List|%s$|Collections/(Get|List\w*|CollectionExists|CollectionClusterInfo)$)` $reads.grpcReads -}}
worker_processes {{ int $proxy.workers }};
worker_rlimit_nofile {{ add $connections 1024 }}; # the soft limit is often 1024
error_log /dev/stderr crit; # lines below this level have whole requests, with their parameters
pid /tmp/nginx.pid;

events {
    worker_connections {{ $connections }};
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
    {{- if $checked }}
    log_format measures '$status $request_time $sent_http_grpc_status$sent_trailer_grpc_status $request_id $request_length $proxy_host $overloaded';
    {{- end }}
    {{- range $proxy.trustedNetworks }}
    set_real_ip_from {{ . }};
    {{- end }}
    {{- if $proxy.trustedNetworks }}
    real_ip_header {{ $proxy.proxyProtocol | ternary "proxy_protocol" "X-Forwarded-For" }};
    real_ip_recursive on;
    {{- end }}

    # Limits of each pod of the proxy, for each client address and for each key.
    {{- with $proxy.limits }}
    limit_req_zone $binary_remote_addr zone=address:10m rate={{ int .requestsPerSecond }}r/s;
    limit_conn_zone $binary_remote_addr zone=connections:10m;
    # The key that the server reads: the first api-key, or else the token.
    map "$http_api_key|$http_authorization" $key {
        "~^(?<first>[^,|]+)" $first;
        "~^\|Bearer (?<bearer>[^,]+)" $bearer;
    }
    {{- with .requestsPerSecondOfKey }}
    limit_req_zone $key zone=key:10m rate={{ int . }}r/s;
    {{- end }}
    {{- end }}
    {{- include "qdrant.proxy.overloadZones" . | nindent 4 }}
    {{- if $checked }}
    {{- include "qdrant.proxy.queueUpstream" . | nindent 4 }}
    {{- end }}
    limit_req_status 429;
    limit_conn_status 429;
    client_header_timeout 10s;
    client_max_body_size {{ include "qdrant.maxRequestSizeMb" . }}m;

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

    {{ include "qdrant.proxy.routes" . | indent 4 | trim | replace "\n    \n" "\n\n" }}

    # Requests that concern the servers and not the data, by method and path. Everything is refused that is not known.
    map "$request_method $target" $refused {
        {{- if $proxy.administration }}
        default "";
        {{- else }}
        {{- if .Values.standby.role }}
        "~^\w+ /peers/" "";
        {{- end }}
        {{- if .Values.server.dashboard }}
        # What the dashboard reads.
        "~^GET /(cluster|telemetry|issues)$" "";
        "~^GET /collections/[^/]+/cluster$" "";
        {{- end }}
        "~^\w+ /collections/[^/]+/((cluster|debug|truncate_unapplied_wal)(/|$)|shards/(?!delete$))" yes;
        "~^\w+ /(collections|aliases|dashboard)(/|$)" "";
        "~^\w+ /(healthz|readyz|livez|health|readiness)?$" "";
        default yes;
        {{- end }}
    }
    {{- if .Values.standby.role }}

    {{ include "qdrant.proxy.peers" . | indent 4 | trim }}
    {{- end }}
    {{- if or $standby $stepsDown }}

    # Qdrant has no read-only mode. Everything counts as a write that is not known as a read.
    map "$request_method $request_uri" $writes {
        "~^(GET|HEAD|OPTIONS) " "";
        "~^POST /(peers/|audit/logs$)" "";
        "~^POST /collections/[^/?#]+/{{ $reads.restReads }}(\?|$)" "";
        default yes;
    }
    {{- end }}
    {{- if $stepsDown }}

    # For a write, the file that exists while the other region is promoted.
    map $writes $rest_stop {
        yes /tmp/stepped-down;
    }
    map $uri $grpc_stop {
        "~{{ $grpcWrites }}" /tmp/stepped-down;
    }
    {{- end }}

    # nginx sends paths as the client wrote them, and a server may resolve dots in another way.
    map $request_uri $climbs {
        "~*^[^?]*(/|%2f)(\.|%2e){1,2}(/|%2f|[?#]|$)" yes;
    }

    # Compressing the answer of a search would take a fifth of its CPU time.
    map $target $compressible {
        "~^/(collections/[^/]+/{{ $reads.restSearches }}/?|qdrant\.{{ $reads.grpcSearches }})$" no;
    }
    {{- range list "accept_encoding" "grpc_accept_encoding" }}
    map $compressible ${{ . }} {
        "" $http_{{ . }};
    }
    {{- end }}

    # Qdrant's clients wait and repeat only with this header. A 429 of the server has its own.
    map "$status$upstream_http_retry_after" $retry_after {
        429 1;
    }

    {{ if $spread -}}
    # The Service offers the pod of a lost node for about 50 seconds, and chooses anew for each of these tries.
    {{ end -}}
    upstream rest {
        {{- range until $tries }}
        server {{ $upstream }}:6333 max_fails=0;
        {{- end }}
        keepalive {{ int $places.writes }}; # with fewer, a burst pays a TLS handshake for each request
        keepalive_time 5m; # new servers get their share
        keepalive_timeout 4s; # without shepherd, the server closes idle connections after 5 seconds
    }
    upstream grpc {
        {{- range until $tries }}
        server {{ $upstream }}:6334 max_fails=0;
        {{- end }}
        keepalive {{ int $places.writes }};
        keepalive_time 5m;
        {{- if $spread }}
        keepalive_timeout 4s; # a call on an idle connection to a lost node hangs
        {{- end }}
    }
    {{- if $spread }}

    # A snapshot exists only on the server that created it: the first pod, unless that accepts no connection.
    {{- range $api, $port := dict "rest" 6333 "grpc" 6334 }}
    upstream {{ $api }}-snapshots {
        server {{ include "qdrant.proxy.snapshots" $ }}:{{ $port }} max_fails=0;
        {{- range until 3 }}
        server {{ $upstream }}:{{ $port }} max_fails=0 backup;
        {{- end }}
        keepalive_requests 1; # a request on an idle connection to a lost node would hang for an hour
    }
    {{- end }}
    {{- end }}
    {{- if $proxy.spreadSearches }}

    # A Service chooses a server for each connection. Short ones spread the searches of one client, and leave a server
    # soon after it has turned unready. A Service offers the pod of a lost node for about 50 seconds, so a search tries
    # five connections within the five seconds for which clients wait. The further tries are for a burst, in which a
    # healthy server takes long for its TLS handshakes.
    {{- range $api, $port := dict "rest" 6333 "grpc" 6334 }}
    upstream {{ $api }}-searches {
        {{- range until 15 }}
        server {{ include "qdrant.proxy.searches" $ }}:{{ $port }} max_fails=0;
        {{- end }}
        keepalive {{ int $places.searches }};
        keepalive_requests 100;
        keepalive_time 3s;
        keepalive_timeout 2s;
    }
    {{- end }}
    {{- end }}
    {{- if include "qdrant.proxy.tls.secretName" . }}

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
    {{- end }}

    # REST and the dashboard.
    server {
        listen {{ include "qdrant.proxy.listen" (dict "root" . "port" 6333) }};
        {{- include "qdrant.proxy.accessLogs" (dict "root" . "api" "rest") | nindent 8 }}
        add_header X-Request-Id $id always;
        add_header Retry-After $retry_after always;
        {{- range $name, $value := include "qdrant.proxy.headers" . | fromJson }}
        add_header {{ $name }} {{ $value | quote }} always;
        proxy_hide_header {{ $name }};
        {{- end }}

        {{- include "qdrant.proxy.limits" . | nindent 8 }}

        # Errors of the proxy look like those of the server.
        {{- range $code, $text := $errors }}
        error_page {{ $code }} @{{ $code }};
        location @{{ $code }} {
            return {{ $code }} '{"status":{"error":"{{ $text }}"},"time":0}';
        }
        {{- end }}
        {{- if $checked }}
        error_page 401 = @429; # a refusal of the queue
        {{- end }}
        if ($refused) {
            return 403;
        }
        if ($climbs) {
            return 403;
        }
        if ($target = "") {
            return 403;
        }
        {{- if $standby }}
        if ($writes) {
            return 403 '{"status":{"error":"{{ $readOnly }}"},"time":0}';
        }
        {{- else if $stepsDown }}
        if (-f $rest_stop) {
            return 403 '{"status":{"error":"{{ $steppedDown }}"},"time":0}';
        }
        {{- end }}
        {{- if $checked }}
        if ($uri = /proxy/queue) {
            break; # it shares $route with the request for which it asks
        }
        {{- end }}
        if ($route) {
            rewrite ^ $route last;
        }

        proxy_http_version 1.1;
        {{- include "qdrant.proxy.requestHeaders" . | nindent 8 }}
        proxy_connect_timeout {{ $connectTimeout }};
        proxy_read_timeout 5m;
        proxy_socket_keepalive on; # frees the places of the requests that a dead node has
        # Another server gets a request only if the first one fails at once, not after it has worked for minutes.
        proxy_next_upstream_timeout 15s;
        # Nothing is stored on the disk: a client without a key could fill it.
        proxy_request_buffering off;
        proxy_max_temp_file_size 0;
        {{- if $secure }}
        {{- include "qdrant.proxy.trust" (dict "root" . "module" "proxy") | nindent 8 }}
        {{- end }}
        location / {
            proxy_pass {{ include "qdrant.scheme" . }}://rest;
        }
        {{- if .Values.standby.role }}
        {{- include "qdrant.proxy.peersLocation" . | nindent 8 }}
        {{- end }}
        # The paths of other services, for health checks that cannot be changed.
        location = /health {
            proxy_pass {{ include "qdrant.scheme" . }}://rest/healthz;
        }
        location = /readiness {
            proxy_pass {{ include "qdrant.scheme" . }}://rest/readyz;
        }
        {{- if $proxy.spreadSearches }}
        location = /proxy/searches {
            internal;
            {{- include "qdrant.proxy.holdPlace" . | nindent 12 }}
            proxy_connect_timeout 1s;
            proxy_pass {{ include "qdrant.scheme" . }}://rest-searches$request_uri;
        }
        {{- end }}
        location = /proxy/reads {
            internal;
            {{- include "qdrant.proxy.holdPlace" . | nindent 12 }}
            proxy_pass {{ include "qdrant.scheme" . }}://rest$request_uri;
        }
        # A write ends with its client. Otherwise nginx would repeat it after a node's death, and undo that client's later writes.
        location = /proxy/writes {
            internal;
            lingering_time 1s;
            {{- if $checked }}
            auth_request /proxy/queue;
            recursive_error_pages on;
            {{- range list 413 429 502 504 }}
            error_page {{ . }} @{{ . }};
            {{- end }}
            error_page 401 = @429;
            error_page 403 = @read-body;
            error_page 500 = @unsent;
            {{- end }}
            proxy_pass {{ include "qdrant.scheme" . }}://rest$request_uri;
        }
        {{- if $checked }}
        {{- include "qdrant.proxy.queueLocations" . | nindent 8 }}
        {{- include "qdrant.proxy.largeWriteLocations" . | nindent 8 }}
        {{- end }}
        # Snapshots have any size, and take their time.
        location = /proxy/snapshots {
            internal;
            client_max_body_size 0;
            proxy_read_timeout 1h;
            {{- if $spread }}
            proxy_connect_timeout 4s;
            {{- end }}
            proxy_pass {{ include "qdrant.scheme" . }}://rest{{ $snapshots }}$request_uri;
        }
        {{- if $checked }}
        {{- if $spread }}
        # Shepherd sends creations and deletes there too. A server that lags for seconds would still say that the collection exists.
        location = /proxy/first-pod {
            internal;
            proxy_pass {{ include "qdrant.scheme" . }}://rest-snapshots$request_uri;
        }
        {{- end }}
        # Shepherd passes these on itself, and limits their size. A snapshot takes its time.
        location = /proxy/checked {
            internal;
            client_max_body_size 0;
            proxy_read_timeout 1h;
            lingering_time 1h; # most clients read a refusal only after they have sent the whole snapshot
            {{- range list 429 504 }}
            error_page {{ . }} @{{ . }};
            {{- end }}
            error_page 502 = @unchecked;
            proxy_pass http://checks$request_uri;
        }
        location @unchecked {
            lingering_time 1h;
            return 503 '{"status":{"error":"{{ $unchecked }}$or_skip"},"time":0}';
        }
        {{- end }}
    }

    # gRPC.
    server {
        listen {{ include "qdrant.proxy.listen" (dict "root" . "port" 6334 "http2" true) }};
        {{- include "qdrant.proxy.accessLogs" (dict "root" . "api" "grpc") | nindent 8 }}
        client_max_body_size 0; # as the server
        add_header X-Request-Id $id always;
        {{- include "qdrant.proxy.limits" . | nindent 8 }}
        {{- if $checked }}
        auth_request /proxy/queue;
        {{- include "qdrant.proxy.queueLocations" . | nindent 8 }}
        {{- end }}

        # Errors of the proxy are errors of gRPC, which come with the status 200.
        {{- range $code, $statuses := dict
          "3 the request is invalid" (list 400)
          "4 the server has not answered in time" (list 408 504)
          "7 the proxy does not allow this call" (list 403)
          "8 too many requests" (list 401 429)
          "12 there is no such call" (list 404 405)
          "14 no server answers" (list 500 502 503) }}
        {{- $number := splitList " " $code | first }}
        error_page {{ join " " $statuses }} =200 /status/{{ $number }};
        location = /status/{{ $number }} {
            internal;
            default_type application/grpc;
            add_header X-Request-Id $id always;
            {{- if has 502 $statuses }}
            # The answer has begun, and its header does not fit. With UNAVAILABLE, the client would repeat the call.
            if ($upstream_bytes_received ~ "\d{4}$") {
                add_header X-Request-Id $id always;
                add_header grpc-status 2 always;
                add_header grpc-message "the server's error is too long for the proxy: send a smaller batch to see it" always;
                return 200 "";
            }
            {{- end }}
            add_header grpc-status {{ $number }} always;
            add_header grpc-message "{{ trimPrefix (printf "%s " $number) $code }}" always;
            {{- if has 429 $statuses }}
            add_header retry-after 1 always;
            {{- end }}
            return 200 "";
        }
        {{- end }}

        grpc_set_header X-Request-Id $id;
        grpc_set_header X-Forwarded-For $remote_addr;
        grpc_set_header Forwarded "";
        grpc_set_header grpc-accept-encoding $grpc_accept_encoding;
        grpc_connect_timeout {{ $connectTimeout }};
        grpc_read_timeout 5m;
        grpc_send_timeout 5m;
        grpc_socket_keepalive on;
        grpc_buffer_size 64k; # an error is a header, and can name each point of a batch
        {{- if $secure }}
        {{- include "qdrant.proxy.trust" (dict "root" . "module" "grpc") | nindent 8 }}
        {{- end }}
        {{- if $stepsDown }}
        if (-f $grpc_stop) {
            rewrite ^ /status/stepped-down last;
        }
        {{- end }}
        {{- if or $standby $stepsDown }}
        location {{ $standby | empty | ternary "= /status/stepped-down" (print "~ " $grpcWrites) }} {
            {{- if $stepsDown }}
            internal;
            {{- end }}
            default_type application/grpc;
            add_header X-Request-Id $id always;
            add_header grpc-status 7 always;
            add_header grpc-message "{{ $standby | empty | ternary $steppedDown $readOnly }}" always;
            return 200 "";
        }
        {{- end }}
        {{- if $proxy.spreadSearches }}
        location ~ ^/qdrant\.{{ $reads.grpcSearches }}$ {
            grpc_connect_timeout 1s;
            grpc_pass {{ $secure | ternary "grpcs" "grpc" }}://grpc-searches;
        }
        {{- end }}
        {{- if $checked }}
        {{- if $spread }}
        location = /qdrant.Collections/CollectionExists {
            grpc_pass {{ $secure | ternary "grpcs" "grpc" }}://grpc-snapshots;
        }
        {{- end }}
        {{- range $name, $remedy := dict "unchecked" ", or send the header X-Skip-Checks: true" "unchecked-creation" "" }}
        location = /status/{{ $name }} {
            internal;
            default_type application/grpc;
            add_header X-Request-Id $id always;
            add_header grpc-status 14 always;
            add_header grpc-message "{{ $unchecked }}{{ $remedy }}" always;
            return 200 "";
        }
        {{- end }}
        # These can stop the consensus, so shepherd reads them even with X-Skip-Checks.
        location ~ ^/qdrant\.Collections/Create(ShardKey)?$ {
            {{- include "qdrant.proxy.toChecks" "unchecked-creation" | nindent 12 }}
        }
        location ~ ^/qdrant\.(Collections/(Update|Delete)|Points/(Create|Delete)VectorName)$ {
            {{- include "qdrant.proxy.checkCall" . | nindent 12 }}
            grpc_pass {{ $secure | ternary "grpcs" "grpc" }}://grpc;
        }
        location ~ ^/qdrant\.Snapshots/Create$ {
            grpc_read_timeout 1h;
            {{- if $spread }}
            grpc_connect_timeout 4s;
            {{- end }}
            {{- include "qdrant.proxy.checkCall" . | nindent 12 }}
            grpc_pass {{ $secure | ternary "grpcs" "grpc" }}://grpc{{ $snapshots }};
        }
        {{- end }}
        # Snapshots take their time, as on REST.
        location ~ ^/qdrant\.Snapshots/{{ if not $proxy.administration }}(Create|List|Delete)${{ end }} {
            grpc_read_timeout 1h;
            {{- if $spread }}
            grpc_connect_timeout 4s;
            {{- end }}
            grpc_pass {{ $secure | ternary "grpcs" "grpc" }}://grpc{{ $snapshots }};
        }
        {{- if $proxy.administration }}
        location / {
            grpc_pass {{ $secure | ternary "grpcs" "grpc" }}://grpc;
        }
        {{- else }}
        location / {
            return 403;
        }
        # The same as REST allows. qdrant.StorageRead, for example, returns the files of the storage.
        location ~ ^/(qdrant\.(Points|Qdrant)/|qdrant\.Collections/(Get|List|Create|Update|Delete|UpdateAliases|ListAliases|ListCollectionAliases|CollectionExists|CollectionClusterInfo|CreateShardKey|DeleteShardKey|ListShardKeys)$|grpc\.(health|reflection)\.) {
            grpc_pass {{ $secure | ternary "grpcs" "grpc" }}://grpc;
        }
        {{- end }}
    }

    # For the kubelet, and for metrics.
    server {
        listen {{ include "qdrant.listensOnIPv6" . | empty | ternary "" "[::]:" }}8080{{ with include "qdrant.listensOnIPv6" . }} ipv6only=off{{ end }};
        access_log off;
        location = /healthz {
            return 200 '{"title":"healthy"}';
        }
        location = /status {
            stub_status;
        }
    }
}

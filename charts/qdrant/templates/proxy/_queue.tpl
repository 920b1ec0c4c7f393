{{/*
The queue: nginx asks shepherd whether a write or a search may go on, and shepherd holds its answer. It learns the end of each
request from the access log. The package proxyqueue has the rules.
*/}}

{{/* For the block http. */}}
{{- define "qdrant.proxy.queueUpstream" -}}
upstream queue {
    server 127.0.0.1:6343 max_fails=0;
    keepalive 256;
    keepalive_requests 100000;
}
# Shepherd gets no key, but 22 bits of a digest. nginx has no other way to compute one.
{{- range $part := until 4 }}
split_clients {{ $part }}$key $digest{{ $part }} { {{ range until 49 }}2% {{ . }}; {{ end }}* 49; }
{{- end }}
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
{{- if include "qdrant.standby.stepsDown" . }}
# The other region may have been promoted while a write has waited.
map $kind $queued_stop {
    writes /tmp/stepped-down;
}
{{- end }}
{{- end }}

{{/* For the server of each port. auth_request passes 401 and 403 on, and makes 500 of any other error. */}}
{{- define "qdrant.proxy.queueLocations" -}}
location = /proxy/queue {
    internal;
    if ($queued = "") {
        return 204;
    }
    {{- include "qdrant.proxy.toQueue" . | nindent 4 }}
    proxy_read_timeout 5m;
    error_page 418 = @admitted;
    error_page 421 = @unproven;
    error_page 502 504 = @no-queue;
    proxy_pass http://queue/$kind/$request_id/$digest0-$digest1-$digest2-$digest3;
}
{{- /* A wrong key must not fill the volume for bodies. */}}
{{- range $name, $status := dict "admitted" 403 "unproven" 503 }}
location @{{ $name }} {
    {{- if include "qdrant.standby.stepsDown" $ }}
    if (-f $queued_stop) {
        return 503;
    }
    {{- end }}
    if ($may_have_left) {
        return {{ $status }};
    }
    return 204;
}
{{- end }}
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
{{- end }}

{{/* For the server of REST. */}}
{{- define "qdrant.proxy.largeWriteLocations" -}}
# A write that is sent after its client has left could undo that client's later writes. So nginx reads the whole body, into a
# volume in memory, and watches the connection while shepherd pauses.
location @read-body {
    lingering_time 1s;
    {{- include "qdrant.proxy.toQueue" . | nindent 4 }}
    recursive_error_pages on;
    error_page 413 @413;
    error_page 418 = @send;
    error_page 500 502 504 = @unsent;
    proxy_pass http://queue/pause/$request_id;
}
location @send {
    proxy_pass {{ include "qdrant.scheme" . }}://rest$request_uri;
}
location @unsent {
    return 503 '{"status":{"error":"the write has waited in the proxy, and was not sent: repeat it"},"time":0}';
}
{{- end }}

{{- define "qdrant.proxy.toQueue" -}}
proxy_http_version 1.1;
proxy_pass_request_headers off;
proxy_pass_request_body off;
proxy_set_header Connection "";
proxy_set_header Content-Length "";
proxy_connect_timeout 500ms;
proxy_next_upstream off;
proxy_intercept_errors on;
{{- end }}

{{/* The size of the volume for bodies, which counts as memory of nginx: half of its limit. */}}
{{- define "qdrant.proxy.bodiesSize" -}}
{{- $limit := include "qdrant.resources" .Values.proxy.resources | fromYaml | dig "limits" "memory" "1Gi" -}}
{{ div (include "qdrant.amount" $limit | float64 | int64) 2097152 | max 1 }}Mi
{{- end }}

{{/*
Those of shepherd's containers, raised to what the queue needs: all requests wait for its CPU, and it takes 32 KiB for each that
nginx admits.
*/}}
{{- define "qdrant.proxy.queueResources" -}}
{{- $resources := include "qdrant.resources" .Values.shepherd.resources | fromYaml -}}
{{- $places := include "qdrant.proxy.places" . | fromJson -}}
{{- $memory := div (include "qdrant.proxy.withReserve" (add $places.writes $places.searches) | int) 32 | add1 | printf "%dMi" -}}
{{- range $part, $least := dict "requests" (dict "cpu" "100m") "limits" (dict "cpu" "500m" "memory" $memory) -}}
{{- range $name, $amount := $least -}}
{{- $given := dig $part $name "" $resources -}}
{{- if and $given (lt (include "qdrant.amount" $given | float64) (include "qdrant.amount" $amount | float64)) -}}
{{- $_ := set (get $resources $part) $name $amount -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end }}

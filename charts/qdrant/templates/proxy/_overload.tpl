{{/*
The proxy's fixed limits on the requests in flight. They bound the queue, and stand in for it without shepherd. A server queues
requests without a bound. Once their wait exceeds the patience of its clients, it works only for those that have left.
*/}}

{{/*
The requests of each kind that a pod of the proxy admits with one key, as JSON. A server without a CPU limit can use more than
a small request. More than two pods share the places of two, because the servers are the same.
*/}}
{{- define "qdrant.proxy.places" -}}
{{- $resources := include "qdrant.resources" .Values.resources | fromYaml -}}
{{- $limit := include "qdrant.millicores" (dig "limits" "cpu" 0 $resources) | int -}}
{{- $request := include "qdrant.millicores" (dig "requests" "cpu" 0 $resources) | int -}}
{{- $millicores := $limit | default (max $request 500) -}}
{{- $pods := max 2 (int .Values.proxy.replicas) -}}
{{- with .Values.proxy.limits -}}
{{- dict "writes" (.writes | default (div $millicores $pods | max 16) | int) "searches" (.searches | default (div $millicores (mul 2 $pods) | max 16) | int) | toJson -}}
{{- end -}}
{{- end }}

{{/* Those with all keys together: a quarter more is the reserve for the other keys. */}}
{{- define "qdrant.proxy.withReserve" -}}
{{ div (add (mul 5 (int .)) 3) 4 }}
{{- end }}

{{/* The connections of a worker. It may get all requests, each takes two, and both protocols keep idle ones. */}}
{{- define "qdrant.proxy.workerConnections" -}}
{{- $places := include "qdrant.proxy.places" . | fromJson -}}
{{ add $places.writes $places.searches | mul 4 | add 4096 | max 8192 | min 65536 }}
{{- end }}

{{/* For the block http. limit_conn skips a request whose key is empty. */}}
{{- define "qdrant.proxy.overloadZones" -}}
# The requests that read or write points. All others have no such limit.
map "$route $target" $work {
    "~^/proxy/(searches|reads) " searches;
    "~^/proxy/writes " writes;
    "~^ /qdrant\.{{ (include "qdrant.proxy.reads" . | fromJson).grpcReads }}$" searches;
    "~^ /qdrant\.Points/(Upsert|Delete|(Update|Delete)Vectors|\w+Payload|UpdateBatch)$" writes;
}
# limit_conn would also skip a key of more than 255 bytes. The end of a token is its signature.
map $key $signature {
    "~^.*(?<end>.{43})$" $end;
    default $key;
}
{{- if include "qdrant.auth.secretName" . }}
# The servers refuse a request without a key, so it gets none of their places.
map $http_api_key$http_authorization $kind {
    "" "";
    default $work;
}
map "$work:$kind" $keyless {
    "~.:$" all;
}
limit_conn_zone $keyless zone=keyless:64k;
{{- else }}
map $work $kind {
    default $work;
}
{{- end }}
{{- range $kind, $places := include "qdrant.proxy.places" . | fromJson }}
map $kind $all_{{ $kind }} {
    "~(?<counted>{{ $kind }})" all;
}
map $kind $key_{{ $kind }} {
    {{ $kind }} :$signature;
}
limit_conn_zone $all_{{ $kind }} zone=all_{{ $kind }}:64k;
limit_conn_zone $key_{{ $kind }} zone=key_{{ $kind }}:{{ div (int $places) 4 | add 256 }}k;
{{- end }}
{{- if include "qdrant.proxy.checked" . }}
# nginx evaluates a map when a limit needs it, so $counted is empty if the limit of the address has refused the request.
map $limit_conn_status $overloaded {
    REJECTED $counted;
}
{{- end }}
{{- end }}

{{/* For the server of each port. */}}
{{- define "qdrant.proxy.overloadLimits" -}}
{{- range $kind, $places := include "qdrant.proxy.places" . | fromJson -}}
limit_conn all_{{ $kind }} {{ include "qdrant.proxy.withReserve" $places }};
limit_conn key_{{ $kind }} {{ int $places }};
{{ end -}}
{{- if include "qdrant.auth.secretName" . -}}
limit_conn keyless 64;
{{- end }}
{{- end }}

{{/* For a location of REST whose reads have a place. */}}
{{- define "qdrant.proxy.holdPlace" -}}
{{ if include "qdrant.proxy.checked" . -}}
auth_request /proxy/queue;
{{ else -}}
proxy_ignore_client_abort on; # the server works on
{{ end -}}
lingering_time 1s; # a wrong key with a slow body would keep its place
{{- end }}

{{/*
The part of nginx.conf through which the other region's follower reads from single peers.
*/}}

{{/*
The number of pods to which nginx keeps its connections, because a TLS handshake costs more than the request. Each needs
an upstream, whose name nginx resolves again only from 1.27.3 on. It does that all the time, and DNS caches that a name
is missing. So a pod that an autoscaler may add gets a connection for each request, which is little beside its load.
*/}}
{{- define "qdrant.proxy.pooledPeers" -}}
{{- if include "qdrant.tagVersion" .Values.proxy.image.tag | default "0.0.0" | semverCompare ">=1.27.3 <2.0.0" }}
{{- include "qdrant.peers" . | int | min 100 }}
{{- end }}
{{- end }}

{{- define "qdrant.proxy.peers" -}}
# What the other region's follower reads from single peers, as the address on the pod.
include /tmp/resolver.conf;
{{- $name := include "qdrant.fullname" . }}
{{- $domain := include "qdrant.headless.domain" (dict "root" .) }}
{{- $pooled := include "qdrant.proxy.pooledPeers" . | int | until }}
{{- range $api, $port := dict "server" 6333 "sidecar" 6342 }}
{{- range $pooled }}
upstream peer-{{ $api }}-{{ . }} {
    zone peers 2m;
    server {{ $name }}-{{ . }}.{{ $domain }}:{{ $port }} resolve max_fails=0;
    keepalive 16;
    keepalive_timeout 4s; # a request on an idle connection to a lost node hangs
}
{{- end }}
map $ordinal $peer_{{ $api }} {
    {{- range $pooled }}
    {{ . }} peer-{{ $api }}-{{ . }};
    {{- end }}
    default {{ $name }}-$ordinal.{{ $domain }}:{{ $port }};
}
{{- end }}
map "$request_method $request_uri" $peer {
    "~^GET /peers/(?<ordinal>\d\d?)(?<rest>/(cluster(/metadata/keys/shepherd-[\w-]+)?|aliases|telemetry\?details_level=[34]|collections/[^/?#]+(/shards/\d+/snapshot(/partial/manifest)?)?)?)$" $peer_server$rest;
    "~^POST /peers/(?<ordinal>\d\d?)(?<rest>/collections/[^/?#]+/shards/\d+/(snapshot/partial/create|points/scroll))$" $peer_server$rest;
    "~^(GET|POST) /peers/(?<ordinal>\d\d?)(?<rest>/changes/(ids|digests|ends\?since=\w*))$" $peer_sidecar$rest;
}
{{- end }}

{{- define "qdrant.proxy.peersLocation" -}}
location ^~ /peers/ {
    if ($peer = "") {
        return 403;
    }
    {{- if include "qdrant.proxy.spreadsRequests" . }}
    proxy_connect_timeout 5s; # no other server can answer
    {{- end }}
    send_timeout 1h; # the follower copies points while it reads their ids
    proxy_pass {{ include "qdrant.scheme" . }}://$peer;
}
{{- end }}

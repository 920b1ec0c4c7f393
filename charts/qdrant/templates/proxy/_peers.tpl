{{/*
The part of nginx.conf through which the other region's follower reads from single peers.
*/}}

{{- define "qdrant.proxy.peers" -}}
# What the other region's follower reads from single peers, as the address on the pod.
include /tmp/resolver.conf;
map "$request_method $request_uri" $peer {
    {{- $host := printf "%s-$ordinal.%s" (include "qdrant.fullname" .) (include "qdrant.headless.domain" (dict "root" .)) }}
    {{- $pod := print $host ":6333$rest" }}
    "~^GET /peers/(?<ordinal>\d\d?)(?<rest>/(cluster(/metadata/keys/shepherd-[\w-]+)?|aliases|telemetry\?details_level=[34]|collections/[^/?#]+(/shards/\d+/snapshot(/partial/manifest)?)?)?)$" {{ $pod }};
    "~^POST /peers/(?<ordinal>\d\d?)(?<rest>/collections/[^/?#]+/shards/\d+/(snapshot/partial/create|points/scroll))$" {{ $pod }};
    "~^(GET|POST) /peers/(?<ordinal>\d\d?)(?<rest>/changes/(ids|digests|ends\?since=\w*))$" {{ $host }}:6342$rest;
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
    proxy_pass {{ include "qdrant.scheme" . }}://$peer;
}
{{- end }}

{{/*
How the proxy tells requests apart: which read, which write, which need a check, and where each goes.
*/}}

{{/*
The requests that read points, as patterns in JSON: for REST what follows the collection in a POST, and for gRPC what follows
the package. The searches are among the reads. The limits, the spreading of searches and the standby all use these.
*/}}
{{- define "qdrant.proxy.reads" -}}
{{- $searches := list "Query" "Search" "Recommend" "Discover" | join "|" -}}
{{- $reads := print "Count|Scroll|" $searches -}}
{{- dict
  "restSearches" (printf "points/(%s)(/[a-z]+)*" (lower $searches))
  "restReads" (printf "(facet|points(/(%s)(/[a-z]+)*)?)" (lower $reads))
  "grpcSearches" (printf `Points/(%s)\w*` $searches)
  "grpcReads" (printf `Points/(Get|Facet|(%s)\w*)` $reads) | toJson -}}
{{- end }}

{{/* For the block http. $route is the internal location of a REST request, or empty. */}}
{{- define "qdrant.proxy.routes" -}}
{{- $reads := include "qdrant.proxy.reads" . | fromJson -}}
{{- $checked := include "qdrant.proxy.checked" . -}}
# The path by which a request is classified. $uri is decoded, so a slash in the name of an alias would shift its segments.
# It is empty if such a name comes with further escapes or slashes that could hide the operation.
map $request_uri $target {
    "~^/collections/[^/?#]*%2[fF][^/?#]*(?<operation>(/[a-z_]+(/[^/?#]+)*)?/?)(\?|$)" /collections/alias$operation;
    "~^/+[^/?#]+/+[^/?#]*%2[fF]" "";
    default $uri;
}
map "$request_method $target" ${{ $checked | empty | ternary "route" "direct" }} {
    {{- if .Values.proxy.spreadSearches }}
    "~^POST /collections/[^/]+/{{ $reads.restSearches }}/?$" /proxy/searches;
    {{- end }}
    "~^POST /collections/[^/]+/{{ $reads.restReads }}/?$" /proxy/reads;
    "~^GET /collections/[^/]+/points/" /proxy/reads;
    "~^(PUT|POST) /collections/[^/]+/points(/|$)" /proxy/writes;
    "~^\w+ (/collections/[^/]+(/shards/[^/]+)?)?/snapshots?(/|$)" /proxy/snapshots;
    {{- if and $checked (include "qdrant.proxy.spreadsRequests" .) }}
    "~^GET /collections/[^/]+/exists/?$" /proxy/first-pod;
    {{- end }}
}
{{- if $checked }}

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
{{- end }}
{{- end }}

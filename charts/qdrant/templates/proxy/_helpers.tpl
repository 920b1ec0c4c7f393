{{/*
The proxy: nginx between clients and the servers.
*/}}

{{- define "qdrant.proxy.name" -}}
{{ include "qdrant.fullname" . }}-proxy
{{- end }}

{{/*
The Service through which the proxy reaches the servers. With session affinity, a client stays with one pod of the proxy,
and that pod with one server.
*/}}
{{- define "qdrant.proxy.upstream" -}}
{{ include "qdrant.fullname" . }}-upstream
{{- end }}

{{/* The Service without affinity through which the proxy sends searches. */}}
{{- define "qdrant.proxy.searches" -}}
{{ include "qdrant.fullname" . }}-searches
{{- end }}

{{/* The Service of the first pod, through which the proxy sends requests for snapshots. */}}
{{- define "qdrant.proxy.snapshots" -}}
{{ include "qdrant.fullname" . }}-snapshots
{{- end }}

{{/* Not empty if no client is tied to a pod of the proxy, or to a server. A mesh chooses pods by its own rules. */}}
{{- define "qdrant.proxy.spreadsRequests" -}}
{{- if and .Values.proxy.enabled .Values.proxy.spreadRequests (not .Values.mesh.provider) }}true{{ end }}
{{- end }}

{{/* The session affinity of the Services of the entrance, and of that behind the proxy. */}}
{{- define "qdrant.entrance.affinity" -}}
{{- if not (include "qdrant.proxy.spreadsRequests" .) }}{{ include "qdrant.service.affinity" . }}{{ end }}
{{- end }}

{{/* The labels by which the Deployment, Services and policies select the pods of the proxy. */}}
{{- define "qdrant.proxy.selectorLabels" -}}
app: {{ include "qdrant.name" . }}-proxy
app.kubernetes.io/name: {{ include "qdrant.name" . }}-proxy
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "qdrant.proxy.image" -}}
{{- include "qdrant.imageReference" (dict "root" . "image" .Values.proxy.image "tag" "latest") }}
{{- end }}

{{/*
The pods that clients from outside the cluster reach: those of the proxy if there is one.
Usage: {{ include "qdrant.entrance.selectorLabels" . }}
*/}}
{{- define "qdrant.entrance.selectorLabels" -}}
{{- include (.Values.proxy.enabled | ternary "qdrant.proxy.selectorLabels" "qdrant.selectorLabels") . }}
{{- end }}

{{/*
Who connects to the entrance (the proxy, or the servers without one), as `from` entries of a network policy: clients, and
those of the load balancer.
*/}}
{{- define "qdrant.networkPolicy.entrance" -}}
{{- with .Values.networkPolicy.clients }}
{{- toYaml . }}
{{- end }}
{{- range .Values.loadBalancer.enabled | ternary .Values.loadBalancer.sourceRanges list }}
- ipBlock: {cidr: {{ . | quote }}}
{{- end }}
{{- end }}

{{/* The pods of the proxy are spread over hosts, and follow the servers to their nodes. */}}
{{- define "qdrant.proxy.affinity" -}}
{{- with .Values.affinity.nodeAffinity }}
nodeAffinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- include "qdrant.proxy.selectorLabels" . | nindent 12 }}
{{- end }}

{{/* Not empty if the proxy serves the certificate of the servers. */}}
{{- define "qdrant.proxy.tls.shared" -}}
{{- with .Values.proxy }}{{ if and .enabled .tls.shareServerCertificate (not .tls.existingSecret) }}true{{ end }}{{ end }}
{{- end }}

{{/* The Secret with the proxy's certificate. Empty without TLS. */}}
{{- define "qdrant.proxy.tls.secretName" -}}
{{- if include "qdrant.proxy.tls.shared" . }}{{ include "qdrant.tls.secretName" . }}{{ else }}{{ .Values.proxy.tls.existingSecret | default "" }}{{ end }}
{{- end }}

{{/* Not empty if the entrance accepts only TLS. */}}
{{- define "qdrant.entrance.tls" -}}
{{- if .Values.proxy.enabled | ternary (include "qdrant.proxy.tls.secretName" .) (eq .Values.tls.mode "strict") }}true{{ end }}
{{- end }}

{{/* Not empty if the entrance has another certificate than that of the servers. */}}
{{- define "qdrant.entrance.ownCertificate" -}}
{{- if and .Values.proxy.enabled .Values.proxy.tls.existingSecret }}true{{ end }}
{{- end }}

{{/* The Service that an Ingress and routes use. */}}
{{- define "qdrant.entrance.name" -}}
{{- include (.Values.proxy.enabled | ternary "qdrant.proxy.name" "qdrant.fullname") . }}
{{- end }}

{{/*
The security headers of REST responses, as JSON: those of OWASP's Secure Headers Project, changed by `proxy.headers`.
Those with a variable depend on the path; see files/nginx.conf.tpl.
*/}}
{{- define "qdrant.proxy.headers" -}}
{{- $headers := dict
  "X-Content-Type-Options" "nosniff"
  "X-Frame-Options" "DENY"
  "X-Permitted-Cross-Domain-Policies" "none"
  "Referrer-Policy" "no-referrer"
  "Permissions-Policy" "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()"
  "Cross-Origin-Opener-Policy" "same-origin"
  "Cross-Origin-Resource-Policy" "same-origin"
  "Cache-Control" "$caching"
  "Content-Security-Policy" "$policy" -}}
{{- if include "qdrant.proxy.tls.secretName" . -}}
{{- $_ := set $headers "Strict-Transport-Security" "max-age=31536000; includeSubDomains" -}}
{{- end -}}
{{- range $name, $value := .Values.proxy.headers -}}
{{- if $value -}}{{- $_ := set $headers $name $value -}}{{- else -}}{{- $_ := unset $headers $name -}}{{- end -}}
{{- end -}}
{{- toJson $headers -}}
{{- end }}

{{/*
What follows `listen` for a port.
Usage: {{ include "qdrant.proxy.listen" (dict "root" . "port" 6333) }}
*/}}
{{- define "qdrant.proxy.listen" -}}
{{- if or (not .root) (not .port) }}{{ fail "qdrant.proxy.listen: needs root and port" }}{{ end -}}
{{- $proxy := .root.Values.proxy -}}
{{- $tls := include "qdrant.proxy.tls.secretName" .root -}}
{{- $host := include "qdrant.listensOnIPv6" .root | empty | ternary "" "[::]:" -}}
{{ $host }}{{ .port }}{{ if $tls }} ssl{{ end }}{{ if or .http2 $tls }} http2{{ end }}{{ if $proxy.proxyProtocol }} proxy_protocol{{ end }}{{ if $host }} ipv6only=off{{ end }}
{{- end }}

{{/* The headers of a REST request to a server. A location that sets one more inherits none. */}}
{{- define "qdrant.proxy.requestHeaders" -}}
proxy_set_header Connection "";
proxy_set_header Host $host;
proxy_set_header X-Request-Id $id;
proxy_set_header Referer "request:$id"; # the server logs this header, and no ids
proxy_set_header X-Forwarded-For $remote_addr;
proxy_set_header Forwarded ""; # the server would believe it
proxy_set_header X-Forwarded-Proto $scheme;
proxy_set_header Accept-Encoding $accept_encoding;
{{- end }}

{{- define "qdrant.proxy.limits" -}}
{{- with .Values.proxy.limits -}}
limit_req zone=address burst={{ int .burst }} nodelay;
{{- if .requestsPerSecondOfKey }}
limit_req zone=key burst={{ int .burst }} nodelay;
{{- end }}
limit_conn connections {{ int .connections }};
{{- end }}
{{ include "qdrant.proxy.overloadLimits" . | trim }}
{{- end }}

{{/*
How nginx checks the certificates of the servers, for its module `proxy` or `grpc`.
Usage: {{ include "qdrant.proxy.trust" (dict "root" . "module" "proxy") }}
*/}}
{{- define "qdrant.proxy.trust" -}}
{{- if or (not .root) (not .module) }}{{ fail "qdrant.proxy.trust: needs root and module" }}{{ end -}}
{{ .module }}_ssl_verify on;
{{ .module }}_ssl_verify_depth 3;
{{ .module }}_ssl_trusted_certificate /servers/ca.crt;
{{ .module }}_ssl_server_name on;
{{ .module }}_ssl_name {{ include "qdrant.service.domain" (dict "root" .root "service" (include "qdrant.fullname" .root)) }};
{{- end }}

{{/* Whether Prometheus gets the metrics of the proxy: "true", or empty. */}}
{{- define "qdrant.proxy.measured" -}}
{{- if and .Values.proxy.enabled .Values.shepherd.enabled .Values.metrics.enabled -}}true{{- end -}}
{{- end }}

{{/*
The access logs of a port: one for people, one for `shepherd proxy-metrics`.
Usage: {{ include "qdrant.proxy.accessLogs" (dict "root" . "api" "rest") }}
*/}}
{{- define "qdrant.proxy.accessLogs" -}}
{{- if or (not .root) (not .api) }}{{ fail "qdrant.proxy.accessLogs: needs root and api" }}{{ end -}}
access_log /dev/stdout access;
{{- if include "qdrant.proxy.checked" .root }}
access_log syslog:server=127.0.0.1:6339,nohostname,tag={{ .api }} measures;
{{- end }}
{{- end }}

{{/*
The sidecar with the queue and the metrics of the proxy. As a native sidecar, it still serves the last requests of a pod that ends.
*/}}
{{- define "qdrant.proxy.metricsContainer" -}}
{{- $primary := eq (toString .Values.standby.role) "primary" -}}
- name: shepherd-proxy-metrics
  image: {{ include "qdrant.shepherd.image" . | quote }}
  imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
  restartPolicy: Always
  args: [proxy-metrics]
  env:
    - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
    - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.logLevel | quote }}}
    {{- if include "qdrant.proxy.tls.secretName" . }}
    - {name: SHEPHERD_CERTIFICATE, value: /tls/tls.crt}
    {{- end }}
    {{- if $primary }}
    {{- include "qdrant.standby.askedEnv" . | nindent 4 }}
    {{- end }}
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
    {{- include "qdrant.proxy.queueResources" . | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  {{- if or $primary (include "qdrant.proxy.tls.secretName" .) }}
  volumeMounts:
    {{- if include "qdrant.proxy.tls.secretName" . }}
    - {name: tls, mountPath: /tls, readOnly: true}
    {{- end }}
    {{- if $primary }}
    - {name: tmp, mountPath: /shared, readOnly: true}
    {{- end }}
  {{- end }}
{{- end }}

{{- define "qdrant.proxy.config" -}}
{{ tpl (.Files.Get "files/nginx.conf.tpl") . | trim }}
{{- end }}

{{/*
The seconds for which a stopping proxy accepts connections. A load balancer sends them to a node until its health check fails,
which on AWS takes two checks that are 10 seconds apart by default.
*/}}
{{- define "qdrant.proxy.preStopSeconds" -}}
{{- .Values.loadBalancer.enabled | ternary 30 0 | max .Values.preStopSeconds -}}
{{- end }}

{{/* Lines for the notes about values that render, but do not do what they seem to. */}}
{{- define "qdrant.warnings" -}}
{{- $v := .Values -}}
{{- range list "performance" "optimizers" "optimizers_overwrite" "hnsw_index" "wal" "collection" "snapshots_config" "on_disk_payload" }}
{{- if hasKey $v.config . }}
Qdrant ignores config.{{ . }}. Move it to config.storage.{{ . }}.
{{- end }}
{{- end }}
{{- range list "affinity" "topologySpreadConstraints" "config" }}
{{- if contains "{{" (get $v . | toJson) }}
{{ . }} has a template, which this chart does not expand. Write out its result.
{{- end }}
{{- end }}
{{- with include "qdrant.raisedMaxTimeout" . }}
strictMode.maxTimeout is raised to {{ . }}, because peers refuse each other's writes under a limit below cluster.grpcTimeoutMs. Raise it in existing collections too.
{{- end }}
{{- if and $v.cluster.enabled (include "qdrant.apiKeySource" .) (not (include "qdrant.enforcesInternalAuth" .)) }}
port 6335 takes calls without the API key, with which anybody who reaches it can copy all data. When all pods have the key, upgrade with --reset-then-reuse-values --set auth.enforceInternal=true.
{{- end }}
{{- include "qdrant.warnings.entrance" . }}
{{- if $v.proxy.enabled }}{{ include "qdrant.warnings.proxyImage" . }}{{ end }}
{{- if $v.loadBalancer.enabled }}{{ include "qdrant.warnings.affinity" . }}{{ end }}
{{- include "qdrant.warnings.cpuTarget" . }}
{{- if $v.nodeFailure.enabled }}{{ include "qdrant.warnings.nodeFailure" . }}{{ end }}
{{- $inBucket := regexMatch `"snapshots_storage":"(s3|gcs|azure)"` (toJson $v.config) }}
{{- if and $inBucket $v.networkPolicy.enabled (not $v.networkPolicy.extraEgress) }}
the network policy keeps the servers from the bucket of snapshots_storage. Allow it in networkPolicy.extraEgress.
{{- end }}
{{- if regexMatch `"--(storage-)?snapshot["=]` (toJson $v.extraArgs) }}
extraArgs restores a snapshot at every start, so the next one fails or overwrites newer data. Remove it after the first.
{{- end }}
{{- if include "qdrant.backup.identityLabels" . }}
{{- range include "qdrant.backup.jobs" . | fromJsonArray }}
{{- if not (get .values.serviceAccountAnnotations "azure.workload.identity/client-id") }}
the {{ .command }} Job has no identity in Azure. Add azure.workload.identity/client-id to backup.{{ if ne .command "backup" }}{{ .command }}.{{ end }}serviceAccountAnnotations.
{{- end }}
{{- end }}
{{- end }}
{{- with include "qdrant.official.pods" . | fromJsonArray | first }}
{{- $before := dig "resources" "limits" "memory" "" .server }}
{{- $limit := $v.resources.limits.memory }}
{{- if and $limit (or (not $before) (lt (include "qdrant.amount" $limit | float64) (include "qdrant.amount" $before | float64))) }}
resources.limits.memory is {{ $limit }}, and the running pods have {{ $before | default "no limit" }}. Raise it if their data needs more.
{{- end }}
{{- end }}
{{- end }}

{{/* A line about a load balancer whose affinity differs from that of the Services. AWS takes it from an annotation. */}}
{{- define "qdrant.warnings.affinity" -}}
{{- $needsAffinity := include "qdrant.entrance.affinity" . }}
{{- $annotations := toJson .Values.loadBalancer.annotations }}
{{- if and $needsAffinity (not .Values.loadBalancer.sessionAffinity) }}
the load balancer has no session affinity, so its clients may not find their snapshots. Set loadBalancer.sessionAffinity=true, and turn on the stickiness of your cloud (docs/operations/proxy.md).
{{- else if and $needsAffinity (contains "stickiness.enabled=false" $annotations) }}
on AWS, the load balancer has no session affinity, so its clients may not find their snapshots. Set stickiness.enabled=true,stickiness.type=source_ip in loadBalancer.annotations (docs/operations/proxy.md).
{{- else if and (include "qdrant.proxy.spreadsRequests" .) (contains "stickiness.enabled=true" $annotations) }}
on AWS, the load balancer ties each client to one node, despite proxy.spreadRequests. Set stickiness.enabled=false in loadBalancer.annotations (docs/operations/proxy.md).
{{- end }}
{{- end }}

{{/* Lines about an Ingress or a route that cannot reach its backend. */}}
{{- define "qdrant.warnings.entrance" -}}
{{- $v := .Values -}}
{{- $routed := or $v.ingress.enabled $v.ingress.grpc.enabled $v.gateway.httpRoute.enabled $v.gateway.grpcRoute.enabled }}
{{- $admitsOthers := regexMatch `"(namespaceSelector|ipBlock)"` (toJson $v.networkPolicy.clients) }}
{{- if and $routed $v.networkPolicy.enabled (not $admitsOthers) }}
networkPolicy.clients admits no Ingress controller or gateway of another namespace. Add it, and repeat the entries above (docs/connect.md).
{{- end }}
{{- /* The annotations with which the common controllers use TLS to a backend. */}}
{{- $encrypts := `(?i)"(https|grpcs|reencrypt|passthrough)"|ssl-passthrough|server-ssl|ssl-services|upstream-protocol|app-protocols` }}
{{- range $name, $ingress := dict "ingress" $v.ingress "ingress.grpc" $v.ingress.grpc }}
{{- $ofService := $ingress.serviceAnnotations | default ($v.proxy.enabled | ternary dict $v.service.annotations) }}
{{- if and $ingress.enabled (include "qdrant.entrance.tls" $) (not (list $ingress.annotations $ofService | toJson | regexMatch $encrypts)) }}
the Ingress would send plain text to a backend that accepts only TLS. Set {{ $name }}.serviceAnnotations or {{ $name }}.annotations (docs/connect.md).
{{- end }}
{{- end }}
{{- end }}

{{/* Lines about a CPU target with which the HorizontalPodAutoscaler never adds a pod, or adds one for each index build. */}}
{{- define "qdrant.warnings.cpuTarget" -}}
{{- $v := .Values -}}
{{- with and $v.autoscaling.enabled (include "qdrant.autoscaling.cpuTarget" .) }}
{{- $limit := include "qdrant.millicores" ($v.resources.limits).cpu | int }}
{{- $request := include "qdrant.millicores" ($v.resources.requests).cpu | int | default $limit }}
{{- /* The autoscaler acts from a tenth above its target. */}}
{{- $grows := div (mul $request (int .) 11) 1000 }}
{{- if and $limit (ge $grows $limit) }}
the HorizontalPodAutoscaler adds pods only above {{ $grows }}m of CPU, which the limit does not allow. Lower autoscaling.targetCPUUtilizationPercentage.
{{- else if and (not $limit) (gt (int .) 100) }}
the HorizontalPodAutoscaler adds pods only above {{ $grows }}m of CPU, which a node may not have free. Set resources.limits.cpu, or lower the target.
{{- end }}
{{- /* A negative budget leaves so many cores free, and the server's default about one. */}}
{{- $budget := int $v.performance.optimizerCpuBudget | default (gt $limit 2000 | ternary -1 0) | mul 1000 }}
{{- $build := gt $budget 0 | ternary $budget (add $limit $budget | max 1000) }}
{{- $unbounded := and (not $limit) (le $budget 0) }}
{{- if or $unbounded (gt (min $build ($limit | default $build)) $grows) }}
an index build can exceed the {{ $grows }}m of CPU above which the HorizontalPodAutoscaler adds pods. Set performance.optimizerCpuBudget to fewer cores, or raise the target.
{{- end }}
{{- end }}
{{- end }}

{{/* nginx 1.30.9 and 1.31.11 mend CVE-2026-141128 and CVE-2026-137663. A tag without a patch follows the newest one. */}}
{{- define "qdrant.warnings.proxyImage" -}}
{{- $image := .Values.proxy.image -}}
{{- with .ReplacedImage }}
the proxy runs {{ include "qdrant.proxy.image" $ }} instead of {{ . }}, which has flaws that need no key, such as CVE-2026-141128.
{{- end }}
{{- $version := include "qdrant.tagVersion" $image.tag | default "999.0.0" }}
{{- $flawed := regexMatch "^v?[0-9]+\\.[0-9]+\\.[0-9]" $image.tag | ternary "<1.30.9 || >=1.31.0 <1.31.11" "<1.30.0" }}
{{- if semverCompare $flawed $version }}
nginx {{ $image.tag }} has flaws that need no key, such as CVE-2026-141128. Set proxy.image to 1.30.9, 1.31.11 or later{{ if $image.digest }}, and its tag to the version of its digest{{ end }}.
{{- end }}
{{- end }}

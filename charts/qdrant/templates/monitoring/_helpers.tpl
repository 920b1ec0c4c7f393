{{/*
The metrics ports, for a ServiceMonitor or a PodMonitor. Without the relabeling, a PodMonitor would give the targets
another job than the alerts expect.
*/}}

{{/* The server. Usage: {{ include "qdrant.monitor.server" (dict "root" $ "job" "q-qdrant-headless") }}; job is optional. */}}
{{- define "qdrant.monitor.server" -}}
{{- $v := .root.Values -}}
- port: metrics
  path: /metrics
  scheme: {{ include "qdrant.scheme" .root }}
  {{- if $v.metrics.serviceMonitor.perCollection }}
  params:
    per_collection: ["true"]
  {{- end }}
  {{- if eq $v.tls.mode "strict" }}
  tlsConfig:
    {{- with $v.metrics.serviceMonitor.tlsConfig }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    # Prometheus scrapes pods by IP address, which no certificate contains, so use the name of any peer.
    serverName: {{ include "qdrant.fullname" .root }}-0.{{ include "qdrant.headless.domain" (dict "root" .root) }}
    ca:
      secret:
        name: {{ include "qdrant.tls.secretName" .root | quote }}
        key: {{ $v.tls.caKey | quote }}
    {{- end }}
  {{- end }}
  {{- include "qdrant.monitor.common" . | nindent 2 }}
{{- end }}

{{/* Shepherd. Usage as above. */}}
{{- define "qdrant.monitor.shepherd" -}}
- port: shepherd
  path: /metrics
  {{- include "qdrant.monitor.common" . | nindent 2 }}
{{- end }}

{{/*
The label by which ServiceMonitors select the Services of the release. Argo CD can overwrite app.kubernetes.io/instance of
a Service with the name of its Application.
*/}}
{{- define "qdrant.monitor.serviceLabel" -}}
qdrant-shepherd.io/release: {{ .Release.Name | quote }}
{{- end }}

{{/* The selector of everything that has metrics: the servers, tend, the proxy, the probe and the follower. */}}
{{- define "qdrant.monitor.selector" -}}
matchLabels:
  {{- if .Values.metrics.serviceMonitor.enabled }}
  {{- include "qdrant.monitor.serviceLabel" . | nindent 2 }}
  {{- else }}
  app.kubernetes.io/instance: {{ .Release.Name | quote }}
  {{- end }}
matchExpressions:
  - {key: app, operator: In, values: [{{ include "qdrant.name" . | quote }}, "{{ include "qdrant.name" . }}-shepherd", "{{ include "qdrant.name" . }}-proxy"
    {{- if include "qdrant.slo.enabled" . }}, "{{ include "qdrant.name" . }}-slo"{{ end }}
    {{- if include "qdrant.standby" . }}, "{{ include "qdrant.name" . }}-follow"{{ end }}]}
{{- end }}

{{- define "qdrant.monitor.common" -}}
{{- with .root.Values.metrics.serviceMonitor -}}
interval: {{ .interval }}
scrapeTimeout: {{ .scrapeTimeout }}
{{- $relabelings := .relabelings }}
{{- with $.job }}
{{- $relabelings = prepend $relabelings (dict "targetLabel" "job" "replacement" .) }}
{{- end }}
{{- with $relabelings }}
relabelings:
  {{- toYaml . | nindent 2 }}
{{- end }}
metricRelabelings:
  {{- with .metricRelabelings }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- /* The operator gives each target these labels, so Prometheus renames those of a metric. Queries may use either name. */}}
  {{- range list "endpoint" "pod" }}
  - {action: replace, sourceLabels: [exported_{{ . }}], regex: (.+), targetLabel: {{ . }}}
  {{- end }}
{{- end }}
{{- end }}

{{/*
The groups of a file in alerts/, with the selectors of this release. The comment at the top of each file lists the
literals that are replaced. Usage: {{ include "qdrant.alerts" (dict "root" $ "file" "alerts/qdrant.yaml") | fromYamlArray }}
*/}}
{{- define "qdrant.alerts" -}}
{{- if or (not .root) (not .file) }}{{ fail "qdrant.alerts: needs root and file" }}{{ end -}}
{{- $fullname := include "qdrant.fullname" .root -}}
{{- $namespace := printf "namespace=%q" .root.Release.Namespace -}}
{{- $settings := .root.Values.metrics.prometheusRule -}}
{{- $rules := .root.Files.Get .file
  | replace "namespace=\"qdrant\"" $namespace
  | replace "job=\"qdrant\"" (printf "%s, job=%q" $namespace (include "qdrant.headless.name" .root))
  | replace "job=\"shepherd\"" (printf "%s, job=%q" $namespace (include "qdrant.shepherd.name" .root))
  | replace "\"qdrant-pods\"" (printf "%s-[0-9]+" $fullname | quote)
  | replace "\"qdrant-claims\"" (printf "qdrant-(storage|snapshots|audit)-%s-[0-9]+" $fullname | quote)
  | replace "\"qdrant-autoscaler\"" ($fullname | quote)
  | replace "runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/" (printf "runbook_url: %s/" (trimSuffix "/" $settings.runbookURL)) -}}
{{- $groups := list -}}
{{- range $group := get (fromYaml $rules) "groups" -}}
{{- $kept := list -}}
{{- range $rule := $group.rules -}}
{{- $change := get $settings.alerts (get $rule "alert") | default dict -}}
{{- if ne (get $change "enabled" | toString) "false" -}}
{{- with $change.for -}}{{- $_ := set $rule "for" . -}}{{- end -}}
{{- with $change.severity -}}{{- $_ := set $rule.labels "severity" . -}}{{- end -}}
{{- if hasKey $change "threshold" -}}
{{- $_ := set $rule "expr" (regexReplaceAll "[0-9.]+$" $rule.expr (toString $change.threshold)) -}}
{{- end -}}
{{- $kept = append $kept $rule -}}
{{- end -}}
{{- end -}}
{{- with $kept -}}{{- $groups = append $groups (dict "name" $group.name "rules" .) -}}{{- end -}}
{{- end -}}
{{- toYaml $groups -}}
{{- end }}

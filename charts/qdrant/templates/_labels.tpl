{{/*
The labels by which the StatefulSet, Services and policies select pods. They are immutable in a StatefulSet, and equal
to those of the official chart.
*/}}
{{- define "qdrant.selectorLabels" -}}
app: {{ include "qdrant.name" . | quote }}
app.kubernetes.io/name: {{ include "qdrant.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Labels of every object; qdrant.metadata adds commonLabels. */}}
{{- define "qdrant.labels" -}}
{{ include "qdrant.selectorLabels" . }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/part-of: qdrant
{{- end }}

{{/*
The metadata of an object: name, namespace, labels, annotations.
Usage: {{ include "qdrant.metadata" (dict "root" $ "name" "q-qdrant" "labels" (dict …) "annotations" (dict …) "namespaced" false) }}
labels, annotations and namespace are optional. namespaced defaults to true. scraped is true for a Service with metrics.
*/}}
{{- define "qdrant.metadata" -}}
{{- if or (not .root) (not .name) }}{{ fail "qdrant.metadata: needs root and name" }}{{ end -}}
name: {{ .name | quote }}
{{- if ne .namespaced false }}
namespace: {{ .namespace | default .root.Release.Namespace | quote }}
{{- end }}
labels:
  {{- /* Merged, because duplicate keys are invalid in YAML. */}}
  {{- $labels := mergeOverwrite (include "qdrant.labels" .root | fromYaml) .root.Values.commonLabels (.labels | default dict) }}
  {{- if and .scraped .root.Values.metrics.serviceMonitor.enabled }}
  {{- $labels = include "qdrant.monitor.serviceLabel" .root | fromYaml | mergeOverwrite $labels }}
  {{- end }}
  {{- toYaml $labels | nindent 2 }}
{{- with merge (dict) (.annotations | default dict) .root.Values.commonAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/*
The metadata of a pod without a server: labels of its own, by which a network policy selects it, and what people give all
pods. With a port, its metrics are scraped there. labels is the name of a template, or a map.
Usage: {{ include "qdrant.helper.metadata" (dict "root" . "labels" "qdrant.keys.labels" "port" 6338) }}
*/}}
{{- define "qdrant.helper.metadata" -}}
{{- if or (not .root) (not .labels) }}{{ fail "qdrant.helper.metadata: needs root and labels" }}{{ end -}}
{{- $labels := .labels -}}
{{- if kindIs "string" $labels }}{{ $labels = include $labels .root | fromYaml }}{{ end -}}
labels:
  {{- mergeOverwrite (include "qdrant.podLabels" .root | fromJson) $labels | toYaml | nindent 2 }}
{{- $annotations := dict }}
{{- if and .port .root.Values.metrics.enabled .root.Values.metrics.scrapeAnnotations }}
{{- $annotations = include "qdrant.scrapeAnnotations" (dict "port" .port "scheme" "http") | fromYaml }}
{{- end }}
{{- with .identity }}
{{- /* The webhook of a cloud reads these annotations of the ServiceAccount only when a pod is created. */}}
{{- $_ := set $annotations "checksum/identity" (toJson . | sha256sum) }}
{{- end }}
{{- with mergeOverwrite $annotations (include "qdrant.podAnnotations" . | fromJson) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The labels of the `helm test` pod, which the network policy admits. */}}
{{- define "qdrant.test.labels" -}}
app: {{ include "qdrant.name" . }}-test
app.kubernetes.io/name: {{ include "qdrant.name" . }}-test
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

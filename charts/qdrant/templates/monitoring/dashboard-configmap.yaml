{{- include "qdrant.values" . -}}
{{- with .Values.metrics.dashboard }}
{{- if .enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (printf "%s-dashboards" (include "qdrant.fullname" $)) "labels" .labels "annotations" .annotations) | nindent 2 }}
data:
  {{- /* Grafana's sidecar puts the files of all releases into one directory, and Grafana wants each uid and title once. */}}
  {{- $release := printf "%s.%s" $.Release.Namespace (include "qdrant.fullname" $) }}
  {{- /* Constants, because Grafana would choose another release for a query variable if this one's metrics were missing. */}}
  {{- $constants := dict "namespace" $.Release.Namespace "job" (include "qdrant.headless.name" $)
    "shepherd" (include "qdrant.shepherd.name" $) "statefulset" (include "qdrant.fullname" $) }}
  {{- range $path, $content := $.Files.Glob "dashboards/*.json" }}
  {{- $board := toString $content | fromJson }}
  {{- $variables := list }}
  {{- range $variable := $board.templating.list }}
  {{- with get $constants $variable.name }}
  {{- $variable = dict "type" "constant" "name" $variable.name "query" . "hide" 2 }}
  {{- end }}
  {{- $variables = append $variables $variable }}
  {{- end }}
  {{- $_ := set $board.templating "list" $variables }}
  {{- $_ := set $board "uid" (sha256sum $release | trunc 16 | print "qdrant-") }}
  {{- $_ := set $board "title" (printf "Qdrant / %s / %s" $.Release.Namespace (include "qdrant.fullname" $)) }}
  {{ $release }}.{{ base $path }}: |
    {{- toPrettyJson $board | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}

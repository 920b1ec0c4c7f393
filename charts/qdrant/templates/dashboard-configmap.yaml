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
  {{- range $path, $content := $.Files.Glob "dashboards/*.json" }}
  {{ $release }}.{{ base $path }}: |
    {{- $content | toString
      | replace "\"uid\": \"qdrant-overview\"" (printf "\"uid\": \"qdrant-%s\"" (sha256sum $release | trunc 16))
      | replace "\"title\": \"Qdrant / Overview\"" (printf "\"title\": \"Qdrant / %s / %s\"" $.Release.Namespace (include "qdrant.fullname" $)) | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}

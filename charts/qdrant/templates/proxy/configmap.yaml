{{- include "qdrant.values" . -}}
{{- if .Values.proxy.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.proxy.name" .)) | nindent 2 }}
data:
  {{ .Values.standby.role | default "nginx" }}.conf: |
    {{- include "qdrant.proxy.config" . | nindent 4 }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if include "qdrant.slo.enabled" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (print (include "qdrant.fullname" .) "-slo") "labels" (include "qdrant.slo.selectorLabels" . | fromYaml)) | nindent 2 }}
data:
  {{ include "qdrant.slo.key" . }}: |
    {"slo": {"collections": {{ include "qdrant.slo.collections" . }}}}
{{- end }}

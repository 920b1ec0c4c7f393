{{- include "qdrant.values" . -}}
{{- if and .Values.shepherd.enabled (include "qdrant.declarations" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (print (include "qdrant.fullname" .) "-declarations")) | nindent 2 }}
data:
  {{ include "qdrant.declarations.key" . }}: |
    {{- include "qdrant.declarations" . | nindent 4 }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if .Values.proxy.enabled }}
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.proxy.upstream" .)) | nindent 2 }}
spec:
  {{- include "qdrant.service.families" . | nindent 2 }}
  {{- include "qdrant.entrance.affinity" . | nindent 2 }}
  selector:
    {{- include "qdrant.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" .) | nindent 4 }}
{{- end }}

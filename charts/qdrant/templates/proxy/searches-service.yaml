{{- include "qdrant.values" . -}}
{{- if and .Values.proxy.enabled .Values.proxy.spreadSearches }}
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.proxy.searches" .)) | nindent 2 }}
spec:
  {{- include "qdrant.service.families" . | nindent 2 }}
  selector:
    {{- include "qdrant.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" .) | nindent 4 }}
{{- end }}

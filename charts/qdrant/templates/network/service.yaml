{{- include "qdrant.values" . -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.fullname" .) "annotations" .Values.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  {{- include "qdrant.service.families" . | nindent 2 }}
  {{- include "qdrant.service.affinity" . | nindent 2 }}
  {{- with .Values.service.trafficDistribution }}
  trafficDistribution: {{ . }}
  {{- end }}
  selector:
    {{- include "qdrant.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" . "nodePorts" .Values.service.nodePorts) | nindent 4 }}

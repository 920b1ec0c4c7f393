{{- include "qdrant.values" . -}}
{{- if .Values.metrics.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.fullname" .) "labels" .Values.metrics.serviceMonitor.labels) | nindent 2 }}
spec:
  selector:
    {{- include "qdrant.monitor.selector" . | nindent 4 }}
  podMetricsEndpoints:
    {{- include "qdrant.monitor.server" (dict "root" . "job" (include "qdrant.headless.name" .)) | nindent 4 }}
    {{- if .Values.shepherd.enabled }}
    {{- include "qdrant.monitor.shepherd" (dict "root" . "job" (include "qdrant.shepherd.name" .)) | nindent 4 }}
    {{- end }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (include "qdrant.fullname" $) "labels" .labels) | nindent 2 }}
spec:
  # Select only the headless Service, which lists every pod once, whether the pod is ready or not.
  selector:
    matchLabels:
      app: {{ include "qdrant.name" $ | quote }}
      {{- include "qdrant.monitor.serviceLabel" $ | nindent 6 }}
      app.kubernetes.io/component: cluster-discovery
  endpoints:
    {{- include "qdrant.monitor.server" (dict "root" $) | nindent 4 }}
{{- end }}
{{- end }}

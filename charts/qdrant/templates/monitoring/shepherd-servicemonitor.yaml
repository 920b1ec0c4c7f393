{{- include "qdrant.values" . -}}
{{- with .Values.metrics.serviceMonitor }}
{{- if and .enabled $.Values.shepherd.enabled }}
# The metrics of shepherd: for each pod from the headless Service, for the whole cluster from the Service of tend, and for
# the proxy from its Service.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (include "qdrant.shepherd.name" $) "labels" .labels) | nindent 2 }}
spec:
  selector:
    {{- include "qdrant.monitor.selector" $ | nindent 4 }}
  endpoints:
    # Only these Services have a port with this name. Without a job of its own, each pod would count as two servers.
    {{- include "qdrant.monitor.shepherd" (dict "root" $ "job" (include "qdrant.shepherd.name" $)) | nindent 4 }}
{{- end }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if and .Values.shepherd.enabled .Values.metrics.enabled }}
# Serves the metrics of the whole cluster.
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "scraped" true "name" (include "qdrant.shepherd.name" .) "labels" (include "qdrant.shepherd.selectorLabels" . | fromYaml)) | nindent 2 }}
spec:
  clusterIP: None
  {{- include "qdrant.service.families" . | nindent 2 }}
  selector:
    {{- include "qdrant.shepherd.selectorLabels" . | nindent 4 }}
  ports:
    - {name: shepherd, port: 6338, targetPort: shepherd, protocol: TCP}
{{- end }}

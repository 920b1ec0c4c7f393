{{- include "qdrant.values" . -}}
{{- if include "qdrant.slo.enabled" . }}
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "scraped" true "name" (print (include "qdrant.fullname" .) "-slo") "labels" (include "qdrant.slo.selectorLabels" . | fromYaml)) | nindent 2 }}
spec:
  clusterIP: None
  {{- include "qdrant.service.families" . | nindent 2 }}
  selector:
    {{- include "qdrant.slo.selectorLabels" . | nindent 4 }}
  ports:
    - {name: shepherd, port: 6338, targetPort: shepherd, protocol: TCP}
{{- end }}

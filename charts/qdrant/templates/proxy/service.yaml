{{- include "qdrant.values" . -}}
{{- if .Values.proxy.enabled }}
# For clients of the proxy in the cluster, and for an Ingress and routes.
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "scraped" true "name" (include "qdrant.proxy.name" .) "labels" (include "qdrant.proxy.selectorLabels" . | fromYaml)) | nindent 2 }}
spec:
  {{- include "qdrant.service.families" . | nindent 2 }}
  {{- include "qdrant.entrance.affinity" . | nindent 2 }}
  selector:
    {{- include "qdrant.proxy.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" . "proxy" true) | nindent 4 }}
    {{- if include "qdrant.proxy.measured" . }}
    {{- /* Before 1.33, Kubernetes does not find the port of a native sidecar by its name. */}}
    - {name: shepherd, port: 6338, targetPort: 6338, protocol: TCP}
    {{- end }}
{{- end }}

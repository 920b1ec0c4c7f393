{{- include "qdrant.values" . -}}
{{- if include "qdrant.proxy.spreadsRequests" . }}
# A snapshot exists only on the server that created it, so the proxy sends all requests for snapshots to the first pod.
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.proxy.snapshots" .)) | nindent 2 }}
spec:
  {{- include "qdrant.service.families" . | nindent 2 }}
  # EKS lets the proxy reach a Service only if its selector has the labels that the network policy names.
  selector:
    {{- include "qdrant.selectorLabels" . | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ printf "%s-0" (include "qdrant.fullname" .) | quote }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" .) | nindent 4 }}
{{- end }}

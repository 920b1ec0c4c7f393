{{- include "qdrant.values" . -}}
# The addresses of the ready pods, for client-side load balancing (round_robin in gRPC).
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (printf "%s-clients" (include "qdrant.fullname" .)) "labels" (dict "app.kubernetes.io/component" "clients")) | nindent 2 }}
spec:
  clusterIP: None
  {{- include "qdrant.service.families" . | nindent 2 }}
  selector:
    {{- include "qdrant.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" .) | nindent 4 }}

{{- include "qdrant.values" . -}}
# Gives each peer a DNS name, even if the pod is not ready, because peers must find each other before they become ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "scraped" true "name" (include "qdrant.headless.name" .) "labels" (dict "app.kubernetes.io/component" "cluster-discovery")) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  {{- include "qdrant.service.families" . | nindent 2 }}
  selector:
    {{- include "qdrant.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" .) | nindent 4 }}
    {{- if .Values.cluster.enabled }}
    - {name: p2p, port: 6335, targetPort: p2p, protocol: TCP
      {{- with (include "qdrant.mesh.protocols" (dict "root" .) | fromJson).p2p }}, appProtocol: {{ . }}{{ end }}}
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - {name: metrics, port: 6336, targetPort: metrics, protocol: TCP}
    {{- if .Values.shepherd.enabled }}
    {{- /* Before 1.33, Kubernetes does not find the port of a native sidecar by its name. */}}
    - {name: shepherd, port: 6338, targetPort: 6338, protocol: TCP}
    {{- end }}
    {{- end }}

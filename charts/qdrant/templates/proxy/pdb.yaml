{{- include "qdrant.values" . -}}
{{- if and .Values.proxy.enabled .Values.podDisruptionBudget.enabled (gt (int .Values.proxy.replicas) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.proxy.name" .)) | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # it has no data
  selector:
    matchLabels:
      {{- include "qdrant.proxy.selectorLabels" . | nindent 6 }}
{{- end }}

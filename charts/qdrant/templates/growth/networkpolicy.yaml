{{- include "qdrant.values" . -}}
{{- if and (include "qdrant.growth.needed" .) .Values.networkPolicy.enabled }}
# The jobs only call the API server. In a namespace that denies everything else by default, they need this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.growth.metadata" . | nindent 2 }}
spec:
  {{- include "qdrant.helper.policy" (dict "root" . "labels" "qdrant.growth.labels") | nindent 2 }}
{{- end }}

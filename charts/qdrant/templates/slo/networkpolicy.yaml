{{- include "qdrant.values" . -}}
{{- if and (include "qdrant.slo.enabled" .) .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (print (include "qdrant.fullname" .) "-slo") "labels" (include "qdrant.slo.selectorLabels" . | fromYaml)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "qdrant.slo.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  {{- with .Values.networkPolicy.metrics }}
  ingress:
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {port: 6338, protocol: TCP}
  {{- end }}
  egress:
    {{- include "qdrant.commonEgress" . | nindent 4 }}
    - to:
        - podSelector:
            matchLabels:
              {{- include (eq (include "qdrant.slo.via" .) "proxy" | ternary "qdrant.proxy.selectorLabels" "qdrant.selectorLabels") . | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if and (include "qdrant.standby" .) .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.follow.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "qdrant.follow.selectorLabels" . | nindent 6 }}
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
    {{- include "qdrant.shepherd.serverEgress" . | nindent 4 }}
    {{- include "qdrant.standby.sourceEgress" . | nindent 4 }}
{{- end }}

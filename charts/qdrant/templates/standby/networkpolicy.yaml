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
    # A policy sees the port of the proxy's pod if the primary is in the same network.
    - ports:
        {{- range list (include "qdrant.standby.sourcePort" .) "6333" | uniq }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
      {{- with .Values.standby.egress }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}

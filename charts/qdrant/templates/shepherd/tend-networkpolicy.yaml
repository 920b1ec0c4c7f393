{{- include "qdrant.values" . -}}
{{- if and .Values.shepherd.enabled .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.name" .)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "qdrant.shepherd.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  {{- if and .Values.metrics.enabled .Values.networkPolicy.metrics }}
  ingress:
    - from:
        {{- toYaml .Values.networkPolicy.metrics | nindent 8 }}
      ports:
        - {port: 6338, protocol: TCP}
  {{- end }}
  egress:
    {{- include "qdrant.commonEgress" . | nindent 4 }}
    {{- include "qdrant.shepherd.serverEgress" . | nindent 4 }}
        {{- if .Values.audit.enabled }}
        - {port: 6338, protocol: TCP}
        {{- end }}
    {{- if include "qdrant.evictsProxies" . }}
    # The probes of the proxies.
    - to:
        - podSelector:
            matchLabels:
              {{- include "qdrant.proxy.selectorLabels" . | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
    {{- end }}
    {{- if .Values.backup.enabled }}
    {{- include "qdrant.backup.egress" . | nindent 4 }}
    {{- end }}
    {{- include "qdrant.shepherd.apiServerEgress" . | nindent 4 }}
{{- end }}

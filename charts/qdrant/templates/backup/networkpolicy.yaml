{{- include "qdrant.values" . -}}
{{- if .Values.networkPolicy.enabled }}
{{- range include "qdrant.backup.jobs" . | fromJsonArray }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" .name "namespace" .namespace) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- toYaml .labels | nindent 6 }}
  # Nothing connects to it.
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "qdrant.commonEgress" $ | nindent 4 }}
    {{- include "qdrant.backup.egress" $ | nindent 4 }}
    {{- if ne .command "verify" }}
    {{- include "qdrant.shepherd.apiServerEgress" $ | nindent 4 }}
    {{- end }}
    {{- if has .command (list "backup" "restore") }}
    {{- include "qdrant.shepherd.serverEgress" $ | nindent 4 }}
        {{- if and (eq .command "backup") (include "qdrant.backup.log" $) }}
        - {port: 6340, protocol: TCP}
        {{- end }}
    {{- end }}
{{- end }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if and .Values.proxy.enabled .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.proxy.name" .)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "qdrant.proxy.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  {{- $entrance := include "qdrant.networkPolicy.entrance" . }}
  {{- $scrapers := include "qdrant.proxy.measured" . | empty | ternary list .Values.networkPolicy.metrics }}
  {{- $probed := eq (include "qdrant.slo.via" .) "proxy" }}
  {{- if or $entrance $scrapers $probed (include "qdrant.evictsProxies" .) }}
  ingress:
    {{- with $entrance }}
    - from:
        {{- . | trim | nindent 8 }}
      ports:
        {{- include "qdrant.networkPolicy.clientPorts" $ | nindent 8 }}
    {{- end }}
    {{- if $probed }}
    {{- include "qdrant.slo.ingress" . | nindent 4 }}
    {{- end }}
    {{- if include "qdrant.evictsProxies" . }}
    # The probes of tend.
    - from:
        - podSelector:
            matchLabels:
              {{- include "qdrant.shepherd.selectorLabels" . | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
    {{- end }}
    {{- with $scrapers }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {port: 6338, protocol: TCP}
    {{- end }}
  {{- end }}
  egress:
    {{- include "qdrant.commonEgress" . | nindent 4 }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "qdrant.selectorLabels" . | nindent 14 }}
      ports:
        {{- include "qdrant.networkPolicy.clientPorts" $ | nindent 8 }}
        {{- if .Values.standby.role }}
        - {port: 6342, protocol: TCP}
        {{- end }}
    {{- if include "qdrant.standby.stepsDown" . }}
    {{- include "qdrant.standby.sourceEgress" . | nindent 4 }}
    {{- end }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if and .Values.helmTest.enabled .Values.networkPolicy.enabled (or .Values.shepherd.enabled (ne .Values.tls.mode "strict")) }}
# The pod of `helm test` connects to the servers. It is no hook, because a hook would only be deleted by the next test.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (printf "%s-test" (include "qdrant.fullname" .))) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "qdrant.test.labels" . | nindent 6 }}
  # Nothing connects to it.
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "qdrant.commonEgress" . | nindent 4 }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "qdrant.selectorLabels" . | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
{{- end }}

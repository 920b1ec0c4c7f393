{{- include "qdrant.values" . -}}
{{- if eq (toString .Values.mesh.provider) "istio" }}
{{- $services := list (include "qdrant.fullname" .) }}
{{- if and .Values.proxy.enabled .Values.service.sessionAffinity.enabled }}
{{- $services = concat $services (list (include "qdrant.proxy.name" .) (include "qdrant.proxy.upstream" .)) }}
{{- end }}
{{- range $services }}
---
# Istio ignores the session affinity of a Service. With this, a client reads its own writes, and finds its snapshots.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" .) | nindent 2 }}
spec:
  host: {{ include "qdrant.service.domain" (dict "root" $ "service" .) | quote }}
  trafficPolicy:
    loadBalancer:
      consistentHash: {useSourceIp: true}
{{- end }}
{{- end }}

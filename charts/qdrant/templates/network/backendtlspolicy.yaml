{{- include "qdrant.values" . -}}
{{- with .Values.gateway.backendTLSPolicy }}
{{- if and .enabled (include "qdrant.entrance.tls" $) }}
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (include "qdrant.fullname" $)) | nindent 2 }}
spec:
  targetRefs:
    - {group: "", kind: Service, name: {{ include "qdrant.entrance.name" $ | quote }}}
  validation:
    hostname: {{ .hostname | default (include "qdrant.service.domain" (dict "root" $ "service" (include "qdrant.fullname" $))) | quote }}
    {{- if or .caConfigMap (and $.Values.shepherd.enabled (not (include "qdrant.entrance.ownCertificate" $))) }}
    caCertificateRefs:
      - {group: "", kind: ConfigMap, name: {{ .caConfigMap | default (include "qdrant.tls.trustName" $) | quote }}}
    {{- else }}
    wellKnownCACertificates: System
    {{- end }}
{{- end }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if and (eq .Values.tls.mode "strict") (eq .Values.tls.issuer "certManager") }}
{{- $settings := .Values.tls.certManager }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.fullname" .)) | nindent 2 }}
spec:
  secretName: {{ include "qdrant.tls.sourceName" . | quote }}
  issuerRef: {name: {{ $settings.issuerName | quote }}, kind: {{ $settings.issuerKind }}, group: {{ $settings.issuerGroup | quote }}}
  duration: {{ include "qdrant.seconds" .Values.tls.lifetime }}s
  {{- with $settings.renewBeforePercentage }}
  renewBeforePercentage: {{ int . }}
  {{- else }}
  renewBefore: {{ include "qdrant.seconds" .Values.tls.renewBefore }}s
  {{- end }}
  {{- with $settings.commonName }}
  commonName: {{ . | quote }}
  {{- end }}
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  # Peers are clients of each other.
  usages: [digital signature, server auth, client auth]
  dnsNames:
    {{- $addresses := list }}
    {{- range include "qdrant.tls.names" . | fromYamlArray }}
    {{- if regexMatch `:|^[0-9]+(\.[0-9]+){3}$` . }}
    {{- $addresses = append $addresses . }}
    {{- else }}
    - {{ . | quote }}
    {{- end }}
    {{- end }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
{{- end }}

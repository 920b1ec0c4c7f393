{{- include "qdrant.values" . -}}
{{- if include "qdrant.tls.live" . }}
# The certificate that the pods mount. tend fills it from the Secret of the issuer, a new authority before its
# certificates. The manifest has no entries, so that an upgrade does not change them.
apiVersion: v1
kind: Secret
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.tls.secretName" .)) | nindent 2 }}
type: Opaque
{{- end }}

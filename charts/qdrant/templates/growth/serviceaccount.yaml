{{- include "qdrant.values" . -}}
{{- if include "qdrant.growth.needed" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "qdrant.growth.metadata" . | nindent 2 }}
automountServiceAccountToken: false
{{- end }}

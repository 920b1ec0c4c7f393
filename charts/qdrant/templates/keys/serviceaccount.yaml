{{- include "qdrant.values" . -}}
{{- if include "qdrant.keys.needed" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.keys.name" .) "annotations" (include "qdrant.keys.hook" -10 | fromYaml)) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}

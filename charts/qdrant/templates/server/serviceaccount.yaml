{{- include "qdrant.values" . -}}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.serviceAccount.name" .) "annotations" .Values.serviceAccount.annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}

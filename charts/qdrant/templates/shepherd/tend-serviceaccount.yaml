{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.name" .) "annotations" (and .Values.backup.enabled .Values.backup.serviceAccountAnnotations)) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}

{{- include "qdrant.values" . -}}
{{- if .Values.backup.enabled }}
# Permissions of the Jobs in this namespace: their lock, their reports, and Events about the StatefulSet.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.backup.name" .)) | nindent 2 }}
rules:
  {{- include "qdrant.backup.rules" (dict "root" . "name" (include "qdrant.backup.name" .)) | nindent 2 }}
{{- end }}

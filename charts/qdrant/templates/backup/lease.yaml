{{- include "qdrant.values" . -}}
{{- if .Values.backup.enabled }}
# Admits one backup, restore or prune at a time.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.backup.name" .)) | nindent 2 }}
{{- end }}

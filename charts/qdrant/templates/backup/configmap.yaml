{{- include "qdrant.values" . -}}
{{- if .Values.backup.enabled }}
# The last backup, restore and prune write their progress and their result here, and tend exports them as metrics.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.backup.name" .)) | nindent 2 }}
{{- end }}

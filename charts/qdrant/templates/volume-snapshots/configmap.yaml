{{- include "qdrant.values" . -}}
{{- if .Values.volumeSnapshots.enabled }}
# The Job writes its progress and its result here, and tend exports them as metrics.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.volumeSnapshots.name" .)) | nindent 2 }}
{{- end }}

{{- include "qdrant.values" . -}}
{{- if .Values.volumeSnapshots.enabled }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.volumeSnapshots.name" .)) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}

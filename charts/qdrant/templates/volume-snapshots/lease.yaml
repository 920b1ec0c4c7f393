{{- include "qdrant.values" . -}}
{{- if .Values.volumeSnapshots.enabled }}
# Admits one Job for volume snapshots at a time.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.volumeSnapshots.name" .)) | nindent 2 }}
{{- end }}

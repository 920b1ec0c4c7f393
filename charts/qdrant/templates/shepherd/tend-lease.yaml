{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
# The leader Lease: only its holder acts.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.name" .)) | nindent 2 }}
{{- end }}

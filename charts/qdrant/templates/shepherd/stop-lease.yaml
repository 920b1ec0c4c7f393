{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
# The stop permit, which lets one pod stop at a time. The chart creates it, so that pods need no permission to create
# Leases.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.permit.name" .)) | nindent 2 }}
{{- end }}

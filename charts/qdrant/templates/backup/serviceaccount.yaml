{{- include "qdrant.values" . -}}
{{- range include "qdrant.backup.jobs" . | fromJsonArray }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" .name "namespace" .namespace "annotations" .values.serviceAccountAnnotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}

{{- include "qdrant.values" . -}}
{{- if .Values.backup.enabled }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.backup.name" .)) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "qdrant.backup.name" . | quote }}
subjects:
  {{- range include "qdrant.backup.jobs" . | fromJsonArray }}
  {{- if ne .command "verify" }}
  - {kind: ServiceAccount, name: {{ .name | quote }}, namespace: {{ .namespace | quote }}}
  {{- end }}
  {{- end }}
{{- end }}

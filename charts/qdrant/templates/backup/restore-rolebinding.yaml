{{- include "qdrant.values" . -}}
{{- if .Values.backup.enabled }}
{{- $name := printf "%s-restore" (include "qdrant.backup.namePrefix" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" $name) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name | quote }}
subjects:
  - {kind: ServiceAccount, name: {{ $name | quote }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}

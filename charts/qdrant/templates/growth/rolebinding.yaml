{{- include "qdrant.values" . -}}
{{- if include "qdrant.growth.needed" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "qdrant.growth.metadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "qdrant.growth.name" . | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "qdrant.growth.name" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}

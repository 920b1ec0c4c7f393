{{- include "qdrant.values" . -}}
{{- if include "qdrant.keys.needed" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.keys.name" .) "annotations" (include "qdrant.keys.hook" -10 | fromYaml)) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "qdrant.keys.name" . | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "qdrant.keys.name" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}

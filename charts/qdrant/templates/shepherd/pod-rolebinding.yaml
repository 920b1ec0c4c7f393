{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.pod.name" .)) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "qdrant.shepherd.pod.name" . | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "qdrant.serviceAccount.name" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}

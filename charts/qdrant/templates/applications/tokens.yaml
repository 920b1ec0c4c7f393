{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
{{- range $token, $declared := include "qdrant.tokens" . | fromJson }}
{{- $name := printf "%s-token-%s" (include "qdrant.fullname" $) $token }}
{{- $metadata := include "qdrant.metadata" (dict "root" $ "name" $name "namespace" $declared.namespace) | nindent 2 }}
---
# tend writes the entry `token`. The manifest has no entries, so that an upgrade does not change them.
apiVersion: v1
kind: Secret
metadata:
  {{- $metadata }}
type: Opaque
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $metadata }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name | quote }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- $metadata }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "qdrant.shepherd.name" $ | quote }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}

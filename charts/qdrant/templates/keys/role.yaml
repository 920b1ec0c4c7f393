{{- include "qdrant.values" . -}}
{{- if include "qdrant.keys.needed" . }}
# The job can check whether its Secrets exist, and create them. It cannot change any Secret. RBAC cannot limit `create` to
# a name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.keys.name" .) "annotations" (include "qdrant.keys.hook" -10 | fromYaml)) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      {{- if .Values.auth.generate }}
      - {{ include "qdrant.keys.name" . | quote }}
      {{- end }}
      {{- if include "qdrant.tls.own" . }}
      - {{ include "qdrant.tls.secretName" . | quote }}
      - {{ include "qdrant.tls.authorityName" . | quote }}
      {{- end }}
    verbs: [get]
{{- end }}

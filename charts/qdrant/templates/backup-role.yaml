{{- if .Values.backup.enabled }}
# Permissions of the Jobs in this namespace: their lock, their reports, and Events about the StatefulSet.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.backup.name" .)) | nindent 2 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "qdrant.backup.name" . | quote }}]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "qdrant.backup.name" . | quote }}]
    verbs: [get, update]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "qdrant.fullname" . | quote }}]
    verbs: [get]
  # Of a Role, this is its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
{{- end }}

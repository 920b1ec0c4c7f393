{{- include "qdrant.values" . -}}
{{- if include "qdrant.growth.needed" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.growth.metadata" . | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "qdrant.fullname" . | quote }}]
    verbs: [get, patch, delete]
  # RBAC cannot limit `create` to a name.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [create]
  # Of a Role, this is its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, resourcequotas]
    verbs: [list]
  # For dry runs, which show whether a claim can grow.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "qdrant.shepherd.claimNames" . | nindent 6 }}
    verbs: [patch]
{{- end }}

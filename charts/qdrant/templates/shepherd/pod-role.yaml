{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
# Permissions of `shepherd start` and `shepherd watch`: read the StatefulSet, its pods and claims, annotate the claims,
# hold the stop permit, and read which entries of the consensus to skip. All rules list names, so that they do not apply
# to other releases.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.pod.name" .)) | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "qdrant.fullname" . | quote }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "qdrant.shepherd.ordinalNames" (dict "root" . "prefix" "") | nindent 6 }}
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "qdrant.shepherd.ordinalNames" (dict "root" . "prefix" "qdrant-storage-") | nindent 6 }}
    verbs: [get, patch]
  # To detect that the namespace is being deleted. A Role allows this for its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "qdrant.shepherd.permit.name" . | quote }}]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "qdrant.shepherd.name" . | quote }}]
    verbs: [get]
{{- end }}

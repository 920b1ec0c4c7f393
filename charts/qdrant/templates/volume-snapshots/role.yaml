{{- include "qdrant.values" . -}}
{{- if .Values.volumeSnapshots.enabled }}
# RBAC cannot select by labels, so the Job could delete all VolumeSnapshots of the namespace. tend can only list them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.volumeSnapshots.name" .)) | nindent 2 }}
rules:
  {{- include "qdrant.backup.rules" (dict "root" . "name" (include "qdrant.volumeSnapshots.name" .)) | nindent 2 }}
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [create, list, patch, delete]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "qdrant.shepherd.name" . | quote }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "qdrant.shepherd.ordinalNames" (dict "root" . "prefix" "qdrant-storage-") | nindent 6 }}
    verbs: [get]
{{- end }}

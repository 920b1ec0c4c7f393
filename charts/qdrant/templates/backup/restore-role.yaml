{{- include "qdrant.values" . -}}
{{- if .Values.backup.enabled }}
{{- $name := printf "%s-restore" (include "qdrant.backup.namePrefix" .) }}
# A restore reads the free space that the sidecars write on the claims.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" $name) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "qdrant.shepherd.ordinalNames" (dict "root" . "prefix" "qdrant-storage-") | nindent 6 }}
    verbs: [get]
{{- end }}

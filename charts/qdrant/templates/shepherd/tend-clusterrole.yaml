{{- include "qdrant.values" . -}}
{{- if and .Values.shepherd.enabled (or .Values.rebalance.readNodeZones .Values.recovery.replaceLostNodes) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (printf "%s.%s" .Release.Namespace (include "qdrant.shepherd.name" .)) "namespaced" false) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  {{- if .Values.recovery.replaceLostNodes }}
  # To find the node of a local volume.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  {{- end }}
{{- end }}

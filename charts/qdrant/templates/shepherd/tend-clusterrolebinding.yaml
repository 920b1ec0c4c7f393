{{- include "qdrant.values" . -}}
{{- if and .Values.shepherd.enabled (or .Values.rebalance.readNodeZones .Values.recovery.replaceLostNodes) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (printf "%s.%s" .Release.Namespace (include "qdrant.shepherd.name" .)) "namespaced" false) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .Release.Namespace }}.{{ include "qdrant.shepherd.name" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "qdrant.shepherd.name" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}

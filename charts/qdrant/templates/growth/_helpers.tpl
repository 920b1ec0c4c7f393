{{/*
The hook jobs that change the claim templates of the StatefulSet. All of their objects are hooks, so the permission to replace
the StatefulSet exists only while they run.
*/}}

{{/* Not empty if the release has these hooks. */}}
{{- define "qdrant.growth.needed" -}}
{{- if and .Values.shepherd.enabled .Values.persistence.growth.enabled }}true{{ end }}
{{- end }}

{{- define "qdrant.growth.name" -}}
{{ include "qdrant.fullname" . }}-growth
{{- end }}

{{- define "qdrant.growth.labels" -}}
app: {{ include "qdrant.name" . }}-growth
app.kubernetes.io/name: {{ include "qdrant.name" . }}-growth
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The metadata of the objects that both jobs need. */}}
{{- define "qdrant.growth.metadata" -}}
{{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.growth.name" .) "annotations" (dict
  "helm.sh/hook" "pre-upgrade,pre-rollback"
  "helm.sh/hook-weight" "-10"
  "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded")) }}
{{- end }}

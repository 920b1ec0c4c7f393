{{/* The name of the CronJob for volume snapshots, and of its account, Lease and ConfigMap. */}}
{{- define "qdrant.volumeSnapshots.name" -}}
{{ include "qdrant.backup.namePrefix" . }}-volumes
{{- end }}

{{- define "qdrant.volumeSnapshots.labels" -}}
app: {{ include "qdrant.name" . }}-volumes
app.kubernetes.io/name: {{ include "qdrant.name" . }}-volumes
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

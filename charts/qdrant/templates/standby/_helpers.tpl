{{/*
A release that is one of a pair of regions.
*/}}

{{/* Not empty on a standby. */}}
{{- define "qdrant.standby" -}}
{{- if eq (toString .Values.standby.role) "standby" }}true{{ end }}
{{- end }}

{{- define "qdrant.follow.selectorLabels" -}}
app: {{ include "qdrant.name" . }}-follow
app.kubernetes.io/name: {{ include "qdrant.name" . }}-follow
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "qdrant.follow.metadata" -}}
{{- include "qdrant.metadata" (dict "root" . "name" (print (include "qdrant.fullname" .) "-follow") "labels" (include "qdrant.follow.selectorLabels" . | fromYaml)) }}
{{- end }}

{{- define "qdrant.standby.sourcePort" -}}
{{- $source := toString .Values.standby.source | trimSuffix "/" }}
{{- regexFind ":[0-9]+$" $source | trimPrefix ":" | default (hasPrefix "https:" $source | ternary 443 80) }}
{{- end }}

{{/* The init container that keeps the proxy of a primary from passing writes to copies. nginx does not mount its API key. */}}
{{- define "qdrant.standby.gate" -}}
- name: shepherd-await-promotion
  image: {{ include "qdrant.shepherd.image" . | quote }}
  imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
  args: [await-promotion]
  env:
    {{- include "qdrant.shepherd.env" . | nindent 4 }}
  resources:
    {{- include "qdrant.resources" .Values.shepherd.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  {{- with include "qdrant.shepherd.peerMounts" . }}
  volumeMounts:
    {{- . | trim | nindent 4 }}
  {{- end }}
{{- end }}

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

{{- define "qdrant.standby.rpo" -}}
{{- .Values.standby.rpo | default (printf "%dms" (include "qdrant.milliseconds" .Values.standby.interval | int64 | mul 5 | max 60000)) }}
{{- end }}

{{- define "qdrant.standby.sourceEgress" -}}
# The other region. A policy sees the port of its proxy's pod if that is in the same network.
- ports:
    {{- range list (include "qdrant.standby.sourcePort" .) "6333" | uniq }}
    - {port: {{ . }}, protocol: TCP}
    {{- end }}
  {{- with .Values.standby.egress }}
  to:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* How to reach the other region. The files are those of qdrant.standby.sourceFiles. */}}
{{- define "qdrant.standby.sourceEnv" -}}
- {name: SHEPHERD_SOURCE, value: {{ .Values.standby.source | quote }}}
{{- if .Values.standby.caConfigMap }}
- {name: SHEPHERD_SOURCE_CA_FILE, value: /qdrant/follow/ca.crt}
{{- end }}
{{- if .Values.standby.existingSecret }}
- {name: SHEPHERD_SOURCE_API_KEY_FILE, value: /qdrant/follow/api-key}
{{- end }}
{{- end }}

{{/* The sources of a projected volume. The proxy of a primary must start without them. */}}
{{- define "qdrant.standby.sourceFiles" -}}
{{- $optional := include "qdrant.standby" . | empty }}
{{- with .Values.standby.caConfigMap }}
- configMap:
    name: {{ . | quote }}
    items: [{key: ca.crt, path: ca.crt}]
    {{- if $optional }}
    optional: true
    {{- end }}
{{- end }}
{{- with .Values.standby.existingSecret }}
- secret:
    name: {{ . | quote }}
    items: [{key: api-key, path: api-key}]
    {{- if $optional }}
    optional: true
    {{- end }}
{{- end }}
{{- end }}

{{/* Not empty on a primary that can see whether the other region was promoted. */}}
{{- define "qdrant.standby.stepsDown" -}}
{{- if and (eq (toString .Values.standby.role) "primary") .Values.standby.source }}true{{ end }}
{{- end }}

{{/* The file by which watch-term tells the proxy's metrics that the other region answers. */}}
{{- define "qdrant.standby.askedEnv" -}}
- {name: SHEPHERD_ASKED_FILE, value: /shared/other-region-asked}
{{- end }}

{{/*
The containers that keep the proxy of a primary from passing writes: the first while the cluster has copies, and both after the
other region was promoted. nginx does not mount their API key.
*/}}
{{- define "qdrant.standby.gate" -}}
{{- $stepsDown := include "qdrant.standby.stepsDown" . }}
{{- $mounts := include "qdrant.shepherd.peerMounts" . | trim }}
{{- range $stepsDown | empty | ternary (list "await-promotion") (list "await-promotion" "watch-term") }}
- name: shepherd-{{ . }}
  image: {{ include "qdrant.shepherd.image" $ | quote }}
  imagePullPolicy: {{ $.Values.shepherd.image.pullPolicy }}
  {{- if eq . "watch-term" }}
  restartPolicy: Always
  {{- end }}
  args: [{{ . }}]
  env:
    {{- include "qdrant.shepherd.env" $ | nindent 4 }}
    {{- if $stepsDown }}
    {{- include "qdrant.standby.sourceEnv" $ | nindent 4 }}
    {{- end }}
    {{- if eq . "watch-term" }}
    {{- include "qdrant.standby.askedEnv" $ | nindent 4 }}
    {{- end }}
  resources:
    {{- include "qdrant.resources" $.Values.shepherd.resources | nindent 4 }}
  securityContext:
    {{- toYaml $.Values.securityContext | nindent 4 }}
  {{- if or $mounts $stepsDown }}
  volumeMounts:
    {{- with $mounts }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- if $stepsDown }}
    - {name: tmp, mountPath: /shared}
    {{- if include "qdrant.standby.sourceFiles" $ }}
    - {name: follow, mountPath: /qdrant/follow, readOnly: true}
    {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Declared collections, aliases and tokens, and the audit log.
*/}}

{{/* The tokens as JSON, with the probe's, and without those that a later values file has set to null. */}}
{{- define "qdrant.tokens" -}}
{{- $tokens := dict -}}
{{- range $name, $token := .Values.auth.tokens -}}
{{- if kindIs "map" $token }}{{ $_ := set $tokens $name $token }}{{ end -}}
{{- end -}}
{{- if and (include "qdrant.slo.enabled" .) (include "qdrant.auth.secretName" .) -}}
{{- $access := dict -}}
{{- range include "qdrant.slo.collections" . | fromJson | keys }}{{ $_ := set $access . "read" }}{{ end -}}
{{- $_ := set $tokens "slo-probe" (dict "collections" $access) -}}
{{- end -}}
{{- toJson $tokens -}}
{{- end }}

{{/* The file that tend reads. Empty if nothing is declared. */}}
{{- define "qdrant.declarations" -}}
{{- $tokens := include "qdrant.tokens" . | fromJson -}}
{{- if or .Values.collections .Values.aliases $tokens -}}
{{- dict "collections" .Values.collections "aliases" .Values.aliases "auth" (dict "tokens" $tokens) | toPrettyJson -}}
{{- end -}}
{{- end }}

{{/* Its key in the ConfigMap. The checksum restarts tend, and keeps the new pod from mounting the old file. */}}
{{- define "qdrant.declarations.key" -}}
values-{{ include "qdrant.declarations" . | sha256sum | trunc 12 }}.json
{{- end }}

{{- define "qdrant.audit.directory" -}}
{{- .Values.persistence.audit.enabled | ternary "/qdrant/audit" "/qdrant/storage/audit" -}}
{{- end }}

{{- define "qdrant.audit.env" -}}
- {name: SHEPHERD_AUDIT_DIRECTORY, value: {{ include "qdrant.audit.directory" . }}}
- {name: SHEPHERD_AUDIT_SHIP, value: {{ .Values.audit.ship.enabled | quote }}}
{{- end }}

{{/* A native sidecar ends after the server, so it ships the last lines. */}}
{{- define "qdrant.audit.container" -}}
- name: shepherd-audit
  image: {{ include "qdrant.shepherd.image" . | quote }}
  imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
  restartPolicy: Always
  args: [ship-audit]
  env:
    {{- include "qdrant.audit.env" . | nindent 4 }}
    - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: SHEPHERD_READS, value: {{ .Values.audit.ship.reads | quote }}}
    - {name: SHEPHERD_MAX_SIZE, value: {{ .Values.audit.maxSize | default 0 | quote }}}
  resources:
    {{- include "qdrant.resources" .Values.shepherd.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  volumeMounts:
    {{- if .Values.persistence.audit.enabled }}
    - {name: qdrant-audit, mountPath: /qdrant/audit}
    {{- else }}
    - {name: qdrant-storage, mountPath: /qdrant/storage}
    {{- end }}
{{- end }}

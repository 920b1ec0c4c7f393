{{/*
The probe of the service level objectives.
*/}}

{{/* The objectives as JSON, without those that a later values file has set to null. */}}
{{- define "qdrant.slo.collections" -}}
{{- $collections := dict -}}
{{- range $name, $objectives := .Values.slo.collections -}}
{{- if kindIs "map" $objectives }}{{ $_ := set $collections $name $objectives }}{{ end -}}
{{- end -}}
{{- toJson $collections -}}
{{- end }}

{{/* Not empty if there is a probe. */}}
{{- define "qdrant.slo.enabled" -}}
{{- if and .Values.shepherd.enabled (include "qdrant.slo.collections" . | fromJson) }}true{{ end }}
{{- end }}

{{- define "qdrant.slo.selectorLabels" -}}
app: {{ include "qdrant.name" . }}-slo
app.kubernetes.io/name: {{ include "qdrant.name" . }}-slo
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/*
What the probe connects to: "proxy" or "servers", or empty without a probe. It takes the way of the clients, but it neither
speaks the PROXY protocol nor knows the names in a certificate of the user, and it avoids plain text where it can.
*/}}
{{- define "qdrant.slo.via" -}}
{{- if include "qdrant.slo.enabled" . }}
{{- $plainBesideTLS := and (eq .Values.tls.mode "strict") (not (include "qdrant.entrance.tls" .)) }}
{{- with .Values.proxy }}{{ if and .enabled (or .only (not $plainBesideTLS)) (not .proxyProtocol) (not .tls.existingSecret) }}proxy{{ else }}servers{{ end }}{{ end }}
{{- end }}
{{- end }}

{{- define "qdrant.slo.url" -}}
{{- $scheme := include "qdrant.scheme" . }}
{{- $service := include "qdrant.fullname" . }}
{{- if eq (include "qdrant.slo.via" .) "proxy" }}
{{- $scheme = include "qdrant.entrance.tls" . | empty | ternary "http" "https" }}
{{- $service = include "qdrant.proxy.name" . }}
{{- end }}
{{- $scheme }}://{{ include "qdrant.service.domain" (dict "root" . "service" $service "namespace" "$(SHEPHERD_NAMESPACE)") }}:6333
{{- end }}

{{/* The ingress rule that admits the probe. */}}
{{- define "qdrant.slo.ingress" -}}
- from:
    - podSelector:
        matchLabels:
          {{- include "qdrant.slo.selectorLabels" . | nindent 10 }}
  ports:
    - {port: 6333, protocol: TCP}
{{- end }}

{{/* The key in the ConfigMap. The checksum restarts the probe. */}}
{{- define "qdrant.slo.key" -}}
values-{{ include "qdrant.slo.collections" . | sha256sum | trunc 12 }}.json
{{- end }}

{{/* The Secret that the issuer writes. */}}
{{- define "qdrant.tls.sourceName" -}}
{{- if eq .Values.tls.issuer "secret" }}
{{- .Values.tls.existingSecret }}
{{- else }}
{{- include "qdrant.fullname" . }}-tls
{{- end }}
{{- end }}

{{/* Not empty if shepherd issues the certificate. */}}
{{- define "qdrant.tls.own" -}}
{{- if and (eq .Values.tls.mode "strict") (eq .Values.tls.issuer "shepherd") }}true{{ end }}
{{- end }}

{{/* The Secret with the key of shepherd's authority. */}}
{{- define "qdrant.tls.authorityName" -}}
{{ include "qdrant.fullname" . }}-authority
{{- end }}

{{/* The names of the servers' certificate, as a list: those of the pods, of the Services for clients, and tls.extraNames. */}}
{{- define "qdrant.tls.names" -}}
- {{ printf "*.%s" (include "qdrant.headless.domain" (dict "root" .)) | quote }}
{{- range $suffix := include "qdrant.proxy.tls.shared" . | empty | ternary list (list "-proxy" "-lb") | concat (list "" "-clients") }}
{{- $service := print (include "qdrant.fullname" $) $suffix }}
- {{ include "qdrant.service.domain" (dict "root" $ "service" $service) | quote }}
- {{ printf "%s.%s.svc" $service $.Release.Namespace | quote }}
- {{ printf "%s.%s" $service $.Release.Namespace | quote }}
- {{ $service | quote }}
{{- end }}
{{- range .Values.tls.extraNames }}
- {{ . | quote }}
{{- end }}
{{- end }}

{{/* What shepherd needs to issue the certificate. */}}
{{- define "qdrant.tls.env" -}}
- {name: SHEPHERD_TLS_SECRET, value: {{ include "qdrant.tls.secretName" . | quote }}}
- {name: SHEPHERD_AUTHORITY_SECRET, value: {{ include "qdrant.tls.authorityName" . | quote }}}
- {name: SHEPHERD_TLS_NAMES, value: {{ include "qdrant.tls.names" . | fromYamlArray | join "," | quote }}}
- {name: SHEPHERD_TLS_LIFETIME, value: {{ include "qdrant.seconds" .Values.tls.lifetime }}s}
- {name: SHEPHERD_TLS_RENEW_BEFORE, value: {{ include "qdrant.seconds" .Values.tls.renewBefore }}s}
{{- end }}

{{/* Not empty if shepherd passes the certificate of another issuer on to the pods (docs/adr/0008-live-secret.md). */}}
{{- define "qdrant.tls.live" -}}
{{- if and (eq .Values.tls.mode "strict") .Values.shepherd.enabled (ne .Values.tls.issuer "shepherd") }}true{{ end }}
{{- end }}

{{/* The Secret that the pods mount. */}}
{{- define "qdrant.tls.secretName" -}}
{{- if include "qdrant.tls.live" . }}
{{- include "qdrant.fullname" . }}-tls-live
{{- else }}
{{- include "qdrant.tls.sourceName" . }}
{{- end }}
{{- end }}

{{/* The ConfigMap with the authorities for clients. */}}
{{- define "qdrant.tls.trustName" -}}
{{ include "qdrant.fullname" . }}-trust
{{- end }}

{{/* What tend needs for the certificates, with any issuer. */}}
{{- define "qdrant.tls.tendEnv" -}}
- {name: SHEPHERD_TRUST_CONFIGMAP, value: {{ include "qdrant.tls.trustName" . | quote }}}
{{- if include "qdrant.tls.own" . }}
{{ include "qdrant.tls.env" . }}
{{- else }}
- {name: SHEPHERD_TLS_SECRET, value: {{ include "qdrant.tls.secretName" . | quote }}}
- {name: SHEPHERD_ISSUER_SECRET, value: {{ include "qdrant.tls.sourceName" . | quote }}}
{{- if .Values.proxy.enabled }}
- {name: SHEPHERD_TLS_NAMES, value: {{ include "qdrant.service.domain" (dict "root" . "service" (include "qdrant.fullname" .)) | quote }}}
{{- end }}
- {name: SHEPHERD_TLS_CERT_ENTRY, value: {{ .Values.tls.certKey | quote }}}
- {name: SHEPHERD_TLS_KEY_ENTRY, value: {{ .Values.tls.keyKey | quote }}}
- {name: SHEPHERD_TLS_CA_ENTRY, value: {{ .Values.tls.caKey | quote }}}
- {name: SHEPHERD_TLS_PEERS, value: {{ .Values.tls.p2p | quote }}}
- {name: SHEPHERD_TLS_CLIENT_DELAY, value: {{ include "qdrant.seconds" .Values.tls.clientDelay }}s}
{{- end }}
{{- end }}

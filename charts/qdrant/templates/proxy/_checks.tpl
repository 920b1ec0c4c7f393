{{/*
The checks of the proxy: shepherd looks at the cluster before the requests that Qdrant would answer with wrong data.
*/}}

{{/* Whether shepherd checks requests beside nginx: "true", or empty. */}}
{{- define "qdrant.proxy.checked" -}}
{{- if and .Values.proxy.enabled .Values.shepherd.enabled -}}true{{- end -}}
{{- end }}

{{/* As a native sidecar, it starts before nginx, and ends after the last request. It gets no API key. */}}
{{- define "qdrant.proxy.checksContainer" -}}
- name: shepherd-proxy-checks
  image: {{ include "qdrant.shepherd.image" . | quote }}
  imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
  restartPolicy: Always
  args: [proxy-checks]
  env:
    - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
    - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.logLevel | quote }}}
    - {name: SHEPHERD_SERVICE, value: {{ include "qdrant.proxy.upstream" . | quote }}}
    {{- if include "qdrant.proxy.spreadsRequests" . }}
    - {name: SHEPHERD_SNAPSHOTS_SERVICE, value: {{ include "qdrant.proxy.snapshots" . | quote }}}
    {{- end }}
    {{- if eq .Values.tls.mode "strict" }}
    - {name: SHEPHERD_CA_FILE, value: /authorities/ca.crt}
    - {name: SHEPHERD_SERVER_NAME, value: {{ include "qdrant.service.domain" (dict "root" . "service" (include "qdrant.fullname" .)) | quote }}}
    {{- end }}
  resources:
    {{- include "qdrant.resources" .Values.shepherd.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  {{- if eq .Values.tls.mode "strict" }}
  volumeMounts:
    - {name: servers, mountPath: /authorities, readOnly: true}
  {{- end }}
{{- end }}

{{/*
For a location of gRPC, with the name of the status for a sidecar that does not answer. An error_page removes all that it would inherit.
*/}}
{{- define "qdrant.proxy.toChecks" -}}
error_page 429 =200 /status/8;
error_page 408 504 =200 /status/4;
error_page 500 502 503 =200 /status/{{ . }};
grpc_pass grpc://checks;
{{- end }}

{{/* The same for a call whose check the client may skip. */}}
{{- define "qdrant.proxy.checkCall" -}}
if ($http_x_skip_checks != true) {
    {{- include "qdrant.proxy.toChecks" "unchecked" | nindent 4 }}
}
{{- end }}

{{/*
Whether the peers ask each other for the API key. A peer that asks refuses one without that key, which splits the cluster.
*/}}

{{/* Where the container with these variables takes its API key from, as JSON. Empty if it has none. */}}
{{- define "qdrant.apiKeyOf" -}}
{{- $source := "" -}}
{{- range . -}}
{{- if eq (toString .name) "QDRANT__SERVICE__API_KEY" -}}
{{- $source = or .value .valueFrom | empty | ternary "" (toJson (or .valueFrom .value)) -}}
{{- end -}}
{{- end -}}
{{- $source -}}
{{- end }}

{{/* The same for the new servers. A read-only key does not count, because peers do not send it. */}}
{{- define "qdrant.apiKeySource" -}}
{{- include "qdrant.apiKeyOf" (include "qdrant.pod.env" . | fromYamlArray) -}}
{{- end }}

{{/* Not empty if a new server would run beside one of the running ones. */}}
{{- define "qdrant.hasOtherPeers" -}}
{{- $pods := include "qdrant.livePods" . | fromJsonArray | len -}}
{{- if or (gt $pods 1) (and $pods (gt (include "qdrant.peers" . | int) 1)) }}true{{ end -}}
{{- end }}

{{/* Not empty if they ask. A release that does so goes on with it, also with another Secret. */}}
{{- define "qdrant.enforcesInternalAuth" -}}
{{- if not (hasKey . "EnforcesInternalAuth") -}}
{{- $enforces := .Values.auth.enforceInternal -}}
{{- if kindIs "invalid" $enforces -}}
{{- $source := include "qdrant.apiKeySource" . -}}
{{- $enforces = ne $source "" -}}
{{- $enforced := include "qdrant.config.live" . | fromYaml | dig "service" "enforce_internal_auth" false -}}
{{- if and $enforces .Release.IsUpgrade (not $enforced) (include "qdrant.hasOtherPeers" .) -}}
{{- range include "qdrant.livePods" . | fromJsonArray -}}
{{- $hasKey := false -}}
{{- range .spec.containers -}}
{{- if eq (include "qdrant.apiKeyOf" .env) $source }}{{ $hasKey = true }}{{ end -}}
{{- end -}}
{{- $enforces = and $enforces $hasKey -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $_ := set . "EnforcesInternalAuth" $enforces -}}
{{- end -}}
{{- if .EnforcesInternalAuth }}true{{ end -}}
{{- end }}

{{/*
What recovery.bySidecar turns on.
*/}}

{{/* The method of the automatic transfers, if the values choose one. */}}
{{- define "qdrant.transferMethod" -}}
{{- $method := "" -}}
{{- $storage := get (.Values.config | default dict) "storage" -}}
{{- if kindIs "map" $storage }}{{ $method = $storage.shard_transfer_method | default "" }}{{ end -}}
{{- range .Values.extraEnv -}}
{{- if eq (.name | toString | upper) "QDRANT__STORAGE__SHARD_TRANSFER_METHOD" }}{{ $method = .value | default "unknown" }}{{ end -}}
{{- end -}}
{{- $method -}}
{{- end }}

{{/*
Not empty if the sidecars start the recoveries. They ask for deltas, and use the calls between the peers. So another method leaves
the recoveries to the servers, and so does a later minor version, which may lack those calls.
*/}}
{{- define "qdrant.sidecarsRecover" -}}
{{- $deltas := has (include "qdrant.transferMethod" .) (list "" "wal_delta") -}}
{{- if and .Values.shepherd.enabled .Values.recovery.bySidecar $deltas (not (include "qdrant.untestedMinor" .)) }}true{{ end }}
{{- end }}

{{- define "qdrant.validate.recovery" -}}
{{- $v := .Values -}}
{{- $limits := list -}}
{{- if $v.performance.incomingShardTransfersLimit -}}
{{- $limits = append $limits "performance.incomingShardTransfersLimit" -}}
{{- end -}}
{{- if contains `"incoming_shard_transfers_limit":` (toJson $v.config) -}}
{{- $limits = append $limits "config.storage.performance.incoming_shard_transfers_limit" -}}
{{- end -}}
{{- range $v.extraEnv -}}
{{- if eq (.name | toString | upper) "QDRANT__STORAGE__PERFORMANCE__INCOMING_SHARD_TRANSFERS_LIMIT" -}}
{{- $limits = append $limits (printf "extraEnv (%s)" .name) -}}
{{- end -}}
{{- end -}}
{{- $wrong := list -}}
{{- range include "qdrant.sidecarsRecover" . | empty | ternary list $limits -}}
{{- $wrong = append $wrong (printf "%s: with recovery.bySidecar, the server starts no recovery; remove the limit, or set recovery.bySidecar=false" .) -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}

{{/*
Warnings about declarations, for the notes. They refuse nothing: shepherd reports a wrong declaration, and carries out the
others. Each template prints one line for each warning.
*/}}
{{- define "qdrant.declarations.warnings" -}}
{{- $rules := .Files.Get "declarations.json" | fromJson -}}
{{- range $name, $collection := .Values.collections -}}
{{- range $key, $shape := $rules -}}
{{- include "qdrant.declarations.check" (dict "shape" $shape "path" (printf "collections.%s.%s" $name $key) "value" (index ($collection | default dict) $key)) -}}
{{- end -}}
{{- with get ($collection | default dict) "config" -}}
{{- include "qdrant.declarations.factors" (dict "root" $ "path" (printf "collections.%s.config" $name) "config" .) -}}
{{- end -}}
{{- end -}}
{{- range $path, $value := dict "collections" .Values.collections "aliases" .Values.aliases "auth.tokens" .Values.auth.tokens "slo.collections" .Values.slo.collections -}}
{{- include "qdrant.declarations.names" (dict "path" $path "value" $value) -}}
{{- end -}}
{{- end }}

{{/* Applies a shape of internal/shepherd/declaration, from which `make generate` writes declarations.json. */}}
{{- define "qdrant.declarations.check" -}}
{{- $shape := .shape -}}
{{- $value := .value -}}
{{- $text := kindIs "string" $value | ternary $value (toJson $value) -}}
{{- $kind := $shape.kind | default "" -}}
{{- if or (kindIs "invalid" $value) (not $kind) -}}
{{- else if eq $kind "scalar" -}}
{{- if or (not (regexMatch $shape.pattern $text)) (and $shape.most (gt (float64 $text) $shape.most)) }}{{ printf "%s: is %s; set %s\n" .path $text $shape.advice }}{{ end -}}
{{- else if eq $kind "index" -}}
{{- $params := kindIs "map" $value | ternary $value (dict "type" $value) -}}
{{- with get $shape.nested (toString $params.type) -}}
{{- include "qdrant.declarations.check" (dict "shape" . "path" $.path "value" $params) -}}
{{- else -}}
{{- printf "%s: has no known type; use one of %s\n" .path (join ", " $shape.known) -}}
{{- end -}}
{{- else if kindIs "map" $value -}}
{{- include "qdrant.declarations.members" . -}}
{{- else if ne $kind "quantization" -}}
{{- printf "%s: is %s; set a map\n" .path $text -}}
{{- else if ne $text "Disabled" -}}
{{- printf "%s: is %s; set a map, or Disabled\n" .path $text -}}
{{- end -}}
{{- end }}

{{- define "qdrant.declarations.members" -}}
{{- $shape := .shape -}}
{{- $set := dict -}}
{{- $unnamed := false -}}
{{- range $key, $member := .value -}}
{{- if not (kindIs "invalid" $member) -}}
{{- $_ := set $set $key $member -}}
{{- $unnamed = or $unnamed (not (kindIs "map" $member)) (has $key (list "hnsw_config" "quantization_config")) -}}
{{- end -}}
{{- end -}}
{{- if and (eq $shape.kind "vectors") $unnamed }}{{ $shape = $shape.each }}{{ end -}}
{{- if and (eq $shape.kind "quantization") (gt (len $set) 1) -}}
{{- printf "%s: the server uses only one method, and there are %s; set all but one to null\n" .path (keys $set | sortAlpha | join " and ") -}}
{{- end -}}
{{- if and $shape.required (not (hasKey $set ($shape.required | default ""))) -}}
{{- printf "%s.%s: is missing, and a new collection needs it; set it\n" .path $shape.required -}}
{{- end -}}
{{- range $key, $member := $set -}}
{{- if or $shape.each (has $key ($shape.known | default list)) -}}
{{- $of := $shape.each | default (get ($shape.nested | default dict) $key) | default dict -}}
{{- include "qdrant.declarations.check" (dict "shape" $of "path" (print $.path "." $key) "value" $member) -}}
{{- else -}}
{{- printf "%s.%s: is no known key; use one of %s\n" $.path $key (join ", " $shape.known) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
The rules of collection.replicationFactor and collection.writeConsistencyFactor, which are also the defaults. If neither the
declaration nor the values have a write consistency factor, shepherd chooses one that fits.
*/}}
{{- define "qdrant.declarations.factors" -}}
{{- $peers := include "qdrant.peers" .root | int -}}
{{- $factor := .config.replication_factor | default (include "qdrant.replicationFactor" .root) | int -}}
{{- $consistency := .config.write_consistency_factor | default .root.Values.collection.writeConsistencyFactor | int -}}
{{- if and (gt $peers 0) (gt $factor $peers) -}}
{{- printf "%s.replication_factor: %d replicas need as many peers, and the release has %d; lower it, or add peers\n" .path $factor $peers -}}
{{- end -}}
{{- if not (and $factor (or .config.replication_factor .config.write_consistency_factor)) -}}
{{- else if gt $consistency $factor -}}
{{- printf "%s.write_consistency_factor: %d replicas cannot acknowledge a write when the replication factor is %d; lower it, or raise replication_factor\n" .path $consistency $factor -}}
{{- else if and (gt $factor 1) (eq $consistency $factor) -}}
{{- printf "%s.write_consistency_factor: needs all %d replicas, so writes fail whenever a pod restarts; lower it, or raise replication_factor\n" .path $factor -}}
{{- end -}}
{{- end }}

{{/* Helm has turned a key such as no or 007 into false or 7 before the chart sees it, so this can only ask. */}}
{{- define "qdrant.declarations.names" -}}
{{- if kindIs "map" .value -}}
{{- range $name, $member := .value -}}
{{- if and (regexMatch `^(true|false|-?(0|[1-9][0-9]*)(\.[0-9]+)?(e[-+][0-9]+)?)$` $name) (not (kindIs "invalid" $member)) -}}
{{- printf "%s.%s: YAML may have read this name as a boolean or a number; if you wrote another, such as no or 007, quote it\n" $.path $name -}}
{{- end -}}
{{- include "qdrant.declarations.names" (dict "path" (print $.path "." $name) "value" $member) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
Replaces .Values with a complete copy that has only today's keys. Every template begins with it, and the first one does the work.
It also sets .Deprecated and .ReplacedImage for the notes, and .Conflicts and .EmptyAuth for qdrant.validate.
*/}}
{{- define "qdrant.values" -}}
{{- if not (hasKey . "Deprecated") -}}
{{- $_ := set . "Values" (deepCopy .Values) -}}
{{- $defaults := .Files.Get "defaults.json" | fromJson -}}
{{- $_ := kindIs "invalid" .Values.auth | set . "EmptyAuth" -}}
{{- include "qdrant.values.fill" (dict "values" .Values "keys" $defaults) -}}
{{- /* The API server takes only text, and the official chart converts a number. */ -}}
{{- range .Values.extraEnv -}}
{{- if has (kindOf .value) (list "float64" "int64" "int" "bool") -}}{{- $_ := set . "value" (toJson .value) -}}{{- end -}}
{{- end -}}
{{- include "qdrant.values.deprecated" (dict "root" . "behavior" $defaults.autoscaling.keys.behavior.default) -}}
{{- include "qdrant.values.defaults" .Values -}}
{{- include "qdrant.values.proxyImage" (dict "root" . "keys" $defaults.proxy.keys.image.keys) -}}
{{- /* An earlier chart's default, which `--reuse-values` keeps. It named the version that the chart installs,
       and the regions pass through each of these. */ -}}
{{- if eq (toJson .Values.standby.serverVersions) `["1.19.0"]` -}}
{{- $_ := set .Values.standby "serverVersions" (list "1.19.0" "1.19.2" (include "qdrant.previousVersion" .) .Chart.AppVersion) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
Replaces the nginx that earlier charts installed, which `--reuse-values` keeps, because it has flaws that need no key. The
first repository gets no more versions, so it lacks today's default tag too. A digest says that the user has chosen the image.
*/}}
{{- define "qdrant.values.proxyImage" -}}
{{- $image := .root.Values.proxy.image -}}
{{- $tags := dict "docker.io/nginxinc/nginx-unprivileged" (list "1.30.0" "1.30.6" .keys.tag.default) "docker.io/nginx/nginx-unprivileged" (list "1.30.8") -}}
{{- $earlier := has $image.tag (get $tags (toString $image.repository) | default list) -}}
{{- if and $earlier (not $image.digest) -}}
{{- $_ := set .root "ReplacedImage" (include "qdrant.proxy.image" .root) -}}
{{- $_ := set $image "repository" .keys.repository.default -}}
{{- $_ := set $image "tag" .keys.tag.default -}}
{{- end -}}
{{- end }}

{{/*
Adds the defaults of missing keys: `--reuse-values` has those of an older chart, and Helm removes an empty section. Helm also
removes a key that is null, so one that can be null is added only with its whole section. But it keeps a null in a map whose
default lacks that key, such as an annotation of a profile, so those are removed here. "" gets the default too,
unless it has a meaning.
*/}}
{{- define "qdrant.values.fill" -}}
{{- range $name, $key := .keys -}}
{{- $missing := index $.values $name | kindIs "invalid" -}}
{{- if $key.keys -}}
{{- if $missing -}}{{- $_ := set $.values $name dict -}}{{- end -}}
{{- include "qdrant.values.fill" (dict "values" (get $.values $name) "keys" $key.keys "whole" $missing) -}}
{{- else if and $key.emptyIsUnset (index $.values $name | toString | empty) -}}
{{- $_ := set $.values $name $key.default -}}
{{- else if and $missing (or $.whole (not $key.nullable)) -}}
{{- $_ := set $.values $name $key.default -}}
{{- else if $key.entries -}}
{{- $entries := get $.values $name -}}
{{- range $entry, $value := $entries -}}
{{- if kindIs "invalid" $value -}}{{- $_ := unset $entries $entry -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* The defaults of keys that are null in values.yaml, because a template cannot tell a default from a value that the user has set. */}}
{{- define "qdrant.values.defaults" -}}
{{- range list
  (list .collection "payloadMemory" "cold")
  (list .hnsw "memory" "cached")
  (list .tls "mode" "none")
  (list .podDisruptionBudget "enabled" true)
  (list .podDisruptionBudget "maxUnavailable" 1)
  (list .podDisruptionBudget "unhealthyPodEvictionPolicy" "IfHealthyBudget") -}}
{{- if index (first .) (index . 1) | kindIs "invalid" }}{{ $_ := set (first .) (index . 1) (last .) }}{{ end -}}
{{- end -}}
{{- if not (or .autoscaling.targetCPUUtilizationPercentage .autoscaling.targetMemoryUtilizationPercentage) -}}
{{- $_ := set .autoscaling "targetMemoryUtilizationPercentage" 80 -}}
{{- end -}}
{{- end }}

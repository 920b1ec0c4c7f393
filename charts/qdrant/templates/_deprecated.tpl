{{/*
Maps the keys of earlier releases. A key that wins overrides its successor, which a profile may have set.
*/}}
{{- define "qdrant.values.deprecated" -}}
{{- $all := .root.Values -}}
{{- $notes := list -}}
{{- $conflicts := list -}}
{{- $conflict := "%s: is deprecated, and differs from %s; remove it, or set it to null if the release still has it" -}}
{{- $memory := dict "true" "cold" "false" "cached" -}}
{{- range list
  (dict "old" "collection.vectorsOnDisk" "new" "collection.vectorsMemory" "words" $memory "wins" true)
  (dict "old" "collection.payloadOnDisk" "new" "collection.payloadMemory" "words" $memory)
  (dict "old" "hnsw.onDisk" "new" "hnsw.memory" "words" $memory)
  (dict "old" "tls.enabled" "new" "tls.mode" "words" (dict "true" "strict" "false" "none"))
  (dict "old" "pdb.enabled" "new" "podDisruptionBudget.enabled")
  (dict "old" "pdb.maxUnavailable" "new" "podDisruptionBudget.maxUnavailable")
  (dict "old" "pdb.unhealthyPodEvictionPolicy" "new" "podDisruptionBudget.unhealthyPodEvictionPolicy")
  (dict "old" "strictMode.maxDiskUsagePercent" "new" "quotas.maxDiskUsagePercent" "quota" true)
  (dict "old" "strictMode.maxResidentMemoryPercent" "new" "quotas.maxResidentMemoryPercent" "quota" true) -}}
{{- $old := splitList "." .old -}}
{{- $new := splitList "." .new -}}
{{- $from := get $all (first $old) | default dict -}}
{{- $to := get $all (first $new) -}}
{{- $value := index $from (last $old) -}}
{{- $set := index $to (last $new) -}}
{{- if not (kindIs "invalid" $value) -}}
{{- if .words -}}{{- $value = get .words (toString $value) -}}{{- end -}}
{{- $notes = append $notes (printf "%s: set %s=%v%s" .old .new $value (empty .quota | ternary "" " and quotas.enabled")) -}}
{{- if and (not .wins) (not (kindIs "invalid" $set)) (ne (toString $set) (toString $value)) -}}
{{- $conflicts = append $conflicts (printf $conflict .old .new) -}}
{{- end -}}
{{- $_ := set $to (last $new) $value -}}
{{- $_ := unset $from (last $old) -}}
{{- /* These limits applied only in strict mode. */ -}}
{{- if and .quota (kindIs "invalid" $to.enabled) -}}{{- $_ := set $to "enabled" $from.enabled -}}{{- end -}}
{{- end -}}
{{- end -}}

{{- $autoscaling := $all.autoscaling -}}
{{- range $direction, $default := deepCopy .behavior -}}
{{- with $old := get $autoscaling $direction -}}
{{- $set := get $autoscaling.behavior $direction | default $default | deepCopy -}}
{{- $mapped := dict -}}
{{- if or $old.pods $old.periodSeconds -}}
{{- $policy := first $default.policies -}}
{{- $_ := set $mapped "policies" (list (dict "type" "Pods" "value" ($old.pods | default $policy.value) "periodSeconds" ($old.periodSeconds | default $policy.periodSeconds))) -}}
{{- end -}}
{{- if not (kindIs "invalid" $old.stabilizationWindowSeconds) -}}
{{- $_ := set $mapped "stabilizationWindowSeconds" $old.stabilizationWindowSeconds -}}
{{- end -}}
{{- range $field, $value := $mapped -}}
{{- if not (has (get $set $field | toJson) (list (toJson $value) (get $default $field | toJson))) -}}
{{- $conflicts = append $conflicts (printf $conflict (print "autoscaling." $direction) (print "autoscaling.behavior." $direction)) -}}
{{- end -}}
{{- $_ := set $set $field $value -}}
{{- end -}}
{{- $_ := set $autoscaling.behavior $direction $set -}}
{{- $notes = append $notes (printf "autoscaling.%s: set autoscaling.behavior.%[1]s to %s" $direction (toJson $set)) -}}
{{- end -}}
{{- end -}}
{{- if $all.persistence.scratch -}}
{{- $notes = append $notes "persistence.scratch: is ignored; the server builds and unpacks snapshots on the data volume" -}}
{{- end -}}
{{- if $all.recovery.bySidecar -}}
{{- $notes = append $notes "recovery.bySidecar: is ignored; the server recovers its replicas itself" -}}
{{- end -}}
{{- $alerts := $all.metrics.prometheusRule.alerts | default dict -}}
{{- if hasKey $alerts "ShepherdOptimizationCancelled" -}}
{{- $_ := unset $alerts "ShepherdOptimizationCancelled" -}}
{{- $notes = append $notes "metrics.prometheusRule.alerts.ShepherdOptimizationCancelled: is ignored; the servers no longer have that fault" -}}
{{- end -}}
{{- $_ := set .root "Deprecated" $notes -}}
{{- $_ := set .root "Conflicts" $conflicts -}}
{{- end }}

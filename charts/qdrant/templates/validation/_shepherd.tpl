{{- define "qdrant.validate.shepherd" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- $peers := include "qdrant.peers" . | int -}}
{{- $grace := include "qdrant.gracePeriod" . | int -}}
{{- if lt $grace (add (int $v.preStopSeconds) 20 | int) -}}
{{- $wrong = append $wrong (printf "terminationGracePeriodSeconds: %d leaves less than 20 s to shut down after preStopSeconds (%d); set it to %d or more" $grace (int $v.preStopSeconds) (add (int $v.preStopSeconds) 20)) -}}
{{- end -}}

{{- /* Only a cluster answers with a list, so `helm template` and `helm lint` pass. */ -}}
{{- if and (include "qdrant.shepherd.imageMissing" .) (lookup "apps/v1" "StatefulSet" .Release.Namespace "") -}}
{{- $wrong = append $wrong (printf "shepherd.image.repository: %s requires the image of shepherd, but this chart does not set its repository; use `make install OCI_REGISTRY=REGISTRY NAMESPACE=%s` or a published chart, or set shepherd.image.repository" ($v.shepherd.enabled | ternary "shepherd.enabled" "auth.generate") .Release.Namespace) -}}
{{- end -}}
{{- if $v.shepherd.enabled -}}
{{- if not $v.cluster.enabled -}}
{{- $wrong = append $wrong "shepherd.enabled: requires cluster mode; set shepherd.enabled=false, or install a new release in cluster mode (docs/operations/cluster-mode.md)" -}}
{{- end -}}
{{- if $v.cluster.skipEntries -}}
{{- $wrong = append $wrong "cluster.skipEntries: shepherd checks each entry before it is skipped; remove the value, and run kubectl shepherd skip-entry" -}}
{{- end -}}
{{- range $v.extraEnv -}}
{{- if eq (toString .name) "QDRANT__SERVICE__API_KEY" -}}
{{- $wrong = append $wrong "extraEnv: shepherd needs the API key, but cannot read it from QDRANT__SERVICE__API_KEY; set auth.existingSecret instead" -}}
{{- end -}}
{{- end -}}
{{- $most := $v.autoscaling.enabled | ternary (int $v.autoscaling.maxReplicas) $peers | int -}}
{{- $sum := include "qdrant.longestStop" . | int -}}
{{- if gt $sum $grace -}}
{{- $wrong = append $wrong (printf "terminationGracePeriodSeconds: %d is less than %d, the sum of rollout.maxWait (%s), rollout.permitFor (%s) for each of %d pods, preStopSeconds (%d) and one minute to shut down; set terminationGracePeriodSeconds=%d, or lower rollout.maxWait or rollout.permitFor" $grace $sum $v.rollout.maxWait $v.rollout.permitFor $most (int $v.preStopSeconds) $sum) -}}
{{- end -}}
{{- else -}}
{{- if $v.guard.enabled -}}
{{- $wrong = append $wrong "guard.enabled: the policy requires shepherd; set shepherd.enabled=true or guard.enabled=false" -}}
{{- end -}}
{{- if $v.recovery.replaceLostVolumes -}}
{{- $wrong = append $wrong "recovery.replaceLostVolumes: requires shepherd; set shepherd.enabled=true" -}}
{{- end -}}
{{- end -}}
{{- if and $v.recovery.deleteClaims (not $v.guard.enabled) -}}
{{- $wrong = append $wrong "recovery.deleteClaims: the guard checks each claim that shepherd deletes; set guard.enabled=true" -}}
{{- end -}}
{{- if and $v.recovery.replaceLostNodes (not $v.recovery.deleteClaims) -}}
{{- $wrong = append $wrong "recovery.replaceLostNodes: a pod leaves a lost node only without its claims; set recovery.deleteClaims=true" -}}
{{- end -}}
{{- if and $v.recovery.replaceLostNodes (lt (include "qdrant.seconds" $v.recovery.lostNodeAfter | int64) 30) -}}
{{- $wrong = append $wrong "recovery.lostNodeAfter: a node that misses a few reports would lose its volumes; set it to 30s or more" -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}

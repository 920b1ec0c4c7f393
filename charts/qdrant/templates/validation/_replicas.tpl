{{- define "qdrant.validate.replicas" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- $peers := include "qdrant.peers" . | int -}}
{{- $peersKey := $v.autoscaling.enabled | ternary "autoscaling.minReplicas" "replicas" -}}
{{- if and (not $v.cluster.enabled) (gt $peers 1) -}}
{{- $wrong = append $wrong (printf "cluster.enabled: without cluster mode, the %d servers are independent of each other; set replicas=1, or install a new release in cluster mode (docs/operations/cluster-mode.md)" $peers) -}}
{{- end -}}
{{- $ranClustered := include "qdrant.config.live" . | fromYaml | dig "cluster" "enabled" true -}}
{{- if and $v.cluster.enabled (not $ranClustered) (not $v.cluster.allowUnclusteredData) -}}
{{- $wrong = append $wrong "cluster.enabled: the release runs without cluster mode, and turning it on can erase its collections later; set it to false and restore a backup into a new release (docs/operations/cluster-mode.md), or accept that with cluster.allowUnclusteredData=true" -}}
{{- end -}}
{{- $factor := include "qdrant.replicationFactor" . | int -}}
{{- if and (gt $peers 0) (gt $factor $peers) -}}
{{- $wrong = append $wrong (printf "collection.replicationFactor: %d copies need at least as many peers, but %s is %d; set %s=%d or collection.replicationFactor=%d" $factor $peersKey $peers $peersKey $factor $peers) -}}
{{- end -}}
{{- if and (gt $peers 0) (not (kindIs "invalid" $v.collection.writeConsistencyFactor)) (gt (int $v.collection.writeConsistencyFactor) $factor) -}}
{{- $wrong = append $wrong (printf "collection.writeConsistencyFactor: %d copies cannot acknowledge a write when there are only %d; set it to %d or less, or set collection.replicationFactor=%d" (int $v.collection.writeConsistencyFactor) $factor $factor (int $v.collection.writeConsistencyFactor)) -}}
{{- end -}}
{{- with $v.collection.minReplicationFactor -}}
{{- if not $v.shepherd.enabled -}}
{{- $wrong = append $wrong "collection.minReplicationFactor: only shepherd creates missing replicas; set shepherd.enabled=true, or set it to null" -}}
{{- end -}}
{{- if and (gt $peers 0) (gt (int .) $peers) -}}
{{- $wrong = append $wrong (printf "collection.minReplicationFactor: %d replicas need as many peers, but %s is %d; lower it" (int .) $peersKey $peers) -}}
{{- end -}}
{{- end -}}

{{- with $v.autoscaling -}}
{{- if .enabled -}}
{{- if not $v.cluster.enabled -}}
{{- $wrong = append $wrong "autoscaling.enabled: requires cluster mode, because independent servers cannot share load; set it to false, or install a new release in cluster mode (docs/operations/cluster-mode.md)" -}}
{{- end -}}
{{- if gt (int .minReplicas) (int .maxReplicas) -}}
{{- $wrong = append $wrong (printf "autoscaling.minReplicas: %d is greater than maxReplicas (%d); lower minReplicas or raise maxReplicas" (int .minReplicas) (int .maxReplicas)) -}}
{{- end -}}
{{- $requests := get $v.resources "requests" | default dict -}}
{{- range list (list "CPU" "cpu" .targetCPUUtilizationPercentage) (list "Memory" "memory" .targetMemoryUtilizationPercentage) -}}
{{- if and (not (kindIs "invalid" (index . 2))) (not (get $requests (index . 1))) -}}
{{- $wrong = append $wrong (printf "autoscaling.target%sUtilizationPercentage: requires a resource request; set resources.requests.%s, or set this to null" (index . 0) (index . 1)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Without shepherd, nobody moves the shards off a pod that leaves. Only a person who has done it may lower the number. */ -}}
{{- if not $v.shepherd.enabled -}}
{{- $live := include "qdrant.replicas.live" . | int -}}
{{- if and $v.autoscaling.enabled (gt $live (int $v.autoscaling.maxReplicas)) -}}
{{- $wrong = append $wrong (printf "autoscaling.maxReplicas: %d pods run, and the autoscaler would remove those above %d at once, with their shards; set autoscaling.maxReplicas=%d, or remove peers first (docs/operations/scale.md)" $live (int $v.autoscaling.maxReplicas) $live) -}}
{{- else if and (not $v.autoscaling.enabled) (not $v.autoscaling.external) (gt (int $v.replicas) 0) (gt $live (int $v.replicas)) -}}
{{- if include "qdrant.autoscaler.live" . -}}
{{- $wrong = append $wrong (printf "replicas: the autoscaler has set %d pods, and without it there would be %d; the others would leave with their shards; set replicas=%d, and remove peers later (docs/operations/scale.md)" $live (int $v.replicas) $live) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* One or two peers tolerate no loss. There, allow 1 anyway, because 0 would only block node drains. */ -}}
{{- $tolerated := max 1 (min (include "qdrant.quorum.tolerated" $peers | int) (sub $factor 1)) | int -}}
{{- if and $v.podDisruptionBudget.enabled (gt $peers 0) (gt (int $v.podDisruptionBudget.maxUnavailable) $tolerated) -}}
{{- $wrong = append $wrong (printf "podDisruptionBudget.maxUnavailable: with %d of %d peers down, consensus could lose its majority, or a shard with %d copies could lose all of them; set it to %d or less" (int $v.podDisruptionBudget.maxUnavailable) $peers $factor $tolerated) -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}

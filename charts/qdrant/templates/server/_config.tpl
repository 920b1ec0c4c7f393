{{/* The scheme of the REST, gRPC and metrics ports: http or https. */}}
{{- define "qdrant.scheme" -}}
{{ eq .Values.tls.mode "strict" | ternary "https" "http" }}
{{- end }}

{{/* Whether the Services can have IPv6 addresses, so that pods listen on both families: "true", or empty. */}}
{{- define "qdrant.listensOnIPv6" -}}
{{- with .Values.service -}}
{{- if or (has .ipFamilyPolicy (list "PreferDualStack" "RequireDualStack")) (has "IPv6" .ipFamilies) -}}true{{- end -}}
{{- end -}}
{{- end }}

{{/* The scheme of peer URIs. */}}
{{- define "qdrant.p2p.scheme" -}}
{{ and (eq .Values.tls.mode "strict") .Values.tls.p2p | ternary "https" "http" }}
{{- end }}

{{/* Replicas of each shard in a new collection. With three, a write can need two of them while any one peer is away. */}}
{{- define "qdrant.replicationFactor" -}}
{{- if kindIs "invalid" .Values.collection.replicationFactor }}
{{- /* A release that is scaled to 0 keeps its factor for when it is scaled up again. */}}
{{- $peers := include "qdrant.peers" . | int }}
{{- or (ge $peers 3) (eq $peers 0) | ternary 3 1 }}
{{- else }}
{{- int .Values.collection.replicationFactor }}
{{- end }}
{{- end }}

{{/*
Replicas that must acknowledge a write to a new collection. With 1, a peer that is cut off acknowledges writes alone. But
two of two replicas would refuse writes in every restart, so the default follows the replication factor.
*/}}
{{- define "qdrant.writeConsistencyFactor" -}}
{{- .Values.collection.writeConsistencyFactor | default (ge (include "qdrant.replicationFactor" . | int) 3 | ternary 2 1) | int }}
{{- end }}

{{/* Not empty if the chart, and not a value, makes a write need two replicas. */}}
{{- define "qdrant.derivesTwoAcknowledgements" -}}
{{- if and (not .Values.collection.writeConsistencyFactor) (eq (include "qdrant.writeConsistencyFactor" .) "2") }}true{{ end }}
{{- end }}

{{/* Not empty if tend adds spare replicas. A collection that asks for fewer replicas inherits the derived factor too. */}}
{{- define "qdrant.spareReplicas" -}}
{{- $chosen := .Values.collection.spareReplicas }}
{{- $wanted := kindIs "invalid" $chosen | ternary (include "qdrant.derivesTwoAcknowledgements" .) $chosen }}
{{- if and .Values.shepherd.enabled $wanted }}true{{ end }}
{{- end }}

{{/* The quotas in Qdrant's words, as the JSON of its PUT /quotas. Empty if `quotas.enabled` is null. */}}
{{- define "qdrant.quotas" -}}
{{- if not (kindIs "invalid" .Values.quotas.enabled) -}}
{{- $quotas := dict -}}
{{- range $key, $value := .Values.quotas -}}
{{- if not (kindIs "invalid" $value) -}}{{- $_ := set $quotas (snakecase $key) $value -}}{{- end -}}
{{- end -}}
{{- toJson $quotas -}}
{{- end -}}
{{- end }}

{{/* The size of a request that the servers take. A variable wins over their file. One from a Secret or a ConfigMap is unknown. */}}
{{- define "qdrant.maxRequestSizeMb" -}}
{{- $size := dig "service" "max_request_size_mb" .Values.server.maxRequestSizeMb (include "qdrant.config" . | fromYaml) -}}
{{- range .Values.extraEnv -}}
{{- if and (eq (.name | toString | upper) "QDRANT__SERVICE__MAX_REQUEST_SIZE_MB") (int .value) }}{{ $size = .value }}{{ end -}}
{{- end -}}
{{- int $size -}}
{{- end }}

{{/*
The methods of collection.quantization that count, as JSON. The server exits on a method that is null. Helm merges maps, so
another method replaces the `scalar` that the profiles set: from this value, from `config` or from `extraEnv`. Any other
`scalar` is the user's, and stays.
*/}}
{{- define "qdrant.quantization" -}}
{{- $methods := dict -}}
{{- range $method, $settings := .Values.collection.quantization -}}
{{- if kindIs "map" $settings -}}{{- $_ := set $methods $method $settings -}}{{- end -}}
{{- end -}}
{{- $inConfig := .Values.config | default dict -}}
{{- range list "storage" "collection" "quantization" -}}
{{- $inConfig = get $inConfig . -}}
{{- if not (kindIs "map" $inConfig) -}}{{- $inConfig = dict -}}{{- end -}}
{{- end -}}
{{- $replaced := false -}}
{{- range $method := list "binary" "product" "turbo" -}}
{{- if or (hasKey $methods $method) (kindIs "map" (get $inConfig $method)) -}}
{{- $replaced = true -}}
{{- end -}}
{{- range $.Values.extraEnv -}}
{{- if hasPrefix (printf "QDRANT__STORAGE__COLLECTION__QUANTIZATION__%s__" (upper $method)) (.name | toString | upper) -}}
{{- $replaced = true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $ofAProfile := eq (toJson $methods.scalar) `{"always_ram":true,"quantile":0.99,"type":"int8"}` -}}
{{- toJson (and $replaced $ofAProfile | ternary (omit $methods "scalar") $methods) -}}
{{- end }}

{{/*
The settings from the typed values, with `config` merged over them. A row is the path of a Qdrant
setting and a value. A null value is left out, so that the server uses its default. Where the server accepts two
spellings of a name, use the one that ends in _kb: the other one and the server's built-in default are a duplicate
field, and the process exits.

For cold and cached, the older on_disk says the same. A default in the newer `memory` would
win over the on_disk of a client's request, which nearly all clients still send. Cached vectors are the server's default. If
that were spelled out, the server would refuse each snapshot of a collection that leaves it unset.
*/}}
{{- define "qdrant.config.declared" -}}
{{- $v := .Values -}}
{{- $tls := eq $v.tls.mode "strict" -}}
{{- /*
A request fails if the server closes an idle connection just then, so it keeps them longer than clients do. Without shepherd's
SIGINT, such a connection would delay each stop by 30 seconds.
*/ -}}
{{- $keepAlive := $v.shepherd.enabled | ternary 120 nil -}}
{{- $ipv6 := include "qdrant.listensOnIPv6" . | empty | not -}}
{{- /* Shepherd sets the quotas of the whole cluster. The server reads its own only at its first start. */ -}}
{{- $quotas := $v.shepherd.enabled | ternary dict $v.quotas -}}
{{- /* By itself, the server gives the first collections of three or more peers two shards for each. */ -}}
{{- $shardsAreSet := or $v.collection.shardNumber (regexMatch "(?i)(\"|COLLECTION__)shard_number\"" (toJson (list $v.config $v.extraEnv))) -}}
{{- $quantization := include "qdrant.quantization" . | fromJson -}}
{{- /* The server times a consensus message out after 10 ticks. Shorter ticks must not make that less than a second. */ -}}
{{- $tick := $v.cluster.tickPeriodMs | default 100 | int -}}
{{- $messageTicks := lt $tick 100 | ternary (div (add 999 $tick) $tick) nil -}}
{{- $peered := include "qdrant.mayHavePeers" . | empty | not -}}
{{- $rows := list
  (list "log_level" $v.logging.level)
  (list "logger.format" $v.logging.format)
  (list "telemetry_disabled" (not $v.telemetry.enabled))
  (list "service.host" ($ipv6 | ternary "::" "0.0.0.0"))
  (list "service.http_port" 6333)
  (list "service.grpc_port" 6334)
  (list "service.metrics_port" ($v.metrics.enabled | ternary 6336 nil))
  (list "service.metrics_prefix" ($v.metrics.prefix | default nil))
  (list "service.max_request_size_mb" $v.server.maxRequestSizeMb)
  (list "service.max_workers" $v.server.maxWorkers)
  (list "service.http_keep_alive_timeout_sec" $keepAlive)
  (list "service.enable_cors" $v.server.cors)
  (list "service.enable_static_content" $v.server.dashboard)
  (list "service.slow_query_secs" (and (kindIs "invalid" $v.server.slowQuerySecs) $v.searchTuning.enabled $v.shepherd.enabled | ternary 0 $v.server.slowQuerySecs))
  (list "service.enable_tls" $tls)
  (list "service.enforce_internal_auth" (include "qdrant.enforcesInternalAuth" . | empty | not))
  (list "tls.cert" ($tls | ternary (printf "/qdrant/tls/%s" $v.tls.certKey) nil))
  (list "tls.key" ($tls | ternary (printf "/qdrant/tls/%s" $v.tls.keyKey) nil))
  (list "tls.ca_cert" ($tls | ternary (printf "/qdrant/tls/%s" $v.tls.caKey) nil))
  (list "tls.cert_ttl" ($tls | ternary $v.tls.reloadSec nil))
  (list "cluster.enabled" $v.cluster.enabled)
  (list "cluster.p2p.port" 6335)
  (list "cluster.p2p.enable_tls" (and $tls $v.tls.p2p))
  (list "cluster.p2p.keepalive_interval_ms" ($peered | ternary 5000 nil))
  (list "cluster.consensus.tick_period_ms" $v.cluster.tickPeriodMs)
  (list "cluster.consensus.message_timeout_ticks" $messageTicks)
  (list "cluster.consensus.bootstrap_timeout_sec" $v.cluster.bootstrapTimeoutSec)
  (list "cluster.grpc_timeout_ms" $v.cluster.grpcTimeoutMs)
  (list "cluster.connection_timeout_ms" $v.cluster.connectionTimeoutMs)
  (list "storage.storage_path" "/qdrant/storage")
  (list "storage.snapshots_path" "/qdrant/snapshots")
  (list "storage.on_disk_payload" (eq $v.collection.payloadMemory "cold"))
  (list "storage.update_concurrency" $v.performance.updateConcurrency)
  (list "storage.wal.wal_capacity_mb" $v.wal.capacityMb)
  (list "storage.wal.wal_segments_ahead" $v.wal.segmentsAhead)
  (list "storage.wal.wal_retain_closed" ($v.wal.retainClosed | default (include "qdrant.backup.log" . | empty | ternary nil 8)))
  (list "storage.performance.max_search_threads" $v.performance.maxSearchThreads)
  (list "storage.performance.optimizer_cpu_budget" $v.performance.optimizerCpuBudget)
  (list "storage.performance.update_rate_limit" $v.performance.updateRateLimit)
  (list "storage.performance.search_timeout_sec" $v.performance.searchTimeoutSec)
  (list "storage.performance.incoming_shard_transfers_limit" $v.performance.incomingShardTransfersLimit)
  (list "storage.performance.outgoing_shard_transfers_limit" $v.performance.outgoingShardTransfersLimit)
  (list "storage.performance.async_scorer" $v.performance.asyncScorer)
  (list "storage.performance.io_uring" $v.performance.ioUring)
  (list "storage.update_queue_size" $v.performance.updateQueueSize)
  (list "storage.quotas.enabled" $quotas.enabled)
  (list "storage.quotas.max_resident_memory_percent" $quotas.maxResidentMemoryPercent)
  (list "storage.quotas.max_disk_usage_percent" $quotas.maxDiskUsagePercent)
  (list "storage.quotas.release_margin_percent" $quotas.releaseMarginPercent)
  (list "storage.optimizers.indexing_threshold_kb" $v.optimizers.indexingThresholdKb)
  (list "storage.optimizers.max_optimization_threads" $v.optimizers.maxOptimizationThreads)
  (list "storage.optimizers.default_segment_number" $v.optimizers.defaultSegmentNumber)
  (list "storage.optimizers.max_segment_size_kb" ($v.optimizers.maxSegmentSizeKb | default (include "qdrant.maxSegmentSizeKb" . | int) | default nil))
  (list "storage.optimizers.deleted_threshold" $v.optimizers.deletedThreshold)
  (list "storage.optimizers.vacuum_min_vector_number" $v.optimizers.vacuumMinVectorNumber)
  (list "storage.optimizers.flush_interval_sec" $v.optimizers.flushIntervalSec)
  (list "storage.optimizers.prevent_unoptimized" $v.optimizers.preventUnoptimized)
  (list "storage.hnsw_index.m" $v.hnsw.m)
  (list "storage.hnsw_index.ef_construct" $v.hnsw.efConstruct)
  (list "storage.hnsw_index.indexing_algorithm" $v.hnsw.algorithm)
  (list "storage.hnsw_index.indexing_effort" (include "qdrant.indexingEffort" . | default nil))
  (list "storage.hnsw_index.full_scan_threshold_kb" $v.hnsw.fullScanThresholdKb)
  (list "storage.hnsw_index.max_indexing_threads" $v.hnsw.maxIndexingThreads)
  (list "storage.hnsw_index.on_disk" (eq $v.hnsw.memory "cold"))
  (list "storage.hnsw_index.memory" (eq $v.hnsw.memory "pinned" | ternary "pinned" nil))
  (list "storage.collection.replication_factor" (include "qdrant.replicationFactor" . | int))
  (list "storage.collection.write_consistency_factor" (include "qdrant.derivesTwoAcknowledgements" . | empty | ternary $v.collection.writeConsistencyFactor 2))
  (list "storage.collection.shard_number" $v.collection.shardNumber)
  (list "storage.collection.shard_number_per_node" ($v.collection.shardNumberPerNode | default (empty $shardsAreSet | ternary 1 nil)))
  (list "storage.collection.vectors.on_disk" (eq (toString $v.collection.vectorsMemory) "cold" | ternary true nil))
  (list "storage.collection.quantization" ($quantization | default nil))
-}}
{{- range $key, $value := $v.strictMode -}}
{{- $rows = append $rows (list (printf "storage.collection.strict_mode.%s" (snakecase $key)) $value) -}}
{{- end -}}
{{- if include "qdrant.tokens" . | fromJson -}}
{{- $rows = append $rows (list "service.jwt_rbac" true) -}}
{{- end -}}
{{- /* The sidecar looks for lone writes as soon as this file has a failed write, and keeps it small. */ -}}
{{- if and (include "qdrant.fences" .) (not ($v.config.logger).on_disk) -}}
{{- $rows = concat $rows (list
  (list "logger.on_disk.enabled" true)
  (list "logger.on_disk.log_file" "/qdrant/init/warnings.log")
  (list "logger.on_disk.log_level" "WARN")
  (list "logger.on_disk.buffer_size_bytes" 0)) -}}
{{- end -}}
{{- if $v.audit.enabled -}}
{{- $rows = concat $rows (list
  (list "audit.enabled" true)
  (list "audit.dir" (include "qdrant.audit.directory" .))
  (list "audit.rotation" $v.audit.rotation)
  (list "audit.max_log_files" $v.audit.maxLogFiles)
  (list "audit.trust_forwarded_headers" $v.audit.trustForwardedHeaders)) -}}
{{- end -}}
{{- $config := dict -}}
{{- range $row := $rows -}}
{{- $value := index $row 1 -}}
{{- if not (kindIs "invalid" $value) -}}
{{- $at := $config -}}
{{- $path := splitList "." (index $row 0) -}}
{{- range initial $path -}}
{{- if not (hasKey $at .) -}}{{- $_ := set $at . dict -}}{{- end -}}
{{- $at = get $at . -}}
{{- end -}}
{{- $_ := set $at (last $path) $value -}}
{{- end -}}
{{- end -}}
{{- toYaml (mergeOverwrite $config (deepCopy $v.config)) -}}
{{- end }}

{{/* The timeout with which a peer forwards a write, in seconds. */}}
{{- define "qdrant.peerTimeout" -}}
{{- $config := include "qdrant.config.declared" . | fromYaml -}}
{{- div (($config.cluster).grpc_timeout_ms | default 60000 | int) 1000 -}}
{{- end }}

{{/* That timeout, if strict mode allows less. The peers would then refuse each other's writes, and stay Active. */}}
{{- define "qdrant.raisedMaxTimeout" -}}
{{- $config := include "qdrant.config.declared" . | fromYaml -}}
{{- with and .Values.cluster.enabled ((($config.storage).collection).strict_mode).max_timeout -}}
{{- $floor := include "qdrant.peerTimeout" $ -}}
{{- if lt (int .) (int $floor) }}{{ $floor }}{{ end -}}
{{- end -}}
{{- end }}

{{/* production.yaml */}}
{{- define "qdrant.config" -}}
{{- $text := include "qdrant.config.declared" . -}}
{{- with and (contains "max_timeout" $text) (include "qdrant.raisedMaxTimeout" .) -}}
{{- $config := fromYaml $text -}}
{{- $_ := set $config.storage.collection.strict_mode "max_timeout" (int .) -}}
{{- $text = toYaml $config -}}
{{- end -}}
{{- $text -}}
{{- end }}

{{/*
The command of the server container. With the entrypoint of the image as PID 1, the first SIGTERM ends the entrypoint,
and the kernel kills the server with it. This script ends with `exec`, so that Qdrant is PID 1. With shepherd, the script
keeps running, forwards the signal and waits for the server.
Usage: {{ include "qdrant.start" (dict "root" . "shepherd" true) }}
*/}}
{{- define "qdrant.start" -}}
{{- /* Older versions of Helm 3 need .Template in tpl. */ -}}
{{ tpl (.root.Files.Get "files/start.sh.tpl") (set . "Template" .root.Template) | trim }}
{{- end }}

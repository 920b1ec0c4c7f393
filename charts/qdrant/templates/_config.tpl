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

{{/* Copies of each shard in a new collection. With two copies on three peers, any one peer can be lost. */}}
{{- define "qdrant.replicationFactor" -}}
{{- if kindIs "invalid" .Values.collection.replicationFactor }}
{{- /* A release that is scaled to 0 keeps its factor for when it is scaled up again. */}}
{{- $peers := include "qdrant.peers" . | int }}
{{- or (ge $peers 3) (eq $peers 0) | ternary 2 1 }}
{{- else }}
{{- int .Values.collection.replicationFactor }}
{{- end }}
{{- end }}

{{/*
Who enforces `quotas`: strictMode (Qdrant 1.18 has no quotas, but the same limits in new collections), shepherd (it sets
the quotas of the whole cluster), or server (it reads them from its configuration at its first start).
*/}}
{{- define "qdrant.quotas.keeper" -}}
{{- if semverCompare "<1.19" (include "qdrant.serverVersion" . | default .Chart.AppVersion) -}}
strictMode
{{- else -}}
{{ .Values.shepherd.enabled | ternary "shepherd" "server" }}
{{- end }}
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

{{/*
production.yaml: the settings from the typed values, with `config` merged over them. A row is the path of a Qdrant
setting and a value. A null value is left out, so that the server uses its default. Where the server accepts two
spellings of a name, use the one that ends in _kb: the other one and the server's built-in default are a duplicate
field, and the process exits.

For cold and cached, the older on_disk says the same and Qdrant 1.18 knows it. A default in the newer `memory` would also
win over the on_disk of a client's request, which nearly all clients still send.
*/}}
{{- define "qdrant.config" -}}
{{- $v := .Values -}}
{{- $tls := eq $v.tls.mode "strict" -}}
{{- $ipv6 := include "qdrant.listensOnIPv6" . | empty | not -}}
{{- $keeper := include "qdrant.quotas.keeper" . -}}
{{- $quotas := eq $keeper "server" | ternary $v.quotas dict -}}
{{- /* The server exits on a method that is null. */ -}}
{{- $quantization := dict -}}
{{- range $method, $settings := $v.collection.quantization -}}
{{- if kindIs "map" $settings -}}{{- $_ := set $quantization $method $settings -}}{{- end -}}
{{- end -}}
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
  (list "service.enable_cors" $v.server.cors)
  (list "service.enable_static_content" $v.server.dashboard)
  (list "service.slow_query_secs" $v.server.slowQuerySecs)
  (list "service.enable_tls" $tls)
  (list "service.enforce_internal_auth" ($v.auth.enforceInternal | ternary true nil))
  (list "tls.cert" ($tls | ternary (printf "/qdrant/tls/%s" $v.tls.certKey) nil))
  (list "tls.key" ($tls | ternary (printf "/qdrant/tls/%s" $v.tls.keyKey) nil))
  (list "tls.ca_cert" ($tls | ternary (printf "/qdrant/tls/%s" $v.tls.caKey) nil))
  (list "tls.cert_ttl" ($tls | ternary $v.tls.reloadSec nil))
  (list "cluster.enabled" $v.cluster.enabled)
  (list "cluster.p2p.port" 6335)
  (list "cluster.p2p.enable_tls" (and $tls $v.tls.p2p))
  (list "cluster.consensus.tick_period_ms" $v.cluster.tickPeriodMs)
  (list "cluster.consensus.bootstrap_timeout_sec" $v.cluster.bootstrapTimeoutSec)
  (list "cluster.grpc_timeout_ms" $v.cluster.grpcTimeoutMs)
  (list "cluster.connection_timeout_ms" $v.cluster.connectionTimeoutMs)
  (list "storage.storage_path" "/qdrant/storage")
  (list "storage.snapshots_path" "/qdrant/snapshots")
  (list "storage.on_disk_payload" (eq $v.collection.payloadMemory "cold"))
  (list "storage.update_concurrency" $v.performance.updateConcurrency)
  (list "storage.wal.wal_capacity_mb" $v.wal.capacityMb)
  (list "storage.wal.wal_segments_ahead" $v.wal.segmentsAhead)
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
  (list "storage.optimizers.max_segment_size_kb" $v.optimizers.maxSegmentSizeKb)
  (list "storage.optimizers.deleted_threshold" $v.optimizers.deletedThreshold)
  (list "storage.optimizers.vacuum_min_vector_number" $v.optimizers.vacuumMinVectorNumber)
  (list "storage.optimizers.flush_interval_sec" $v.optimizers.flushIntervalSec)
  (list "storage.optimizers.prevent_unoptimized" $v.optimizers.preventUnoptimized)
  (list "storage.hnsw_index.m" $v.hnsw.m)
  (list "storage.hnsw_index.ef_construct" $v.hnsw.efConstruct)
  (list "storage.hnsw_index.full_scan_threshold_kb" $v.hnsw.fullScanThresholdKb)
  (list "storage.hnsw_index.max_indexing_threads" $v.hnsw.maxIndexingThreads)
  (list "storage.hnsw_index.on_disk" (eq $v.hnsw.memory "cold"))
  (list "storage.hnsw_index.memory" (eq $v.hnsw.memory "pinned" | ternary "pinned" nil))
  (list "storage.collection.replication_factor" (include "qdrant.replicationFactor" . | int))
  (list "storage.collection.write_consistency_factor" $v.collection.writeConsistencyFactor)
  (list "storage.collection.shard_number" $v.collection.shardNumber)
  (list "storage.collection.shard_number_per_node" $v.collection.shardNumberPerNode)
  (list "storage.collection.vectors.on_disk" (kindIs "invalid" $v.collection.vectorsMemory | ternary nil (eq (toString $v.collection.vectorsMemory) "cold")))
  (list "storage.collection.quantization" ($quantization | default nil))
-}}
{{- range $key, $value := $v.strictMode -}}
{{- $rows = append $rows (list (printf "storage.collection.strict_mode.%s" (snakecase $key)) $value) -}}
{{- end -}}
{{- if and (eq $keeper "strictMode") $v.quotas.enabled -}}
{{- $rows = concat $rows (list
  (list "storage.collection.strict_mode.enabled" true)
  (list "storage.collection.strict_mode.max_resident_memory_percent" $v.quotas.maxResidentMemoryPercent)
  (list "storage.collection.strict_mode.max_disk_usage_percent" $v.quotas.maxDiskUsagePercent)) -}}
{{- end -}}
{{- if $v.audit.enabled -}}
{{- $rows = concat $rows (list
  (list "audit.enabled" true)
  (list "audit.dir" ($v.persistence.audit.enabled | ternary "/qdrant/audit" "/qdrant/storage/audit"))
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

{{/*
The command of the server container. With the entrypoint of the image as PID 1, the first SIGTERM ends the entrypoint,
and the kernel kills the server with it. This script ends with `exec`, so that Qdrant is PID 1. With shepherd, the script
keeps running, forwards the signal and waits for the server.
Usage: {{ include "qdrant.start" (dict "root" . "shepherd" true) }}
*/}}
{{- define "qdrant.start" -}}
#!/bin/bash
set -euo pipefail
cd /qdrant
# The soft limit of open files is often 1024, but every segment opens several files.
ulimit -Sn "$(ulimit -Hn)"
say() { printf '%s start: %s\n' "$(date -u +%FT%TZ)" "$*" >&2; }
# A Secret that was made with echo or from a file ends in a line feed, which no client can send.
for key in QDRANT__SERVICE__{,ALT_,READ_ONLY_}API_KEY; do
  if [[ ${!key:-} =~ [^[:space:]](.*[^[:space:]])? ]]; then
    export "$key=${BASH_REMATCH[0]}"
  elif [ "$key" != QDRANT__SERVICE__API_KEY ]; then
    unset "$key"
  fi
done
# From 1.19 on, the server takes an empty key for none, and accepts every request.
if [[ ${QDRANT__SERVICE__API_KEY-not set} != *[^[:space:]]* ]]; then
  say 'not starting: the API key is empty, and the server would accept every request. Write a key into its Secret'
  exit 1
fi
arguments=()
{{- if .shepherd }}
# The arguments that the init container chose, one per line.
mapfile -t arguments < /qdrant/shepherd/arguments
# Those of the first start in this pod, if they differ. A container that restarts does not repeat them.
if [ -e /qdrant/shepherd/arguments-once ] && [ ! -e /qdrant/init/started ]; then
  mapfile -t arguments < /qdrant/shepherd/arguments-once
fi
: > /qdrant/init/started
{{- else if .root.Values.cluster.enabled }}

scheme={{ include "qdrant.p2p.scheme" .root }}
name={{ include "qdrant.fullname" .root }}
domain={{ include "qdrant.headless.domain" (dict "root" .root "namespace" "$POD_NAMESPACE") }}
bootstrap=$name-0
# PID 1 ignores a signal without a handler. Without this trap, a pod that waits here stops only after its grace period.
trap 'exit 143' TERM
# ask prints whether a pod responds on port 6335: yes, no, or unknown. Only a refused connection or a name that does not
# exist is a no. On a busy machine or network, a peer that runs may not respond in time.
ask() {
  local error
  if error=$(timeout 5 bash -c "</dev/tcp/$1.$domain/6335" 2>&1); then
    echo yes
  elif [[ $error =~ 'Connection refused'|'Name or service not known'|'No address associated' ]]; then
    echo no
  else
    echo unknown
  fi
}
# The existence of the file is not enough: a refused or interrupted join leaves a file with term 0.
joined() { grep -q '"hard_state":{"term":[1-9]' storage/raft_state.json 2>/dev/null; }
# A copy of another release's volume has the addresses of that release. Its server would take the place of a peer there.
# The official chart writes addresses without a namespace.
knows() { grep -Eq "://[^./]*\.$name-headless$1" storage/raft_state.json; }
if joined && grep -q '://[a-z]' storage/raft_state.json &&
  ! knows "\.${POD_NAMESPACE}[.:]" && { knows '\.' || ! knows :; }; then
  say 'not starting: the volume belongs to a peer of another release or namespace. To restore volume snapshots, set shepherd.enabled=true'
  exit 1
fi

# A peer that has joined before starts from its own state and does not wait for others, so that the whole cluster can
# restart. A new peer joins through pod 0. It waits until pod 0 is up, because a failed attempt ends the process.
if ! joined; then
  if [ "$POD_NAME" != "$bootstrap" ]; then
    until [ "$(ask "$bootstrap")" = yes ]; do say "waiting for $bootstrap to respond on port 6335 before joining its cluster"; sleep 1; done
  else
    # Pod 0 with an empty volume starts a new cluster, unless another pod responds. In that case pod 0 has lost its
    # volume, and a second cluster at the same address would return empty results to clients. While the lost peer still
    # has shards, the server refuses the join and logs the reason.
    for ordinal in $(seq 1 15); do
      while answer=$(ask "$name-$ordinal"); [ "$answer" = unknown ]; do
        say "the volume is empty, and it is not known whether $name-$ordinal runs: waiting, because this pod must not start a second cluster"
        sleep 1
      done
      if [ "$answer" = yes ]; then
        say "the volume is empty and $name-$ordinal responds: joining its cluster instead of starting a second one"
        bootstrap=$name-$ordinal
        break
      fi
    done
  fi
fi
arguments+=(--uri "$scheme://$POD_NAME.$domain:6335" --bootstrap "$scheme://$bootstrap.$domain:6335")
{{- end }}
{{- if .shepherd }}

# ask holds the stop in the sidecar, which answers when the server can stop. It fails if no such answer comes in time.
ask() {
  local status=''
  { exec 3<>/dev/tcp/localhost/6337; } 2>/dev/null || return 1
  printf 'GET /stop?sigterm HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3 2>/dev/null &&
    read -r -t "$1" _ status _ <&3 || true
  exec 3>&-
  alone=$EPOCHSECONDS
  [ "$status" = 200 ]
}
# together checks that all peers that the server knows accept connections.
together() {
  local peer
  for peer in $(grep -o '://[^/"]*' storage/raft_state.json); do
    peer=${peer#://}
    timeout 2 bash -c "</dev/tcp/${peer%:*}/${peer##*:}" || return 1
  done 2>/dev/null
}
# The preStop hook has held the stop already, in general. It has not if the sidecar died, if a mesh intercepts the hook,
# or if something else sent SIGTERM. So the script holds the stop too, until the sidecar allows it.
#
# The sidecar also writes from when on the server can stop, and why. That counts if the sidecar dies: the kubelet does
# not restart it in a pod that is being deleted. Without a sidecar, pods still stop one after another: pod 0 when all
# peers have been there for a minute, and each next pod a minute later. A drain goes on until the grace period ends.
hold() {
  local from=$((EPOCHSECONDS + {{ sub (include "qdrant.gracePeriod" .root | int) 60 }})) why=''
  # alone is since when the sidecar has not answered, and all peers have been there.
  local alone=$EPOCHSECONDS patience=$((60 * (1 + ${POD_NAME##*-})))
  while :; do
    # An older file is about the stop of an earlier server in this pod.
    if [ /qdrant/shepherd/stop -nt /qdrant/init/started ]; then
      { read -r from why < /qdrant/shepherd/stop; } 2>/dev/null || true
    fi
    if [ "$EPOCHSECONDS" -ge "$from" ]; then
      say "stopping; the last word of shepherd: ${why:-none}"
      break
    fi
    if ask $((from - EPOCHSECONDS)); then break; fi
    if [ "$why" = draining ] || ! together; then alone=$EPOCHSECONDS; fi
    if [ $((EPOCHSECONDS - alone)) -ge "$patience" ]; then
      say "stopping without shepherd, which has not answered for $patience s; all peers have"
      break
    fi
    sleep 1
  done
}
# After SIGTERM, the server waits until its peers close their connections. If a peer died, that never happens (observed
# with 1.18.3). The grace period is too long as a limit, because it allows for a drain, so the script kills the server
# after 30 seconds. By then it has long stopped serving requests.
finish() {
  trap '' PIPE
  hold
  # In short steps, because this shell is process 1: it would inherit a long sleep, and bash can wait for it at the end.
  {
    kill -TERM "$server"
    for _ in {1..30}; do
      sleep 1
      kill -0 "$server" || return 0
    done
    kill -KILL "$server"
  } >/dev/null 2>&1
}
server='' finisher='' stopping=no
stop() {
  stopping=yes
  if [ -n "$server" ] && [ -z "$finisher" ]; then finish & finisher=$!; fi
}
trap stop TERM
# The sidecar fences a server that is cut off from its peers. It is killed, because after SIGTERM it would go on serving
# its open connections. The container stays, so that the kubelet's back-off does not delay the next start.
fenced() { [ -e /qdrant/shepherd/fenced ]; }
enforce() {
  until fenced; do
    kill -0 "$server" || return 0
    sleep 0.5
  done
  # The fence may be over before a large process has ended.
  : > /qdrant/init/killed || true
  kill -KILL "$server"
}
while :; do
  if fenced; then say 'the server is fenced: waiting until the pod reaches its peers'; fi
  while fenced; do
    [ "$stopping" = no ] || exit 0
    sleep 0.5
  done
  ./qdrant "${arguments[@]}" "$@" &
  server=$!
  enforce >/dev/null 2>&1 &
  # Handle a stop that arrived before the server was started.
  [ "$stopping" = no ] || stop
  # A signal also ends `wait`. The exit code is that of the server only after the server has exited.
  while :; do
    code=0
    wait "$server" || code=$?
    kill -0 "$server" 2>/dev/null || break
  done
  if [ "$stopping" = yes ] || ! { rm /qdrant/init/killed 2>/dev/null || fenced; }; then break; fi
  server=''
  # For the liveness probe. The server creates the file again when it has loaded its collections.
  rm -f "${QDRANT_INIT_FILE_PATH:-}"
  mapfile -t arguments < /qdrant/shepherd/arguments
done
[ -z "$finisher" ] || kill "$finisher" 2>/dev/null || true
# 143 is the signal to this script, and the next `wait` returns the code of the server. bash can lose that code if a signal
# arrives when the server exits. Then it returns 127, or waits for all other children and returns -1.
if [ "$stopping" = yes ] && [ "$code" = 143 ]; then
  trap '' TERM
  code=0
  wait "$server" || code=$?
  case $code in 127 | -1) code=0 ;; esac
fi
exit "$code"
{{- else }}
exec ./qdrant "${arguments[@]}" "$@"
{{- end }}
{{- end }}

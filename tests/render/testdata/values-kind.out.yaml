---
# templates/NOTES.txt
Qdrant 1.19.0 as release q in namespace qdrant-test:
3 to 10 peers (autoscaled), new collections keep 2 copies of each shard.

Connect
  balanced gRPC    dns:///q-qdrant-clients.qdrant-test.svc.cluster.local:6334   (round_robin)
                   QdrantClient(url="http://q-qdrant-clients.qdrant-test.svc.cluster.local", prefer_grpc=True,
                                grpc_options={"grpc.lb_policy_name": "round_robin"})
  in the cluster   q-qdrant.qdrant-test.svc.cluster.local   6333 REST, 6334 gRPC
  from here        kubectl -n qdrant-test port-forward service/q-qdrant 6333 6334
  dashboard        http://localhost:6333/dashboard (with the port-forward above)
  API key          kubectl -n qdrant-test get secret qdrant-keys -o go-template='{{index .data "api-key" | base64decode}}'

Wait for startup   kubectl -n qdrant-test rollout status statefulset/q-qdrant
Test it            helm test q -n qdrant-test
Cluster status     kubectl -n qdrant-test exec deploy/q-shepherd -- /shepherd status
Preview scaling    kubectl -n qdrant-test exec deploy/q-shepherd -- /shepherd plan --replicas 4

Clients that can connect (networkPolicy.clients)
  - podSelector:
      matchLabels:
        qdrant-client: "true"

Take Qdrant 1.19.2: the later patches fix faults in consistency, consensus and security (image.tag=v1.19.2-unprivileged).

Protections that are off
  - TLS: requests, API keys and traffic between peers are not encrypted (tls.mode)
  - volume snapshots (volumeSnapshots.enabled)
  - backups: a deleted collection is gone for good (backup.enabled)
  - alerts (metrics.prometheusRule.enabled)

If a pod does not become ready
  ContainerCreating, CreateContainerConfigError   a Secret or one of its entries is missing: kubectl -n qdrant-test describe pod q-qdrant-0
  ImagePullBackOff                                docker.io/qdrant/qdrant:v1.19.0-unprivileged cannot be pulled: image.*, imagePullSecrets
  Pending                                         no node fits, or a claim waits for a storage class that does not exist: kubectl -n qdrant-test get pvc
---
# templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
data:
  production.yaml: |
    audit:
      dir: /qdrant/storage/audit
      enabled: true
      max_log_files: 7
      rotation: daily
      trust_forwarded_headers: false
    cluster:
      consensus:
        bootstrap_timeout_sec: 15
        message_timeout_ticks: 20
        tick_period_ms: 50
      enabled: true
      p2p:
        enable_tls: false
        port: 6335
    log_level: INFO
    logger:
      format: json
    service:
      enable_cors: false
      enable_static_content: true
      enable_tls: false
      enforce_internal_auth: true
      grpc_port: 6334
      host: 0.0.0.0
      http_port: 6333
      max_request_size_mb: 32
      max_workers: 0
      metrics_port: 6336
    storage:
      collection:
        replication_factor: 2
        shard_number: 3
        strict_mode:
          enabled: true
          max_query_limit: 10000
          search_max_hnsw_ef: 4096
        vectors:
          on_disk: true
      hnsw_index:
        ef_construct: 1024
        full_scan_threshold_kb: 6000
        m: 64
        max_indexing_threads: 8
        on_disk: false
      on_disk_payload: true
      optimizers:
        default_segment_number: 1
        deleted_threshold: 0.2
        flush_interval_sec: 5
        indexing_threshold_kb: 9000
        max_optimization_threads: 4
        max_segment_size_kb: 1000000
        vacuum_min_vector_number: 1000
      performance:
        async_scorer: false
        max_search_threads: 8
        optimizer_cpu_budget: -2
      snapshots_path: /qdrant/snapshots
      storage_path: /qdrant/storage
      wal:
        wal_capacity_mb: 32
        wal_segments_ahead: 0
    telemetry_disabled: true
  # Both, because a container that restarts mounts the present content, also in a pod from before shepherd was turned on or
  # off.
  start.sh: |
    #!/bin/bash
    set -euo pipefail
    cd /qdrant
    # The soft limit of open files is often 1024, but every segment opens several files.
    ulimit -Sn "$(ulimit -Hn)"
    say() { printf '%s start: %s\n' "$(date -u +%FT%TZ)" "$*" >&2; }
    # `shepherd status` shows this line.
    refuse() {
      say "not starting: $*"
      exit 1
    }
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
      refuse 'the API key is empty, and the server would accept every request. Write a key into its Secret'
    fi
    # Only the consensus gives a collection a UUID.
    grep -ls '"uuid":null' storage/collections/*/config.json | while read -r config; do
      say "warning: ${config%/*} seems to come from a server without cluster mode, so Qdrant can erase it. See docs/operations/cluster-mode.md"
    done || true
    arguments=()
    
    scheme=http
    name=q-qdrant
    domain=q-qdrant-headless.$POD_NAMESPACE.svc.cluster.local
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
    if ! joined && compgen -G 'storage/collections/*' >/dev/null; then
      refuse 'the volume has collections but belongs to no cluster, and in cluster mode Qdrant can erase them later.' \
        'Set cluster.enabled=false and restore a backup into a new release (docs/operations/cluster-mode.md),' \
        'or accept that with cluster.allowUnclusteredData=true'
    fi
    # A copy of another release's volume has the addresses of that release. Its server would take the place of a peer there.
    # The official chart writes addresses without a namespace.
    knows() { grep -Eq "://[^./]*\.$name-headless$1" storage/raft_state.json; }
    if joined && grep -q '://[a-z]' storage/raft_state.json &&
      ! knows "\.${POD_NAMESPACE}[.:]" && { knows '\.' || ! knows :; }; then
      refuse 'the volume belongs to a peer of another release or namespace. To restore volume snapshots, set shepherd.enabled=true'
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
    uri=$scheme://$POD_NAME.$domain:6335
    # The official chart stores a shorter address. A new one needs a majority without this peer, so one or two peers keep theirs.
    if joined && [ "$(grep -o '://' storage/raft_state.json | wc -l)" -lt 3 ]; then
      self=$(grep -o '"this_peer_id":[0-9]*' storage/raft_state.json) || true
      if stored=$(grep -o "\"${self#*:}\":\"$scheme://[^/\"]*" storage/raft_state.json); then uri=${stored##*\"}; fi
    fi
    arguments+=(--uri "$uri" --bootstrap "$scheme://$bootstrap.$domain:6335")
    
    # preserve keeps the files of a replica by hard links, which take no space. The server empties a replica that it could
    # not load as soon as a transfer to it begins, even if the source is damaged too. Earlier links stay: they may be from
    # before that. The sidecar removes them when the replica is Active again.
    preserve() {
      local to=storage/.shepherd/damaged/${1#storage/collections/}
      if [ -e "$to" ]; then return; fi
      if ! { mkdir -p "${to%/*}" && cp -al "$1" "$to.new" && mv "$to.new" "$to"; }; then
        refuse "cannot preserve the files of $1, which may be damaged. If the volume is full, expand it (docs/operations/grow.md)"
      fi
    }
    # A segment whose creation was interrupted has no points, and the server may delete it.
    has_points() {
      [[ $1 != *.deleted ]] &&
        [[ -s $1/mutable_id_tracker.mappings || -s $1/mutable_id_tracker.versions || -s $1/id_tracker.versions ]]
    }
    # The server takes a segment without ids for empty, and deletes points without versions.
    has_ids() {
      local mutable=$1/mutable_id_tracker
      if [ -s "$mutable.mappings" ]; then
        # A flush writes the ids, then the versions, then segment.json.
        [[ -s $mutable.versions || ! $1/segment.json -nt $mutable.mappings ]]
      elif [ -s "$1/id_tracker.mappings" ]; then
        ! cmp -s -n 16 "$1/id_tracker.mappings" /dev/zero
      else
        [ -s "$1/id_tracker.i2e" ]
      fi
    }
    # The server creates a missing file of vectors anew, and then serves the points without them.
    has_vectors() {
      local storage
      for storage in "$1"/vector_storage*; do
        if [[ -e $storage/deleted.dat && ! -s $storage/matrix.dat ]]; then return 1; fi
      done
    }
    # The server deletes a segment without a version.
    complete_segment() { [ -e "$1/version.info" ] && has_ids "$1" && has_vectors "$1"; }
    # check_replica finds the damage with which the server would start, and lose points.
    check_replica() {
      local replica=$1 collection=${1%/*} segment file
      # The server does not load a replica that has this flag. Its own flags are empty; ours are decided anew at each start.
      local flag=$collection/shard_${replica##*/}.initializing
      if [ -s "$flag" ]; then rm "$flag"; fi
      for segment in "$replica"/segments/*; do
        has_points "$segment" || continue
        for file in "$collection/config.json" "$replica/replica_state.json"; do
          [ -s "$file" ] || refuse "$file is empty or missing. $remedy"
        done
        if complete_segment "$segment" || [ -e "$flag" ]; then continue; fi
        say "warning: $segment lacks its version, ids or vectors, so the server does not load this replica. See docs/operations/damaged-files.md"
        preserve "$replica"
        echo "$segment" > "$flag"
      done
    }
    # each_replica calls a function with each directory. The server deletes shard_config.json first when it drops a shard.
    each_replica() {
      local replica
      for replica in storage/collections/{*,.[!.]*}/[0-9]*; do
        if [[ -e $replica/shard_config.json && -d $replica/segments ]]; then "$1" "$replica"; fi
      done
    }
    remedy="A damaged volume needs kubectl shepherd replace ${POD_NAME:-POD}, or a restore (docs/operations/damaged-files.md)"
    rm -rf storage/.shepherd/damaged/{*,.[!.]*}/*.new
    each_replica check_replica
    exec ./qdrant "${arguments[@]}" "$@"
  start-with-shepherd.sh: |
    #!/bin/bash
    set -euo pipefail
    cd /qdrant
    # The soft limit of open files is often 1024, but every segment opens several files.
    ulimit -Sn "$(ulimit -Hn)"
    say() { printf '%s start: %s\n' "$(date -u +%FT%TZ)" "$*" >&2; }
    # `shepherd status` shows this line.
    refuse() {
      say "not starting: $*"
      exit 1
    }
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
      refuse 'the API key is empty, and the server would accept every request. Write a key into its Secret'
    fi
    # Only the consensus gives a collection a UUID.
    grep -ls '"uuid":null' storage/collections/*/config.json | while read -r config; do
      say "warning: ${config%/*} seems to come from a server without cluster mode, so Qdrant can erase it. See docs/operations/cluster-mode.md"
    done || true
    arguments=()
    # The arguments that the init container chose, one per line.
    mapfile -t arguments < /qdrant/shepherd/arguments
    # Those of the first start in this pod, if they differ. A container that restarts does not repeat them.
    if [ -e /qdrant/shepherd/arguments-once ] && [ ! -e /qdrant/init/started ]; then
      mapfile -t arguments < /qdrant/shepherd/arguments-once
    fi
    : > /qdrant/init/started
    
    # preserve keeps the files of a replica by hard links, which take no space. The server empties a replica that it could
    # not load as soon as a transfer to it begins, even if the source is damaged too. Earlier links stay: they may be from
    # before that. The sidecar removes them when the replica is Active again.
    preserve() {
      local to=storage/.shepherd/damaged/${1#storage/collections/}
      if [ -e "$to" ]; then return; fi
      if ! { mkdir -p "${to%/*}" && cp -al "$1" "$to.new" && mv "$to.new" "$to"; }; then
        refuse "cannot preserve the files of $1, which may be damaged. If the volume is full, expand it (docs/operations/grow.md)"
      fi
    }
    # A segment whose creation was interrupted has no points, and the server may delete it.
    has_points() {
      [[ $1 != *.deleted ]] &&
        [[ -s $1/mutable_id_tracker.mappings || -s $1/mutable_id_tracker.versions || -s $1/id_tracker.versions ]]
    }
    # The server takes a segment without ids for empty, and deletes points without versions.
    has_ids() {
      local mutable=$1/mutable_id_tracker
      if [ -s "$mutable.mappings" ]; then
        # A flush writes the ids, then the versions, then segment.json.
        [[ -s $mutable.versions || ! $1/segment.json -nt $mutable.mappings ]]
      elif [ -s "$1/id_tracker.mappings" ]; then
        ! cmp -s -n 16 "$1/id_tracker.mappings" /dev/zero
      else
        [ -s "$1/id_tracker.i2e" ]
      fi
    }
    # The server creates a missing file of vectors anew, and then serves the points without them.
    has_vectors() {
      local storage
      for storage in "$1"/vector_storage*; do
        if [[ -e $storage/deleted.dat && ! -s $storage/matrix.dat ]]; then return 1; fi
      done
    }
    # The server deletes a segment without a version.
    complete_segment() { [ -e "$1/version.info" ] && has_ids "$1" && has_vectors "$1"; }
    # check_replica finds the damage with which the server would start, and lose points.
    check_replica() {
      local replica=$1 collection=${1%/*} segment file
      # The server does not load a replica that has this flag. Its own flags are empty; ours are decided anew at each start.
      local flag=$collection/shard_${replica##*/}.initializing
      if [ -s "$flag" ]; then rm "$flag"; fi
      for segment in "$replica"/segments/*; do
        has_points "$segment" || continue
        for file in "$collection/config.json" "$replica/replica_state.json"; do
          [ -s "$file" ] || refuse "$file is empty or missing. $remedy"
        done
        if complete_segment "$segment" || [ -e "$flag" ]; then continue; fi
        say "warning: $segment lacks its version, ids or vectors, so the server does not load this replica. See docs/operations/damaged-files.md"
        preserve "$replica"
        echo "$segment" > "$flag"
      done
    }
    # each_replica calls a function with each directory. The server deletes shard_config.json first when it drops a shard.
    each_replica() {
      local replica
      for replica in storage/collections/{*,.[!.]*}/[0-9]*; do
        if [[ -e $replica/shard_config.json && -d $replica/segments ]]; then "$1" "$replica"; fi
      done
    }
    remedy="A damaged volume needs kubectl shepherd replace ${POD_NAME:-POD}, or a restore (docs/operations/damaged-files.md)"
    rm -rf storage/.shepherd/damaged/{*,.[!.]*}/*.new
    each_replica check_replica
    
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
      local from=$((EPOCHSECONDS + 5340)) why=''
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
    # SIGINT closes the REST connections at once, and lets gRPC calls finish. After SIGTERM, a REST client would keep the
    # server running for up to 30 seconds: it would serve stale reads, and as a leader prevent the election. SIGTERM follows
    # for a server that is still loading, which ignores SIGINT.
    #
    # The server then waits until its peers close their connections. If a peer died, that never happens (observed with
    # 1.18.3). The grace period is too long as a limit, because it allows for a drain, so the script kills the server after
    # 30 seconds.
    finish() {
      trap '' PIPE
      hold
      # In short steps, because this shell is process 1: it would inherit a long sleep, and bash can wait for it at the end.
      {
        kill -INT "$server"
        for _ in {1..30}; do
          sleep 1
          kill -TERM "$server" || return 0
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
    # A pod that is being drained outlasts a fence, because it may have the only replica of a shard. So does one that
    # cannot ask the API server whether it is.
    ends() {
      local from=0 why=''
      { read -r from why < /qdrant/shepherd/stop; } 2>/dev/null || true
      [ "$stopping" = yes ] && { [[ $why != draining && $why != kubernetes ]] || [ "$EPOCHSECONDS" -ge "$from" ]; }
    }
    enforce() {
      until fenced; do
        kill -0 "$server" || return 0
        sleep 0.5
      done
      # The fence may be over before a large process has ended.
      : > /qdrant/init/killed || true
      kill -KILL "$server"
    }
    # The server creates this file when it has loaded its collections. Its code 101 is a panic.
    loaded=${QDRANT_INIT_FILE_PATH:-.qdrant-initialized}
    failed_to_load() { [[ $stopping = no && $code = 101 && ! -e $loaded ]]; }
    # tolerance lets the server start without the replicas that it cannot load. It is set only after their files are preserved.
    tolerance=()
    while :; do
      if fenced; then say 'the server is fenced: waiting until the pod reaches its peers'; fi
      while fenced; do
        if ends; then exit 0; fi
        sleep 0.5
      done
      env "${tolerance[@]}" ./qdrant "${arguments[@]}" "$@" &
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
      if failed_to_load && [ "${#tolerance[@]}" = 0 ]; then
        say 'the server has failed to start: trying again without the replicas that it cannot load'
        each_replica preserve
        tolerance=(QDRANT__STORAGE__HANDLE_COLLECTION_LOAD_ERRORS=true)
      elif ends || ! { rm /qdrant/init/killed 2>/dev/null || fenced; }; then
        break
      else
        tolerance=()
      fi
      [ -z "$finisher" ] || kill "$finisher" 2>/dev/null || true
      server='' finisher=''
      # For the liveness probe.
      rm -f "$loaded"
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
    if [[ $stopping = no && $code =~ ^(1|101)$ && ! -e $loaded ]]; then
      say "not starting: the server has failed during its start, and its log names the setting or the damaged file. $remedy"
    fi
    exit "$code"
---
# templates/dashboard-configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-qdrant-dashboards"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    grafana_dashboard: "1"
    helm.sh/chart: qdrant-CHART-VERSION
data:
  qdrant-test.q-qdrant.qdrant-overview.json: |
    THE CONTENT OF dashboards/qdrant-overview.json
---
# templates/growth-job.yaml
---
# Gives the StatefulSet the sizes and classes of this revision's claim templates, which Kubernetes does not let Helm change.
# It fails if the claims cannot follow. It is the last hook, because claims that have grown cannot go back.
apiVersion: batch/v1
kind: Job
metadata:
  name: "q-qdrant-upgrade"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    helm.sh/hook-weight: "100"
spec:
  # shepherd repeats what can fail for a moment.
  backoffLimit: 0
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels:
        app: qdrant-growth
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-growth
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 3000
        runAsGroup: 2000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      restartPolicy: Never
      serviceAccountName: "q-qdrant-growth"
      # Once it has deleted the StatefulSet, it creates the next one also after a signal.
      terminationGracePeriodSeconds: 130
      containers:
        - name: claim-templates
          image: "qdrant-shepherd:dev"
          imagePullPolicy: Never
          args: [claim-templates]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_TEMPLATES, value: "qdrant-storage:1Gi:,qdrant-snapshots:1Gi:"}
            - {name: SHEPHERD_REPLICAS, value: "1"}
            - {name: SHEPHERD_NEW_CLAIMS_ONLY, value: "false"}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
---
# Gives the StatefulSet the sizes and classes of this revision's claim templates, which Kubernetes does not let Helm change.
# It fails if the claims cannot follow. It is the last hook, because claims that have grown cannot go back.
apiVersion: batch/v1
kind: Job
metadata:
  name: "q-qdrant-rollback"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    helm.sh/hook-weight: "100"
spec:
  # shepherd repeats what can fail for a moment.
  backoffLimit: 0
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels:
        app: qdrant-growth
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-growth
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 3000
        runAsGroup: 2000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      restartPolicy: Never
      serviceAccountName: "q-qdrant-growth"
      # Once it has deleted the StatefulSet, it creates the next one also after a signal.
      terminationGracePeriodSeconds: 130
      containers:
        - name: claim-templates
          image: "qdrant-shepherd:dev"
          imagePullPolicy: Never
          args: [claim-templates]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_TEMPLATES, value: "qdrant-storage:1Gi:,qdrant-snapshots:1Gi:"}
            - {name: SHEPHERD_REPLICAS, value: "1"}
            - {name: SHEPHERD_NEW_CLAIMS_ONLY, value: "true"}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
---
# templates/growth-networkpolicy.yaml
# The jobs only call the API server. In a namespace that denies everything else by default, they need this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
spec:
  podSelector:
    matchLabels:
      app: qdrant-growth
      app.kubernetes.io/name: qdrant-growth
      app.kubernetes.io/instance: "q"
  # Nothing connects to it.
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
        - {port: 16443, protocol: TCP}
---
# templates/growth-role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["q-qdrant"]
    verbs: [get, patch, delete]
  # RBAC cannot limit `create` to a name.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [create]
  # Of a Role, this is its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, resourcequotas]
    verbs: [list]
  # For dry runs, which show whether a claim can grow.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
      - qdrant-snapshots-q-qdrant-0
      - qdrant-snapshots-q-qdrant-1
      - qdrant-snapshots-q-qdrant-2
      - qdrant-snapshots-q-qdrant-3
      - qdrant-snapshots-q-qdrant-4
      - qdrant-snapshots-q-qdrant-5
      - qdrant-snapshots-q-qdrant-6
      - qdrant-snapshots-q-qdrant-7
      - qdrant-snapshots-q-qdrant-8
      - qdrant-snapshots-q-qdrant-9
      - qdrant-snapshots-q-qdrant-10
      - qdrant-snapshots-q-qdrant-11
      - qdrant-snapshots-q-qdrant-12
      - qdrant-snapshots-q-qdrant-13
      - qdrant-snapshots-q-qdrant-14
      - qdrant-snapshots-q-qdrant-15
      - qdrant-snapshots-q-qdrant-16
      - qdrant-snapshots-q-qdrant-17
      - qdrant-snapshots-q-qdrant-18
      - qdrant-snapshots-q-qdrant-19
      - qdrant-snapshots-q-qdrant-20
      - qdrant-snapshots-q-qdrant-21
      - qdrant-snapshots-q-qdrant-22
      - qdrant-snapshots-q-qdrant-23
      - qdrant-snapshots-q-qdrant-24
      - qdrant-snapshots-q-qdrant-25
      - qdrant-snapshots-q-qdrant-26
      - qdrant-snapshots-q-qdrant-27
      - qdrant-snapshots-q-qdrant-28
      - qdrant-snapshots-q-qdrant-29
      - qdrant-snapshots-q-qdrant-30
      - qdrant-snapshots-q-qdrant-31
      - qdrant-snapshots-q-qdrant-32
      - qdrant-snapshots-q-qdrant-33
      - qdrant-snapshots-q-qdrant-34
      - qdrant-snapshots-q-qdrant-35
      - qdrant-snapshots-q-qdrant-36
      - qdrant-snapshots-q-qdrant-37
      - qdrant-snapshots-q-qdrant-38
      - qdrant-snapshots-q-qdrant-39
      - qdrant-snapshots-q-qdrant-40
      - qdrant-snapshots-q-qdrant-41
      - qdrant-snapshots-q-qdrant-42
      - qdrant-snapshots-q-qdrant-43
      - qdrant-snapshots-q-qdrant-44
      - qdrant-snapshots-q-qdrant-45
      - qdrant-snapshots-q-qdrant-46
      - qdrant-snapshots-q-qdrant-47
      - qdrant-snapshots-q-qdrant-48
      - qdrant-snapshots-q-qdrant-49
      - qdrant-snapshots-q-qdrant-50
      - qdrant-snapshots-q-qdrant-51
      - qdrant-snapshots-q-qdrant-52
      - qdrant-snapshots-q-qdrant-53
      - qdrant-snapshots-q-qdrant-54
      - qdrant-snapshots-q-qdrant-55
      - qdrant-snapshots-q-qdrant-56
      - qdrant-snapshots-q-qdrant-57
      - qdrant-snapshots-q-qdrant-58
      - qdrant-snapshots-q-qdrant-59
      - qdrant-snapshots-q-qdrant-60
      - qdrant-snapshots-q-qdrant-61
      - qdrant-snapshots-q-qdrant-62
      - qdrant-snapshots-q-qdrant-63
      - qdrant-snapshots-q-qdrant-64
      - qdrant-snapshots-q-qdrant-65
      - qdrant-snapshots-q-qdrant-66
      - qdrant-snapshots-q-qdrant-67
      - qdrant-snapshots-q-qdrant-68
      - qdrant-snapshots-q-qdrant-69
      - qdrant-snapshots-q-qdrant-70
      - qdrant-snapshots-q-qdrant-71
      - qdrant-snapshots-q-qdrant-72
      - qdrant-snapshots-q-qdrant-73
      - qdrant-snapshots-q-qdrant-74
      - qdrant-snapshots-q-qdrant-75
      - qdrant-snapshots-q-qdrant-76
      - qdrant-snapshots-q-qdrant-77
      - qdrant-snapshots-q-qdrant-78
      - qdrant-snapshots-q-qdrant-79
      - qdrant-snapshots-q-qdrant-80
      - qdrant-snapshots-q-qdrant-81
      - qdrant-snapshots-q-qdrant-82
      - qdrant-snapshots-q-qdrant-83
      - qdrant-snapshots-q-qdrant-84
      - qdrant-snapshots-q-qdrant-85
      - qdrant-snapshots-q-qdrant-86
      - qdrant-snapshots-q-qdrant-87
      - qdrant-snapshots-q-qdrant-88
      - qdrant-snapshots-q-qdrant-89
      - qdrant-snapshots-q-qdrant-90
      - qdrant-snapshots-q-qdrant-91
      - qdrant-snapshots-q-qdrant-92
      - qdrant-snapshots-q-qdrant-93
      - qdrant-snapshots-q-qdrant-94
      - qdrant-snapshots-q-qdrant-95
      - qdrant-snapshots-q-qdrant-96
      - qdrant-snapshots-q-qdrant-97
      - qdrant-snapshots-q-qdrant-98
      - qdrant-snapshots-q-qdrant-99
      - qdrant-audit-q-qdrant-0
      - qdrant-audit-q-qdrant-1
      - qdrant-audit-q-qdrant-2
      - qdrant-audit-q-qdrant-3
      - qdrant-audit-q-qdrant-4
      - qdrant-audit-q-qdrant-5
      - qdrant-audit-q-qdrant-6
      - qdrant-audit-q-qdrant-7
      - qdrant-audit-q-qdrant-8
      - qdrant-audit-q-qdrant-9
      - qdrant-audit-q-qdrant-10
      - qdrant-audit-q-qdrant-11
      - qdrant-audit-q-qdrant-12
      - qdrant-audit-q-qdrant-13
      - qdrant-audit-q-qdrant-14
      - qdrant-audit-q-qdrant-15
      - qdrant-audit-q-qdrant-16
      - qdrant-audit-q-qdrant-17
      - qdrant-audit-q-qdrant-18
      - qdrant-audit-q-qdrant-19
      - qdrant-audit-q-qdrant-20
      - qdrant-audit-q-qdrant-21
      - qdrant-audit-q-qdrant-22
      - qdrant-audit-q-qdrant-23
      - qdrant-audit-q-qdrant-24
      - qdrant-audit-q-qdrant-25
      - qdrant-audit-q-qdrant-26
      - qdrant-audit-q-qdrant-27
      - qdrant-audit-q-qdrant-28
      - qdrant-audit-q-qdrant-29
      - qdrant-audit-q-qdrant-30
      - qdrant-audit-q-qdrant-31
      - qdrant-audit-q-qdrant-32
      - qdrant-audit-q-qdrant-33
      - qdrant-audit-q-qdrant-34
      - qdrant-audit-q-qdrant-35
      - qdrant-audit-q-qdrant-36
      - qdrant-audit-q-qdrant-37
      - qdrant-audit-q-qdrant-38
      - qdrant-audit-q-qdrant-39
      - qdrant-audit-q-qdrant-40
      - qdrant-audit-q-qdrant-41
      - qdrant-audit-q-qdrant-42
      - qdrant-audit-q-qdrant-43
      - qdrant-audit-q-qdrant-44
      - qdrant-audit-q-qdrant-45
      - qdrant-audit-q-qdrant-46
      - qdrant-audit-q-qdrant-47
      - qdrant-audit-q-qdrant-48
      - qdrant-audit-q-qdrant-49
      - qdrant-audit-q-qdrant-50
      - qdrant-audit-q-qdrant-51
      - qdrant-audit-q-qdrant-52
      - qdrant-audit-q-qdrant-53
      - qdrant-audit-q-qdrant-54
      - qdrant-audit-q-qdrant-55
      - qdrant-audit-q-qdrant-56
      - qdrant-audit-q-qdrant-57
      - qdrant-audit-q-qdrant-58
      - qdrant-audit-q-qdrant-59
      - qdrant-audit-q-qdrant-60
      - qdrant-audit-q-qdrant-61
      - qdrant-audit-q-qdrant-62
      - qdrant-audit-q-qdrant-63
      - qdrant-audit-q-qdrant-64
      - qdrant-audit-q-qdrant-65
      - qdrant-audit-q-qdrant-66
      - qdrant-audit-q-qdrant-67
      - qdrant-audit-q-qdrant-68
      - qdrant-audit-q-qdrant-69
      - qdrant-audit-q-qdrant-70
      - qdrant-audit-q-qdrant-71
      - qdrant-audit-q-qdrant-72
      - qdrant-audit-q-qdrant-73
      - qdrant-audit-q-qdrant-74
      - qdrant-audit-q-qdrant-75
      - qdrant-audit-q-qdrant-76
      - qdrant-audit-q-qdrant-77
      - qdrant-audit-q-qdrant-78
      - qdrant-audit-q-qdrant-79
      - qdrant-audit-q-qdrant-80
      - qdrant-audit-q-qdrant-81
      - qdrant-audit-q-qdrant-82
      - qdrant-audit-q-qdrant-83
      - qdrant-audit-q-qdrant-84
      - qdrant-audit-q-qdrant-85
      - qdrant-audit-q-qdrant-86
      - qdrant-audit-q-qdrant-87
      - qdrant-audit-q-qdrant-88
      - qdrant-audit-q-qdrant-89
      - qdrant-audit-q-qdrant-90
      - qdrant-audit-q-qdrant-91
      - qdrant-audit-q-qdrant-92
      - qdrant-audit-q-qdrant-93
      - qdrant-audit-q-qdrant-94
      - qdrant-audit-q-qdrant-95
      - qdrant-audit-q-qdrant-96
      - qdrant-audit-q-qdrant-97
      - qdrant-audit-q-qdrant-98
      - qdrant-audit-q-qdrant-99
    verbs: [patch]
---
# templates/growth-rolebinding.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "q-qdrant-growth"
subjects:
  - kind: ServiceAccount
    name: "q-qdrant-growth"
    namespace: "qdrant-test"
---
# templates/growth-serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "q-qdrant-growth"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-10"
automountServiceAccountToken: false
---
# templates/guard-binding.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "qdrant-test.q-qdrant"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  policyName: "qdrant-test.q-qdrant"
  validationActions: [Deny]
  paramRef:
    name: "q-shepherd"
    namespace: "qdrant-test"
    parameterNotFoundAction: Allow
---
# templates/guard-keeper-binding.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: "qdrant-test.q-qdrant.keeper"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: "qdrant-test.q-qdrant.keeper"
  validationActions: [Audit]
  paramRef:
    name: "q-shepherd"
    namespace: "qdrant-test"
    parameterNotFoundAction: Allow
---
# templates/guard-keeper-policy.yaml
# This policy refuses nothing. When the last bound policy with a ConfigMap as parameter is deleted, the API server stops
# watching ConfigMaps for good and evaluates later policies with stale parameters (observed with Kubernetes 1.36).
# Therefore this policy and its binding are kept when the release is uninstalled.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "qdrant-test.q-qdrant.keeper"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: "qdrant-test"}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets/scale]
        resourceNames: ["q-qdrant"]
        operations: [UPDATE]
  validations:
    - expression: "true"
---
# templates/guard-policy.yaml
# Refuses to scale down below the number of pods that hold all copies. Above it, the pods that leave must be drained, or
# their drain must fit into their grace period. The check runs before any pod is deleted. `shepherd tend` maintains the
# ConfigMap with its parameters; without the ConfigMap, the policy allows everything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: "qdrant-test.q-qdrant"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    # Match by name and namespace: the Scale object that `kubectl scale` and autoscalers send has no labels.
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: "qdrant-test"}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: ["q-qdrant"]
        operations: [UPDATE]
  variables:
    # A Scale object has no field replicas if the value is 0.
    - name: was
      expression: "has(oldObject.spec.replicas) ? oldObject.spec.replicas : 0"
    - name: wanted
      expression: "has(object.spec.replicas) ? object.spec.replicas : 0"
    - name: guarded
      expression: "!has(params.data) || !('guard' in params.data) || params.data['guard'] != 'off'"
    # Scaling to 0 is allowed: nothing is drained, and the data is still on the volumes when the pods come back.
    - name: shrinks
      expression: "variables.guarded && variables.wanted < variables.was && variables.wanted > 0"
    - name: least
      expression: "has(params.data) && 'minReplicas' in params.data ? int(params.data['minReplicas']) : 0"
    - name: broken
      expression: "has(params.data) && 'whole' in params.data && params.data['whole'] == 'false'"
    # An older tend does not write drainable.
    - name: drainable
      expression: "has(params.data) && 'drainable' in params.data ? int(params.data['drainable']) : (variables.broken ? variables.was : 0)"
  validations:
    - expression: "!variables.shrinks || variables.wanted >= variables.least"
      reason: Invalid
      messageExpression: >-
        "replicas: " + string(variables.wanted) + " peers cannot hold the " + string(variables.least) + " copies of each shard that a collection requires; set replicas=" + string(variables.least) +
        " or more, or lower the replication factor of the collection. To turn the guard off: kubectl -n qdrant-test patch configmap q-shepherd --type merge -p '{\"data\":{\"guard\":\"off\"}}'"
    # For an autoscaler, tend reads "cannot scale down to N now" in the status of the HorizontalPodAutoscaler.
    - expression: "!variables.shrinks || variables.wanted >= variables.drainable"
      reason: Invalid
      messageExpression: >-
        "replicas: cannot scale down to " + string(variables.wanted) + " now: " +
        (!variables.broken ? "the shards of the pods that leave cannot be moved within their grace period" :
        'reason' in params.data ? params.data['reason'] : "some shards lack Active replicas") +
        ". If the autoscaler wants this, shepherd drains the pods first, while they run" +
        ". To turn the guard off: kubectl -n qdrant-test patch configmap q-shepherd --type merge -p '{\"data\":{\"guard\":\"off\"}}'"
---
# templates/hpa.yaml
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: "q-qdrant"
  minReplicas: 3
  maxReplicas: 10
  # Measure the server container only, because the other containers do not reflect its load.
  metrics:
    - type: ContainerResource
      containerResource:
        name: cpu
        container: qdrant
        target:
          type: Utilization
          averageUtilization: 70
  behavior:
    scaleDown:
      policies:
      - periodSeconds: 900
        type: Pods
        value: 1
      stabilizationWindowSeconds: 1800
    scaleUp:
      policies:
      - periodSeconds: 300
        type: Pods
        value: 1
      stabilizationWindowSeconds: 120
---
# templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  podSelector:
    matchLabels:
      app: "qdrant"
      app.kubernetes.io/name: "qdrant"
      app.kubernetes.io/instance: "q"
  policyTypes: [Ingress, Egress]
  ingress:
    # Clients. The rule always has `from` entries, because a rule without `from` admits everybody.
    - from:
        - podSelector:
            matchLabels:
              qdrant-client: "true"
        - podSelector:
            matchLabels:
              app: qdrant-test
              app.kubernetes.io/name: qdrant-test
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6334, protocol: TCP}
    - from:
        - podSelector:
            matchLabels:
              app: qdrant-shepherd
              app.kubernetes.io/name: qdrant-shepherd
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        # `shepherd audit` asks the sidecars while a peer is down.
        - {port: 6338, protocol: TCP}
    # Peers. They need port 6333 too: a snapshot transfer downloads from the REST port of the other peer.
    - from:
        - podSelector:
            matchLabels:
              app: "qdrant"
              app.kubernetes.io/name: "qdrant"
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6335, protocol: TCP}
        # The probes of the fence.
        - {port: 6338, protocol: TCP}
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: 6336, protocol: TCP}
        - {port: 6338, protocol: TCP}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - to:
        - podSelector:
            matchLabels:
              app: "qdrant"
              app.kubernetes.io/name: "qdrant"
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6335, protocol: TCP}
        # The probes of the fence.
        - {port: 6338, protocol: TCP}
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
        - {port: 16443, protocol: TCP}
---
# templates/pdb.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      app: "qdrant"
      app.kubernetes.io/name: "qdrant"
      app.kubernetes.io/instance: "q"
---
# templates/service-clients.yaml
# The addresses of the ready pods, for client-side load balancing (round_robin in gRPC).
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-clients"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/component: clients
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  clusterIP: None
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
---
# templates/service-headless.yaml
# Gives each peer a DNS name, even if the pod is not ready, because peers must find each other before they become ready.
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-headless"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/component: cluster-discovery
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
    - {name: p2p, port: 6335, targetPort: p2p, protocol: TCP}
    - {name: metrics, port: 6336, targetPort: metrics, protocol: TCP}
    - {name: shepherd, port: 6338, targetPort: shepherd, protocol: TCP}
---
# templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  type: ClusterIP
  
  
  sessionAffinity: ClientIP
  sessionAffinityConfig:
    clientIP:
      timeoutSeconds: 10800
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
---
# templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
automountServiceAccountToken: false
---
# templates/shepherd-pod-role.yaml
# Permissions of `shepherd start` and `shepherd watch`: read the StatefulSet, its pods and claims, annotate the claims,
# and hold the stop permit. All rules list names, so that they do not apply to other releases.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "q-qdrant-pod"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["q-qdrant"]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      
      - q-qdrant-0
      - q-qdrant-1
      - q-qdrant-2
      - q-qdrant-3
      - q-qdrant-4
      - q-qdrant-5
      - q-qdrant-6
      - q-qdrant-7
      - q-qdrant-8
      - q-qdrant-9
      - q-qdrant-10
      - q-qdrant-11
      - q-qdrant-12
      - q-qdrant-13
      - q-qdrant-14
      - q-qdrant-15
      - q-qdrant-16
      - q-qdrant-17
      - q-qdrant-18
      - q-qdrant-19
      - q-qdrant-20
      - q-qdrant-21
      - q-qdrant-22
      - q-qdrant-23
      - q-qdrant-24
      - q-qdrant-25
      - q-qdrant-26
      - q-qdrant-27
      - q-qdrant-28
      - q-qdrant-29
      - q-qdrant-30
      - q-qdrant-31
      - q-qdrant-32
      - q-qdrant-33
      - q-qdrant-34
      - q-qdrant-35
      - q-qdrant-36
      - q-qdrant-37
      - q-qdrant-38
      - q-qdrant-39
      - q-qdrant-40
      - q-qdrant-41
      - q-qdrant-42
      - q-qdrant-43
      - q-qdrant-44
      - q-qdrant-45
      - q-qdrant-46
      - q-qdrant-47
      - q-qdrant-48
      - q-qdrant-49
      - q-qdrant-50
      - q-qdrant-51
      - q-qdrant-52
      - q-qdrant-53
      - q-qdrant-54
      - q-qdrant-55
      - q-qdrant-56
      - q-qdrant-57
      - q-qdrant-58
      - q-qdrant-59
      - q-qdrant-60
      - q-qdrant-61
      - q-qdrant-62
      - q-qdrant-63
      - q-qdrant-64
      - q-qdrant-65
      - q-qdrant-66
      - q-qdrant-67
      - q-qdrant-68
      - q-qdrant-69
      - q-qdrant-70
      - q-qdrant-71
      - q-qdrant-72
      - q-qdrant-73
      - q-qdrant-74
      - q-qdrant-75
      - q-qdrant-76
      - q-qdrant-77
      - q-qdrant-78
      - q-qdrant-79
      - q-qdrant-80
      - q-qdrant-81
      - q-qdrant-82
      - q-qdrant-83
      - q-qdrant-84
      - q-qdrant-85
      - q-qdrant-86
      - q-qdrant-87
      - q-qdrant-88
      - q-qdrant-89
      - q-qdrant-90
      - q-qdrant-91
      - q-qdrant-92
      - q-qdrant-93
      - q-qdrant-94
      - q-qdrant-95
      - q-qdrant-96
      - q-qdrant-97
      - q-qdrant-98
      - q-qdrant-99
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
    verbs: [get, patch]
  # To detect that the namespace is being deleted. A Role allows this for its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["q-qdrant-stop"]
    verbs: [get, update]
---
# templates/shepherd-pod-rolebinding.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "q-qdrant-pod"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "q-qdrant-pod"
subjects:
  - kind: ServiceAccount
    name: "q-qdrant"
    namespace: "qdrant-test"
---
# templates/shepherd-stop-lease.yaml
# The stop permit, which lets one pod stop at a time. The chart creates it, so that pods need no permission to create
# Leases.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: "q-qdrant-stop"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
---
# templates/shepherd-tend-configmap.yaml
# State that tend publishes (minReplicas, drainable, deletable, whole, reason, made, unattended, comparisons.v1), and entries that people
# set: `acceptLoss` and `acceptOverwrite` list shards, `scale` and `replace` are requests of these commands, and
# `guard: "off"` allows any scale-down. The manifest has no entries, so that an upgrade does not change them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
---
# templates/shepherd-tend-deployment.yaml
# The component that changes the cluster. To see its state, run
# `kubectl exec deploy/q-shepherd -- /shepherd status`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant-shepherd
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-shepherd
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  replicas: 1
  # Only the holder of the Lease acts, so a new pod can start while the old one still runs.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app: qdrant-shepherd
      app.kubernetes.io/name: qdrant-shepherd
      app.kubernetes.io/instance: "q"
  template:
    metadata:
      labels:
        app: qdrant-shepherd
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-shepherd
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 3000
        runAsGroup: 2000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: "q-shepherd"
      terminationGracePeriodSeconds: 30
      containers:
        - name: tend
          image: "qdrant-shepherd:dev"
          imagePullPolicy: Never
          args: [tend]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
            - {name: SHEPHERD_SCHEME, value: "http"}
            - {name: SHEPHERD_P2P_SCHEME, value: "http"}
            - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
            - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
            - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
            - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
            - {name: SHEPHERD_LEADER_LEASE, value: "q-shepherd"}
            - {name: SHEPHERD_AUTOSCALED, value: "true"}
            - {name: SHEPHERD_STATE_CONFIGMAP, value: "q-shepherd"}
            - {name: SHEPHERD_INTERVAL, value: 3s}
            - {name: SHEPHERD_CONFIRM, value: "3"}
            - {name: SHEPHERD_DRY_RUN, value: "false"}
            - {name: SHEPHERD_SEARCH_REPLICAS_ABOVE, value: "3"}
            - {name: SHEPHERD_SEARCH_REPLICAS_MEMORY, value: "1Gi"}
            - {name: SHEPHERD_STRATEGY, value: "count"}
            - {name: SHEPHERD_MAX_CONCURRENT_TRANSFERS, value: "2"}
            - {name: SHEPHERD_READ_NODES, value: "false"}
            - {name: SHEPHERD_TEMPORARY_REPLICAS_BYTES, value: "256Mi"}
            - {name: SHEPHERD_COMPARE_REQUESTS_PER_MINUTE, value: "60"}
            - {name: SHEPHERD_REPAIR_TRANSFERS, value: "true"}
            - {name: SHEPHERD_QUOTAS, value: "{\"enabled\":true,\"max_disk_usage_percent\":100}"}
            - {name: SHEPHERD_GROW, value: "true"}
            - {name: SHEPHERD_RESIZE_RESTART_AFTER, value: 300s}
            - {name: SHEPHERD_REPLACE_LOST_VOLUMES, value: "false"}
          ports:
            - {name: shepherd, containerPort: 6338, protocol: TCP}
          livenessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
      volumes:
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
        - name: shepherd-keys
          projected:
            defaultMode: 0444
            sources:
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "api-key", path: api-key}]
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "alt-api-key", path: alt-api-key}]
                  optional: true
---
# templates/shepherd-tend-lease.yaml
# The leader Lease: only its holder acts.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
---
# templates/shepherd-tend-networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  podSelector:
    matchLabels:
      app: qdrant-shepherd
      app.kubernetes.io/name: qdrant-shepherd
      app.kubernetes.io/instance: "q"
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: 6338, protocol: TCP}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - to:
        - podSelector:
            matchLabels:
              app: "qdrant"
              app.kubernetes.io/name: "qdrant"
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6338, protocol: TCP}
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
        - {port: 8443, protocol: TCP}
        - {port: 16443, protocol: TCP}
---
# templates/shepherd-tend-role.yaml
# Permissions of `shepherd tend`: read and scale the StatefulSet, read its autoscaler, watch pods and claims, annotate
# claims, delete a pod that cannot recover, and create Events. RBAC cannot limit watches to a useful list of names, so
# tend sees all pods and claims in the namespace. It changes only those of this release.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["q-qdrant"]
    verbs: [get]
  # To lower the number of pods for `shepherd scale`, once those that leave are drained.
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: ["q-qdrant"]
    verbs: [get, update]
  # To drain the pods that the autoscaler wants to remove.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    resourceNames: ["q-qdrant"]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      
      - q-qdrant-0
      - q-qdrant-1
      - q-qdrant-2
      - q-qdrant-3
      - q-qdrant-4
      - q-qdrant-5
      - q-qdrant-6
      - q-qdrant-7
      - q-qdrant-8
      - q-qdrant-9
      - q-qdrant-10
      - q-qdrant-11
      - q-qdrant-12
      - q-qdrant-13
      - q-qdrant-14
      - q-qdrant-15
      - q-qdrant-16
      - q-qdrant-17
      - q-qdrant-18
      - q-qdrant-19
      - q-qdrant-20
      - q-qdrant-21
      - q-qdrant-22
      - q-qdrant-23
      - q-qdrant-24
      - q-qdrant-25
      - q-qdrant-26
      - q-qdrant-27
      - q-qdrant-28
      - q-qdrant-29
      - q-qdrant-30
      - q-qdrant-31
      - q-qdrant-32
      - q-qdrant-33
      - q-qdrant-34
      - q-qdrant-35
      - q-qdrant-36
      - q-qdrant-37
      - q-qdrant-38
      - q-qdrant-39
      - q-qdrant-40
      - q-qdrant-41
      - q-qdrant-42
      - q-qdrant-43
      - q-qdrant-44
      - q-qdrant-45
      - q-qdrant-46
      - q-qdrant-47
      - q-qdrant-48
      - q-qdrant-49
      - q-qdrant-50
      - q-qdrant-51
      - q-qdrant-52
      - q-qdrant-53
      - q-qdrant-54
      - q-qdrant-55
      - q-qdrant-56
      - q-qdrant-57
      - q-qdrant-58
      - q-qdrant-59
      - q-qdrant-60
      - q-qdrant-61
      - q-qdrant-62
      - q-qdrant-63
      - q-qdrant-64
      - q-qdrant-65
      - q-qdrant-66
      - q-qdrant-67
      - q-qdrant-68
      - q-qdrant-69
      - q-qdrant-70
      - q-qdrant-71
      - q-qdrant-72
      - q-qdrant-73
      - q-qdrant-74
      - q-qdrant-75
      - q-qdrant-76
      - q-qdrant-77
      - q-qdrant-78
      - q-qdrant-79
      - q-qdrant-80
      - q-qdrant-81
      - q-qdrant-82
      - q-qdrant-83
      - q-qdrant-84
      - q-qdrant-85
      - q-qdrant-86
      - q-qdrant-87
      - q-qdrant-88
      - q-qdrant-89
      - q-qdrant-90
      - q-qdrant-91
      - q-qdrant-92
      - q-qdrant-93
      - q-qdrant-94
      - q-qdrant-95
      - q-qdrant-96
      - q-qdrant-97
      - q-qdrant-98
      - q-qdrant-99
    verbs: [delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
    verbs: [get, patch]
  # To grow the claims.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      
      - qdrant-storage-q-qdrant-0
      - qdrant-storage-q-qdrant-1
      - qdrant-storage-q-qdrant-2
      - qdrant-storage-q-qdrant-3
      - qdrant-storage-q-qdrant-4
      - qdrant-storage-q-qdrant-5
      - qdrant-storage-q-qdrant-6
      - qdrant-storage-q-qdrant-7
      - qdrant-storage-q-qdrant-8
      - qdrant-storage-q-qdrant-9
      - qdrant-storage-q-qdrant-10
      - qdrant-storage-q-qdrant-11
      - qdrant-storage-q-qdrant-12
      - qdrant-storage-q-qdrant-13
      - qdrant-storage-q-qdrant-14
      - qdrant-storage-q-qdrant-15
      - qdrant-storage-q-qdrant-16
      - qdrant-storage-q-qdrant-17
      - qdrant-storage-q-qdrant-18
      - qdrant-storage-q-qdrant-19
      - qdrant-storage-q-qdrant-20
      - qdrant-storage-q-qdrant-21
      - qdrant-storage-q-qdrant-22
      - qdrant-storage-q-qdrant-23
      - qdrant-storage-q-qdrant-24
      - qdrant-storage-q-qdrant-25
      - qdrant-storage-q-qdrant-26
      - qdrant-storage-q-qdrant-27
      - qdrant-storage-q-qdrant-28
      - qdrant-storage-q-qdrant-29
      - qdrant-storage-q-qdrant-30
      - qdrant-storage-q-qdrant-31
      - qdrant-storage-q-qdrant-32
      - qdrant-storage-q-qdrant-33
      - qdrant-storage-q-qdrant-34
      - qdrant-storage-q-qdrant-35
      - qdrant-storage-q-qdrant-36
      - qdrant-storage-q-qdrant-37
      - qdrant-storage-q-qdrant-38
      - qdrant-storage-q-qdrant-39
      - qdrant-storage-q-qdrant-40
      - qdrant-storage-q-qdrant-41
      - qdrant-storage-q-qdrant-42
      - qdrant-storage-q-qdrant-43
      - qdrant-storage-q-qdrant-44
      - qdrant-storage-q-qdrant-45
      - qdrant-storage-q-qdrant-46
      - qdrant-storage-q-qdrant-47
      - qdrant-storage-q-qdrant-48
      - qdrant-storage-q-qdrant-49
      - qdrant-storage-q-qdrant-50
      - qdrant-storage-q-qdrant-51
      - qdrant-storage-q-qdrant-52
      - qdrant-storage-q-qdrant-53
      - qdrant-storage-q-qdrant-54
      - qdrant-storage-q-qdrant-55
      - qdrant-storage-q-qdrant-56
      - qdrant-storage-q-qdrant-57
      - qdrant-storage-q-qdrant-58
      - qdrant-storage-q-qdrant-59
      - qdrant-storage-q-qdrant-60
      - qdrant-storage-q-qdrant-61
      - qdrant-storage-q-qdrant-62
      - qdrant-storage-q-qdrant-63
      - qdrant-storage-q-qdrant-64
      - qdrant-storage-q-qdrant-65
      - qdrant-storage-q-qdrant-66
      - qdrant-storage-q-qdrant-67
      - qdrant-storage-q-qdrant-68
      - qdrant-storage-q-qdrant-69
      - qdrant-storage-q-qdrant-70
      - qdrant-storage-q-qdrant-71
      - qdrant-storage-q-qdrant-72
      - qdrant-storage-q-qdrant-73
      - qdrant-storage-q-qdrant-74
      - qdrant-storage-q-qdrant-75
      - qdrant-storage-q-qdrant-76
      - qdrant-storage-q-qdrant-77
      - qdrant-storage-q-qdrant-78
      - qdrant-storage-q-qdrant-79
      - qdrant-storage-q-qdrant-80
      - qdrant-storage-q-qdrant-81
      - qdrant-storage-q-qdrant-82
      - qdrant-storage-q-qdrant-83
      - qdrant-storage-q-qdrant-84
      - qdrant-storage-q-qdrant-85
      - qdrant-storage-q-qdrant-86
      - qdrant-storage-q-qdrant-87
      - qdrant-storage-q-qdrant-88
      - qdrant-storage-q-qdrant-89
      - qdrant-storage-q-qdrant-90
      - qdrant-storage-q-qdrant-91
      - qdrant-storage-q-qdrant-92
      - qdrant-storage-q-qdrant-93
      - qdrant-storage-q-qdrant-94
      - qdrant-storage-q-qdrant-95
      - qdrant-storage-q-qdrant-96
      - qdrant-storage-q-qdrant-97
      - qdrant-storage-q-qdrant-98
      - qdrant-storage-q-qdrant-99
      - qdrant-snapshots-q-qdrant-0
      - qdrant-snapshots-q-qdrant-1
      - qdrant-snapshots-q-qdrant-2
      - qdrant-snapshots-q-qdrant-3
      - qdrant-snapshots-q-qdrant-4
      - qdrant-snapshots-q-qdrant-5
      - qdrant-snapshots-q-qdrant-6
      - qdrant-snapshots-q-qdrant-7
      - qdrant-snapshots-q-qdrant-8
      - qdrant-snapshots-q-qdrant-9
      - qdrant-snapshots-q-qdrant-10
      - qdrant-snapshots-q-qdrant-11
      - qdrant-snapshots-q-qdrant-12
      - qdrant-snapshots-q-qdrant-13
      - qdrant-snapshots-q-qdrant-14
      - qdrant-snapshots-q-qdrant-15
      - qdrant-snapshots-q-qdrant-16
      - qdrant-snapshots-q-qdrant-17
      - qdrant-snapshots-q-qdrant-18
      - qdrant-snapshots-q-qdrant-19
      - qdrant-snapshots-q-qdrant-20
      - qdrant-snapshots-q-qdrant-21
      - qdrant-snapshots-q-qdrant-22
      - qdrant-snapshots-q-qdrant-23
      - qdrant-snapshots-q-qdrant-24
      - qdrant-snapshots-q-qdrant-25
      - qdrant-snapshots-q-qdrant-26
      - qdrant-snapshots-q-qdrant-27
      - qdrant-snapshots-q-qdrant-28
      - qdrant-snapshots-q-qdrant-29
      - qdrant-snapshots-q-qdrant-30
      - qdrant-snapshots-q-qdrant-31
      - qdrant-snapshots-q-qdrant-32
      - qdrant-snapshots-q-qdrant-33
      - qdrant-snapshots-q-qdrant-34
      - qdrant-snapshots-q-qdrant-35
      - qdrant-snapshots-q-qdrant-36
      - qdrant-snapshots-q-qdrant-37
      - qdrant-snapshots-q-qdrant-38
      - qdrant-snapshots-q-qdrant-39
      - qdrant-snapshots-q-qdrant-40
      - qdrant-snapshots-q-qdrant-41
      - qdrant-snapshots-q-qdrant-42
      - qdrant-snapshots-q-qdrant-43
      - qdrant-snapshots-q-qdrant-44
      - qdrant-snapshots-q-qdrant-45
      - qdrant-snapshots-q-qdrant-46
      - qdrant-snapshots-q-qdrant-47
      - qdrant-snapshots-q-qdrant-48
      - qdrant-snapshots-q-qdrant-49
      - qdrant-snapshots-q-qdrant-50
      - qdrant-snapshots-q-qdrant-51
      - qdrant-snapshots-q-qdrant-52
      - qdrant-snapshots-q-qdrant-53
      - qdrant-snapshots-q-qdrant-54
      - qdrant-snapshots-q-qdrant-55
      - qdrant-snapshots-q-qdrant-56
      - qdrant-snapshots-q-qdrant-57
      - qdrant-snapshots-q-qdrant-58
      - qdrant-snapshots-q-qdrant-59
      - qdrant-snapshots-q-qdrant-60
      - qdrant-snapshots-q-qdrant-61
      - qdrant-snapshots-q-qdrant-62
      - qdrant-snapshots-q-qdrant-63
      - qdrant-snapshots-q-qdrant-64
      - qdrant-snapshots-q-qdrant-65
      - qdrant-snapshots-q-qdrant-66
      - qdrant-snapshots-q-qdrant-67
      - qdrant-snapshots-q-qdrant-68
      - qdrant-snapshots-q-qdrant-69
      - qdrant-snapshots-q-qdrant-70
      - qdrant-snapshots-q-qdrant-71
      - qdrant-snapshots-q-qdrant-72
      - qdrant-snapshots-q-qdrant-73
      - qdrant-snapshots-q-qdrant-74
      - qdrant-snapshots-q-qdrant-75
      - qdrant-snapshots-q-qdrant-76
      - qdrant-snapshots-q-qdrant-77
      - qdrant-snapshots-q-qdrant-78
      - qdrant-snapshots-q-qdrant-79
      - qdrant-snapshots-q-qdrant-80
      - qdrant-snapshots-q-qdrant-81
      - qdrant-snapshots-q-qdrant-82
      - qdrant-snapshots-q-qdrant-83
      - qdrant-snapshots-q-qdrant-84
      - qdrant-snapshots-q-qdrant-85
      - qdrant-snapshots-q-qdrant-86
      - qdrant-snapshots-q-qdrant-87
      - qdrant-snapshots-q-qdrant-88
      - qdrant-snapshots-q-qdrant-89
      - qdrant-snapshots-q-qdrant-90
      - qdrant-snapshots-q-qdrant-91
      - qdrant-snapshots-q-qdrant-92
      - qdrant-snapshots-q-qdrant-93
      - qdrant-snapshots-q-qdrant-94
      - qdrant-snapshots-q-qdrant-95
      - qdrant-snapshots-q-qdrant-96
      - qdrant-snapshots-q-qdrant-97
      - qdrant-snapshots-q-qdrant-98
      - qdrant-snapshots-q-qdrant-99
      - qdrant-audit-q-qdrant-0
      - qdrant-audit-q-qdrant-1
      - qdrant-audit-q-qdrant-2
      - qdrant-audit-q-qdrant-3
      - qdrant-audit-q-qdrant-4
      - qdrant-audit-q-qdrant-5
      - qdrant-audit-q-qdrant-6
      - qdrant-audit-q-qdrant-7
      - qdrant-audit-q-qdrant-8
      - qdrant-audit-q-qdrant-9
      - qdrant-audit-q-qdrant-10
      - qdrant-audit-q-qdrant-11
      - qdrant-audit-q-qdrant-12
      - qdrant-audit-q-qdrant-13
      - qdrant-audit-q-qdrant-14
      - qdrant-audit-q-qdrant-15
      - qdrant-audit-q-qdrant-16
      - qdrant-audit-q-qdrant-17
      - qdrant-audit-q-qdrant-18
      - qdrant-audit-q-qdrant-19
      - qdrant-audit-q-qdrant-20
      - qdrant-audit-q-qdrant-21
      - qdrant-audit-q-qdrant-22
      - qdrant-audit-q-qdrant-23
      - qdrant-audit-q-qdrant-24
      - qdrant-audit-q-qdrant-25
      - qdrant-audit-q-qdrant-26
      - qdrant-audit-q-qdrant-27
      - qdrant-audit-q-qdrant-28
      - qdrant-audit-q-qdrant-29
      - qdrant-audit-q-qdrant-30
      - qdrant-audit-q-qdrant-31
      - qdrant-audit-q-qdrant-32
      - qdrant-audit-q-qdrant-33
      - qdrant-audit-q-qdrant-34
      - qdrant-audit-q-qdrant-35
      - qdrant-audit-q-qdrant-36
      - qdrant-audit-q-qdrant-37
      - qdrant-audit-q-qdrant-38
      - qdrant-audit-q-qdrant-39
      - qdrant-audit-q-qdrant-40
      - qdrant-audit-q-qdrant-41
      - qdrant-audit-q-qdrant-42
      - qdrant-audit-q-qdrant-43
      - qdrant-audit-q-qdrant-44
      - qdrant-audit-q-qdrant-45
      - qdrant-audit-q-qdrant-46
      - qdrant-audit-q-qdrant-47
      - qdrant-audit-q-qdrant-48
      - qdrant-audit-q-qdrant-49
      - qdrant-audit-q-qdrant-50
      - qdrant-audit-q-qdrant-51
      - qdrant-audit-q-qdrant-52
      - qdrant-audit-q-qdrant-53
      - qdrant-audit-q-qdrant-54
      - qdrant-audit-q-qdrant-55
      - qdrant-audit-q-qdrant-56
      - qdrant-audit-q-qdrant-57
      - qdrant-audit-q-qdrant-58
      - qdrant-audit-q-qdrant-59
      - qdrant-audit-q-qdrant-60
      - qdrant-audit-q-qdrant-61
      - qdrant-audit-q-qdrant-62
      - qdrant-audit-q-qdrant-63
      - qdrant-audit-q-qdrant-64
      - qdrant-audit-q-qdrant-65
      - qdrant-audit-q-qdrant-66
      - qdrant-audit-q-qdrant-67
      - qdrant-audit-q-qdrant-68
      - qdrant-audit-q-qdrant-69
      - qdrant-audit-q-qdrant-70
      - qdrant-audit-q-qdrant-71
      - qdrant-audit-q-qdrant-72
      - qdrant-audit-q-qdrant-73
      - qdrant-audit-q-qdrant-74
      - qdrant-audit-q-qdrant-75
      - qdrant-audit-q-qdrant-76
      - qdrant-audit-q-qdrant-77
      - qdrant-audit-q-qdrant-78
      - qdrant-audit-q-qdrant-79
      - qdrant-audit-q-qdrant-80
      - qdrant-audit-q-qdrant-81
      - qdrant-audit-q-qdrant-82
      - qdrant-audit-q-qdrant-83
      - qdrant-audit-q-qdrant-84
      - qdrant-audit-q-qdrant-85
      - qdrant-audit-q-qdrant-86
      - qdrant-audit-q-qdrant-87
      - qdrant-audit-q-qdrant-88
      - qdrant-audit-q-qdrant-89
      - qdrant-audit-q-qdrant-90
      - qdrant-audit-q-qdrant-91
      - qdrant-audit-q-qdrant-92
      - qdrant-audit-q-qdrant-93
      - qdrant-audit-q-qdrant-94
      - qdrant-audit-q-qdrant-95
      - qdrant-audit-q-qdrant-96
      - qdrant-audit-q-qdrant-97
      - qdrant-audit-q-qdrant-98
      - qdrant-audit-q-qdrant-99
    verbs: [patch]
  # Of a Role, this is its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # The leader Lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["q-shepherd"]
    verbs: [get, update]
  # Argo CD does not apply Leases, so tend creates those that are missing. RBAC cannot limit this verb by name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # The stop permit, which a repair holds while it begins.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: ["q-qdrant-stop"]
    verbs: [get, update]
  # The state for the admission policy, and the entries that people set.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["q-shepherd"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
---
# templates/shepherd-tend-rolebinding.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "q-shepherd"
subjects:
  - kind: ServiceAccount
    name: "q-shepherd"
    namespace: "qdrant-test"
---
# templates/shepherd-tend-service.yaml
# Serves the metrics of the whole cluster.
apiVersion: v1
kind: Service
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant-shepherd
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-shepherd
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  clusterIP: None
  
  selector:
    app: qdrant-shepherd
    app.kubernetes.io/name: qdrant-shepherd
    app.kubernetes.io/instance: "q"
  ports:
    - {name: shepherd, port: 6338, targetPort: shepherd, protocol: TCP}
---
# templates/shepherd-tend-serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "q-shepherd"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
automountServiceAccountToken: false
---
# templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "q-qdrant"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  serviceName: "q-qdrant-headless"
  # Start all pods at once: when all pods were lost, they need each other to become ready, in any order.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app: "qdrant"
      app.kubernetes.io/name: "qdrant"
      app.kubernetes.io/instance: "q"
  template:
    metadata:
      labels:
        # No chart version: an upgrade of the chart that does not change the pods must not restart them.
        app: "qdrant"
        app.kubernetes.io/name: "qdrant"
        app.kubernetes.io/instance: "q"
      annotations:
        checksum/config: ddf2c24bb9ef74d80135da5847885a8da2084b92e817a0ddec438387c707f8bf
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: qdrant-init,shepherd
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      serviceAccountName: "q-qdrant"
      securityContext:
        fsGroup: 3000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 2000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 5400
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: qdrant
                  app.kubernetes.io/instance: q
                  app.kubernetes.io/name: qdrant
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app: qdrant
              app.kubernetes.io/instance: q
              app.kubernetes.io/name: qdrant
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      initContainers:
        - name: shepherd-start
          image: "qdrant-shepherd:dev"
          imagePullPolicy: Never
          args: [start]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
            - {name: SHEPHERD_SCHEME, value: "http"}
            - {name: SHEPHERD_P2P_SCHEME, value: "http"}
            - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
            - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
            - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
            - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
            - {name: SHEPHERD_SERVER_VERSION, value: "1.19.0"}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
            - {name: SHEPHERD_POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: SHEPHERD_SHARED, value: /qdrant/shepherd}
            - {name: SHEPHERD_SET_ASIDE_KEEP, value: "168h"}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: qdrant-storage, mountPath: /qdrant/storage}
            - {name: shepherd, mountPath: /qdrant/shepherd}
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
        - name: shepherd-watch
          image: "qdrant-shepherd:dev"
          imagePullPolicy: Never
          # A native sidecar starts before the server and ends after it, so it handles every stop.
          restartPolicy: Always
          args: [watch]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
            - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
            - {name: SHEPHERD_SCHEME, value: "http"}
            - {name: SHEPHERD_P2P_SCHEME, value: "http"}
            - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
            - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
            - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
            - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
            - {name: SHEPHERD_LOG_LEVEL, value: "info"}
            - {name: SHEPHERD_POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: SHEPHERD_SHARED, value: /qdrant/shepherd}
            - {name: SHEPHERD_API_WAIT, value: 15s}
            - {name: SHEPHERD_MAX_WAIT, value: 1800s}
            - {name: SHEPHERD_TEMPORARY_REPLICAS_WAIT, value: 40s}
            - {name: SHEPHERD_PERMIT_FOR, value: 300s}
            - {name: SHEPHERD_GRACE_PERIOD, value: "5400s"}
            - {name: SHEPHERD_PRESTOP, value: "10s"}
            - {name: SHEPHERD_AUDIT_DIRECTORY, value: /qdrant/storage/audit}
            - {name: SHEPHERD_AUDIT_SHIP, value: "false"}
            - {name: SHEPHERD_FENCE_AFTER, value: 5s}
          ports:
            - {name: watch, containerPort: 6337, protocol: TCP}
            - {name: shepherd, containerPort: 6338, protocol: TCP}
          startupProbe:
            httpGet: {path: /healthz, port: watch}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: watch}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            # The sidecar counts stops here, next to the init container's count of starts.
            - {name: qdrant-storage, mountPath: /qdrant/storage}
            - {name: shepherd, mountPath: /qdrant/shepherd}
            - {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
      containers:
        - name: qdrant
          image: docker.io/qdrant/qdrant:v1.19.0-unprivileged
          imagePullPolicy: IfNotPresent
          command: [/bin/bash, /qdrant/config/start.sh]
          # The last line of the script says why the server does not start.
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # The server creates this file after startup. Its default directory is read-only.
            - name: QDRANT_INIT_FILE_PATH
              value: /qdrant/init/.qdrant-initialized
            - name: QDRANT__SERVICE__API_KEY
              valueFrom:
                secretKeyRef: {name: "qdrant-keys", key: "api-key"}
            # Optional entries: without one, the variable is not set. Qdrant 1.18 would treat an empty value as a key.
            - name: QDRANT__SERVICE__READ_ONLY_API_KEY
              valueFrom:
                secretKeyRef: {name: "qdrant-keys", key: "read-only-api-key", optional: true}
            - name: QDRANT__SERVICE__ALT_API_KEY
              valueFrom:
                secretKeyRef: {name: "qdrant-keys", key: "alt-api-key", optional: true}
          ports:
            - {name: http, containerPort: 6333, protocol: TCP}
            - {name: grpc, containerPort: 6334, protocol: TCP}
            - {name: p2p, containerPort: 6335, protocol: TCP}
            - {name: metrics, containerPort: 6336, protocol: TCP}
          # REST responds only after all collections are loaded, which can take any amount of time. The other probes wait for
          # this one.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 3600
          readinessProbe:
            # Once true, the server's own /readyz never becomes false again. Shepherd also checks the shards and the consensus.
            httpGet:
              path: /ready
              port: 6337
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 7
          livenessProbe:
            # It passes while the server is fenced, or loads its collections after that. Otherwise the server must react: with
            # TLS, by closing the connection.
            exec:
              command:
                - /bin/bash
                - -c
                - |
                  [ -e "$QDRANT_INIT_FILE_PATH" ] || exit 0
                  exec 3<>/dev/tcp/localhost/6333 || exit 1
                  trap '' PIPE
                  printf 'GET /livez HTTP/1.0\r\n\r\n' >&3
                  read -r _ <&3 || true
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop:
              # Shepherd responds when the pod can stop. The kubelet waits until then, at most for the grace period.
              httpGet: {path: /stop, port: 6337, scheme: HTTP}
          resources:
            limits:
              cpu: "1"
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: qdrant-storage, mountPath: /qdrant/storage}
            - {name: qdrant-snapshots, mountPath: /qdrant/snapshots}
            - {name: qdrant-config, mountPath: /qdrant/config/production.yaml, subPath: production.yaml, readOnly: true}
            - {name: qdrant-config, mountPath: /qdrant/config/start.sh, subPath: start-with-shepherd.sh, readOnly: true}
            - {name: qdrant-init, mountPath: /qdrant/init}
            - {name: shepherd, mountPath: /qdrant/shepherd, readOnly: true}
      volumes:
        - name: qdrant-config
          configMap:
            name: "q-qdrant"
        - name: qdrant-init
          emptyDir: {}
        - name: shepherd-token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
        - name: shepherd-keys
          projected:
            defaultMode: 0444
            sources:
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "api-key", path: api-key}]
              - secret:
                  name: "qdrant-keys"
                  items: [{key: "alt-api-key", path: alt-api-key}]
                  optional: true
        # The decisions of the init container, for the server and the sidecar.
        - name: shepherd
          emptyDir: {}
  # The same names as in the official chart, so that its claims can be used.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: qdrant-storage
        labels:
          app: "qdrant"
          app.kubernetes.io/name: "qdrant"
          app.kubernetes.io/instance: "q"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "1Gi"
        volumeMode: Filesystem
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: qdrant-snapshots
        labels:
          app: "qdrant"
          app.kubernetes.io/name: "qdrant"
          app.kubernetes.io/instance: "q"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "1Gi"
        volumeMode: Filesystem
---
# templates/test-networkpolicy.yaml
# The pod of `helm test` connects to the servers. It is no hook, because a hook would only be deleted by the next test.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant-test"
  namespace: "qdrant-test"
  labels:
    app: qdrant
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  podSelector:
    matchLabels:
      app: qdrant-test
      app.kubernetes.io/name: qdrant-test
      app.kubernetes.io/instance: "q"
  # Nothing connects to it.
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - to:
        - podSelector:
            matchLabels:
              app: "qdrant"
              app.kubernetes.io/name: "qdrant"
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
---
# templates/test-pod.yaml
# `helm test`: checks that all peers form one cluster with one leader, that writes and reads succeed with the API key,
# and that requests without it are refused. Without shepherd, the test uses the server's image, which has bash but no
# curl, and so cannot use TLS.
apiVersion: v1
kind: Pod
metadata:
  name: q-qdrant-test
  namespace: "qdrant-test"
  labels:
    app: qdrant-test
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-test
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    fsGroup: 3000
    runAsGroup: 2000
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile:
      type: RuntimeDefault
  restartPolicy: Never
  serviceAccountName: "q-qdrant"
  containers:
    - name: test
      image: "qdrant-shepherd:dev"
      imagePullPolicy: Never
      args: [check]
      env:
        - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
        - {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: SHEPHERD_STATEFULSET, value: "q-qdrant"}
        - {name: SHEPHERD_DOMAIN, value: "q-qdrant-headless.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
        - {name: SHEPHERD_SCHEME, value: "http"}
        - {name: SHEPHERD_P2P_SCHEME, value: "http"}
        - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
        - {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
        - {name: SHEPHERD_REPLICAS_LIMIT, value: "100"}
        - {name: SHEPHERD_LEASE, value: "q-qdrant-stop"}
        - {name: SHEPHERD_LOG_LEVEL, value: "info"}
        - {name: SHEPHERD_SERVICE, value: "q-qdrant.$(SHEPHERD_NAMESPACE).svc.cluster.local"}
        - {name: SHEPHERD_REPLICAS, value: "3"}
      volumeMounts:
        - {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
      resources:
        limits:
          memory: 128Mi
        requests:
          cpu: 10m
          memory: 32Mi
  volumes:
    - name: shepherd-keys
      projected:
        defaultMode: 0444
        sources:
          - secret:
              name: "qdrant-keys"
              items: [{key: "api-key", path: api-key}]
          - secret:
              name: "qdrant-keys"
              items: [{key: "alt-api-key", path: alt-api-key}]
              optional: true

---
# templates/NOTES.txt
Qdrant 1.19.0 as release q in namespace qdrant-test:
3 peers, new collections keep 2 copies of each shard.

Connect (docs/connect.md has a program for each language)
  in the cluster   q-qdrant-proxy.qdrant-test.svc.cluster.local   6333 REST, 6334 gRPC
  from here        kubectl -n qdrant-test port-forward service/q-qdrant-proxy 6333 6334
  dashboard        https://localhost:6333/dashboard (with the port-forward above)
  from outside     kubectl -n qdrant-test get service q-qdrant-lb
  API key          kubectl -n qdrant-test get secret keys -o go-template='{{index .data "api-key" | base64decode}}'

Wait for startup   kubectl -n qdrant-test rollout status statefulset/q-qdrant
Test it            helm test q -n qdrant-test

Clients that can connect (networkPolicy.clients)
  - podSelector: {}

Take Qdrant 1.19.2: the later patches fix faults in consistency, consensus and security (image.tag=v1.19.2-unprivileged).

Protections that are off
  - TLS: requests, API keys and traffic between peers are not encrypted (tls.mode)
  - shepherd: rolling updates do not wait for shards, a pod that leaves takes its shards with it, a new pod receives none, and a lost volume is not replaced (shepherd.enabled)
  - volume snapshots (volumeSnapshots.enabled)
  - backups: a deleted collection is gone for good (backup.enabled)
  - audit log (audit.enabled)
  - alerts (metrics.prometheusRule.enabled)
  - limits on requests (strictMode)
  - quotas: the server accepts writes until its volume is full (quotas.enabled)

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
    cluster:
      consensus:
        bootstrap_timeout_sec: 15
        tick_period_ms: 100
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
      enforce_internal_auth: false
      grpc_port: 6334
      host: 0.0.0.0
      http_port: 6333
      max_request_size_mb: 32
      max_workers: 0
      metrics_port: 6336
    storage:
      collection:
        replication_factor: 2
      hnsw_index:
        ef_construct: 100
        full_scan_threshold_kb: 10000
        m: 16
        max_indexing_threads: 0
        on_disk: false
      on_disk_payload: true
      optimizers:
        default_segment_number: 0
        deleted_threshold: 0.2
        flush_interval_sec: 5
        indexing_threshold_kb: 10000
        vacuum_min_vector_number: 1000
      performance:
        async_scorer: false
        max_search_threads: 0
        optimizer_cpu_budget: 0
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
    
    page=docs/operations/damaged-files.md
    remedy="A peer with a damaged volume must be replaced, or restored ($page)"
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
    overwrite() {
      printf '%s' "$2" > "$1.new"
      sync -f "$1.new"
      mv "$1.new" "$1"
    }
    # unload keeps the server from loading a replica. The server's own flags are empty, and ours have the reason.
    unload() {
      preserve "$1"
      overwrite "${1%/*}/shard_${1##*/}.initializing" "$2"
    }
    # read_states reads what this peer knows of a replica's shard. It sets self to its own id, state to that of its own
    # replica, and twins to the other replicas, as "ID":"STATE".
    read_states() {
      local peers=''
      states='' self='' state=''
      { read -r states < "$1/replica_state.json"; } 2>/dev/null || true
      if [[ $states =~ \"this_peer_id\":([0-9]+) ]]; then self=${BASH_REMATCH[1]}; fi
      if [[ $states =~ \"peers\":\{([^}]*) ]]; then peers=${BASH_REMATCH[1]}; fi
      if [[ $peers =~ \"$self\":\"([A-Za-z]+) ]]; then state=${BASH_REMATCH[1]}; fi
      twins=${peers/\"$self\":\"$state\"/}
    }
    has_active_twin() { [[ $twins = *'"Active"'* ]]; }
    is_only_peer() { ! grep -qs '://.*://' storage/raft_state.json; }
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
    # A kill during the deletion of a named vector leaves a part of a directory that the segment does not use.
    uses_vectors() {
      local name=${2#"$1"/vector_storage} config
      config=$(<"$1/segment.json")
      [[ $config =~ \""${name#-}"\":\{\"size\"[^{]*\"storage_type\":\"([A-Za-z]*) && ${BASH_REMATCH[1]} != Empty ]]
    }
    # The server creates a missing file of vectors anew, and then serves the points without them.
    has_vectors() {
      local storage
      for storage in "$1"/vector_storage*; do
        if [[ -e $storage/deleted.dat && ! -s $storage/matrix.dat ]]; then
          if [ ! -s "$1/segment.json" ] || uses_vectors "$1" "$storage"; then return 1; fi
        fi
      done
    }
    # The server deletes a segment without a version.
    complete_segment() { [ -e "$1/version.info" ] && has_ids "$1" && has_vectors "$1"; }
    # A kill during the drop of a replica leaves a part of it, which the server would load if the shard came back.
    finish_drop() {
      if has_active_twin; then rm -rf "$1"/{wal,{newest,oldest}_clocks.json,applied_seq.json,segments{_manifest.json,}}; fi
    }
    # set_aside moves a collection that lacks a file away, because the server deletes it when a client creates that name
    # again. Beside other peers, the consensus could bring the collection back with empty replicas that count as Active.
    set_aside() {
      is_only_peer || refuse "$2 is empty or missing. $remedy"
      mkdir -p storage/.shepherd/unreadable
      mv "$1" "storage/.shepherd/unreadable/${1##*/}.$EPOCHSECONDS"
      say "warning: $2 is empty or missing"
    }
    # reconsider lets each start decide anew on a replica that an earlier one has unloaded. One that is being recovered
    # keeps its flag, because the server may have deleted a part of it. So does one that has missed writes, and that only a
    # snapshot of the consensus has made Active.
    reconsider() {
      local replica=$1 flag=$2
      [ -s "$flag" ] || return 0
      case $state in
        Active | '') [ -e "storage/.shepherd/damaged/${replica#storage/collections/}/outdated" ] || rm "$flag" ;;
        ManualRecovery) mv "$flag" "${flag%.*}.suspended" ;;
      esac
    }
    # check_replica finds the damage with which the server would start, and lose points.
    check_replica() {
      local replica=$1 collection=${1%/*} segment file
      local flag=$collection/shard_${replica##*/}.initializing
      read_states "$replica"
      reconsider "$replica" "$flag"
      if [[ ! -d $replica/segments || -e $flag ]]; then return; fi
      if [[ $states = *'"is_local":false'* ]]; then
        finish_drop "$replica"
        return
      fi
      for segment in "$replica"/segments/*; do
        has_points "$segment" || continue
        for file in "$collection/config.json" "$replica/replica_state.json"; do
          [ -s "$file" ] || { set_aside "$collection" "$file"; return; }
        done
        if complete_segment "$segment"; then continue; fi
        say "warning: $segment lacks its version, ids or vectors, so the server does not load this replica. See $page"
        if ! has_active_twin; then
          say "to give up the points of that segment: kubectl exec ${POD_NAME:-POD} -c qdrant --" \
            "mv ${segment@Q} storage/.shepherd/ && kubectl delete pod ${POD_NAME:-POD}"
        fi
        unload "$replica" "$segment"
      done
    }
    # each_replica calls a function with each directory. The server deletes shard_config.json first when it deletes a shard.
    each_replica() {
      local replica
      for replica in storage/collections/{*,.[!.]*}/[0-9]*; do
        if [ -e "$replica/shard_config.json" ]; then "$1" "$replica"; fi
      done
    }
    rm -rf storage/.shepherd/damaged/{*,.[!.]*}/*.new
    each_replica check_replica
    for aside in storage/.shepherd/unreadable/{*,.[!.]*}; do
      if [ -e "$aside" ]; then say "warning: the server runs without the damaged collection in $aside. See $page"; fi
    done
    
    # A replica that is not loaded, a Dummy, must not count as Active on this peer if its shard has others. It would
    # acknowledge a request for an index, which gets an absent twin marked Dead, and as the source of a transfer it would stop
    # this peer's consensus for good. So it becomes Dead, which the server recovers from a twin. Where that is not safe, it
    # is suspended: it gets the state ManualRecovery, on this peer only.
    set_state() { overwrite "$1/replica_state.json" "${states/\"$self\":\"$state\"/\"$self\":\"$2\"}"; }
    # forget_transfers removes the transfers from a replica, because a Dummy cannot apply their end.
    forget_transfers() {
      local file=${1%/*}/shard_transfers kept
      grep -qs "\"from\":$self," "$file" || return 0
      kept=$(sed 's/^\[//; s/\]$//; s/,{"shard_id":/\n{"shard_id":/g' "$file" |
        sed "/^{\"shard_id\":${1##*/},[^{]*\"from\":$self,/d" | paste -sd,)
      overwrite "$file" "[$kept]"
    }
    # find_dummy adds a replica to dummies if it is suspended, or has to be isolated.
    find_dummy() {
      local name=${1%/*}/shard_${1##*/}
      [[ -s $name.initializing || -e $name.suspended ]] || return 0
      read_states "$1"
      if [[ $state != ManualRecovery ]]; then rm -f "$name.suspended"; fi
      if [[ $state = ManualRecovery ]] || [[ $state = Active && -n $twins && -s $name.initializing ]]; then
        dummies+=("$1")
      fi
    }
    longest_wait=300
    # A server with TLS closes the connection, and counts as ready.
    is_ready() {
      # shellcheck disable=SC2016
      timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/6333" || exit 1
        printf "GET /readyz HTTP/1.0\r\n\r\n" >&3
        read -r _ status _ <&3
        [ "$status" != 503 ]' "$1" 2>/dev/null
    }
    # ask_verdicts sets a verdict for each of the dummies, and why to wait. A twin that is not ready may be Dead, and would
    # ask this peer for the shard.
    ask_verdicts() {
      local replica twin host
      verdicts=() why=''
      for replica in "${dummies[@]}"; do
        read_states "$replica"
        if ! has_active_twin; then
          verdicts+=(last)
          continue
        fi
        verdicts+=(dead)
        for twin in ${twins//[^0-9]/ }; do
          host=$(sed -En "s|.*\"$twin\":\"https?://([^:\"]*).*|\1|p" storage/raft_state.json)
          if [ -z "$why" ] && ! is_ready "$host"; then why="$host has a twin of $replica, and is not ready"; fi
        done
      done
    }
    # await_verdicts has a deadline, because the other peers may need this one for a majority, or wait for it themselves.
    await_verdicts() {
      local deadline=$((EPOCHSECONDS + longest_wait)) why said=''
      while ask_verdicts; [[ -n $why && $EPOCHSECONDS -lt $deadline && ! -e /qdrant/init/start-now ]]; do
        if [ "$why" != "$said" ]; then
          say "waiting for at most $((deadline - EPOCHSECONDS)) s with a damaged replica: $why." \
            "To start now: kubectl exec ${POD_NAME:-POD} -c qdrant -- touch init/start-now"
        fi
        said=$why
        sleep 1
      done
    }
    # isolate carries out a verdict. With last, no twin can have newer writes, so a repaired replica is Active again.
    isolate() {
      local replica=$1 verdict=$2 name=${1%/*}/shard_${1##*/} next=ManualRecovery
      read_states "$replica"
      if [[ $verdict = last && ! -e $name.initializing ]]; then
        next=Active
      else
        [ -e "$name.initializing" ] || unload "$replica" 'it may have missed writes'
        forget_transfers "$replica"
      fi
      if [ "$verdict" = dead ]; then next=Dead; fi
      set_state "$replica" "$next"
      rm -f "$name.suspended"
      say "$replica starts as $next on this peer. See $page"
    }
    isolate_dummies() {
      local i verdicts
      dummies=()
      each_replica find_dummy
      [ "${#dummies[@]}" -gt 0 ] || return 0
      await_verdicts
      for i in "${!dummies[@]}"; do isolate "${dummies[i]}" "${verdicts[i]:-suspended}"; done
    }
    isolate_dummies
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
    
    page=docs/operations/damaged-files.md
    remedy="A damaged volume needs kubectl shepherd replace ${POD_NAME:-POD}, or a restore ($page)"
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
    overwrite() {
      printf '%s' "$2" > "$1.new"
      sync -f "$1.new"
      mv "$1.new" "$1"
    }
    # unload keeps the server from loading a replica. The server's own flags are empty, and ours have the reason.
    unload() {
      preserve "$1"
      overwrite "${1%/*}/shard_${1##*/}.initializing" "$2"
    }
    # read_states reads what this peer knows of a replica's shard. It sets self to its own id, state to that of its own
    # replica, and twins to the other replicas, as "ID":"STATE".
    read_states() {
      local peers=''
      states='' self='' state=''
      { read -r states < "$1/replica_state.json"; } 2>/dev/null || true
      if [[ $states =~ \"this_peer_id\":([0-9]+) ]]; then self=${BASH_REMATCH[1]}; fi
      if [[ $states =~ \"peers\":\{([^}]*) ]]; then peers=${BASH_REMATCH[1]}; fi
      if [[ $peers =~ \"$self\":\"([A-Za-z]+) ]]; then state=${BASH_REMATCH[1]}; fi
      twins=${peers/\"$self\":\"$state\"/}
    }
    has_active_twin() { [[ $twins = *'"Active"'* ]]; }
    is_only_peer() { ! grep -qs '://.*://' storage/raft_state.json; }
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
    # A kill during the deletion of a named vector leaves a part of a directory that the segment does not use.
    uses_vectors() {
      local name=${2#"$1"/vector_storage} config
      config=$(<"$1/segment.json")
      [[ $config =~ \""${name#-}"\":\{\"size\"[^{]*\"storage_type\":\"([A-Za-z]*) && ${BASH_REMATCH[1]} != Empty ]]
    }
    # The server creates a missing file of vectors anew, and then serves the points without them.
    has_vectors() {
      local storage
      for storage in "$1"/vector_storage*; do
        if [[ -e $storage/deleted.dat && ! -s $storage/matrix.dat ]]; then
          if [ ! -s "$1/segment.json" ] || uses_vectors "$1" "$storage"; then return 1; fi
        fi
      done
    }
    # The server deletes a segment without a version.
    complete_segment() { [ -e "$1/version.info" ] && has_ids "$1" && has_vectors "$1"; }
    # A kill during the drop of a replica leaves a part of it, which the server would load if the shard came back.
    finish_drop() {
      if has_active_twin; then rm -rf "$1"/{wal,{newest,oldest}_clocks.json,applied_seq.json,segments{_manifest.json,}}; fi
    }
    # set_aside moves a collection that lacks a file away, because the server deletes it when a client creates that name
    # again. Beside other peers, the consensus could bring the collection back with empty replicas that count as Active.
    set_aside() {
      is_only_peer || refuse "$2 is empty or missing. $remedy"
      mkdir -p storage/.shepherd/unreadable
      mv "$1" "storage/.shepherd/unreadable/${1##*/}.$EPOCHSECONDS"
      say "warning: $2 is empty or missing"
    }
    # reconsider lets each start decide anew on a replica that an earlier one has unloaded. One that is being recovered
    # keeps its flag, because the server may have deleted a part of it. So does one that has missed writes, and that only a
    # snapshot of the consensus has made Active.
    reconsider() {
      local replica=$1 flag=$2
      [ -s "$flag" ] || return 0
      case $state in
        Active | '') [ -e "storage/.shepherd/damaged/${replica#storage/collections/}/outdated" ] || rm "$flag" ;;
        ManualRecovery) mv "$flag" "${flag%.*}.suspended" ;;
      esac
    }
    # check_replica finds the damage with which the server would start, and lose points.
    check_replica() {
      local replica=$1 collection=${1%/*} segment file
      local flag=$collection/shard_${replica##*/}.initializing
      read_states "$replica"
      reconsider "$replica" "$flag"
      if [[ ! -d $replica/segments || -e $flag ]]; then return; fi
      if [[ $states = *'"is_local":false'* ]]; then
        finish_drop "$replica"
        return
      fi
      for segment in "$replica"/segments/*; do
        has_points "$segment" || continue
        for file in "$collection/config.json" "$replica/replica_state.json"; do
          [ -s "$file" ] || { set_aside "$collection" "$file"; return; }
        done
        if complete_segment "$segment"; then continue; fi
        say "warning: $segment lacks its version, ids or vectors, so the server does not load this replica. See $page"
        if ! has_active_twin; then
          say "to give up the points of that segment: kubectl exec ${POD_NAME:-POD} -c qdrant --" \
            "mv ${segment@Q} storage/.shepherd/ && kubectl delete pod ${POD_NAME:-POD}"
        fi
        unload "$replica" "$segment"
      done
    }
    # each_replica calls a function with each directory. The server deletes shard_config.json first when it deletes a shard.
    each_replica() {
      local replica
      for replica in storage/collections/{*,.[!.]*}/[0-9]*; do
        if [ -e "$replica/shard_config.json" ]; then "$1" "$replica"; fi
      done
    }
    rm -rf storage/.shepherd/damaged/{*,.[!.]*}/*.new
    each_replica check_replica
    for aside in storage/.shepherd/unreadable/{*,.[!.]*}; do
      if [ -e "$aside" ]; then say "warning: the server runs without the damaged collection in $aside. See $page"; fi
    done
    
    # A replica that is not loaded, a Dummy, must not count as Active on this peer if its shard has others. It would
    # acknowledge a request for an index, which gets an absent twin marked Dead, and as the source of a transfer it would stop
    # this peer's consensus for good. So it becomes Dead, which the server recovers from a twin. Where that is not safe, it
    # is suspended: it gets the state ManualRecovery, on this peer only.
    set_state() { overwrite "$1/replica_state.json" "${states/\"$self\":\"$state\"/\"$self\":\"$2\"}"; }
    # forget_transfers removes the transfers from a replica, because a Dummy cannot apply their end.
    forget_transfers() {
      local file=${1%/*}/shard_transfers kept
      grep -qs "\"from\":$self," "$file" || return 0
      kept=$(sed 's/^\[//; s/\]$//; s/,{"shard_id":/\n{"shard_id":/g' "$file" |
        sed "/^{\"shard_id\":${1##*/},[^{]*\"from\":$self,/d" | paste -sd,)
      overwrite "$file" "[$kept]"
    }
    # find_dummy adds a replica to dummies if it is suspended, or has to be isolated.
    find_dummy() {
      local name=${1%/*}/shard_${1##*/}
      [[ -s $name.initializing || -e $name.suspended ]] || return 0
      read_states "$1"
      if [[ $state != ManualRecovery ]]; then rm -f "$name.suspended"; fi
      if [[ $state = ManualRecovery ]] || [[ $state = Active && -n $twins && -s $name.initializing ]]; then
        dummies+=("$1")
      fi
    }
    longest_wait=60
    # ask_verdicts has the sidecar get the dummies marked Dead. It sets a verdict for each, and why to wait for better ones.
    ask_verdicts() {
      local LC_ALL=C body line
      verdicts=() why='the sidecar does not answer'
      { exec 3<>/dev/tcp/localhost/6337; } 2>/dev/null || return 0
      printf -v body '%s\n' "${dummies[@]#storage/collections/}"
      (printf 'POST /dummies HTTP/1.0\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s' "${#body}" "$body" >&3) || true
      while read -r -t 30 line <&3; do
        case $line in
          verdict=*) verdicts+=("${line#*=}") ;;
          wait=*) why=${line#*=} ;;
        esac
      done
      exec 3>&-
    }
    # await_verdicts has a deadline, because the other peers may need this one for a majority, or wait for it themselves.
    await_verdicts() {
      local deadline=$((EPOCHSECONDS + longest_wait)) why said=''
      while ask_verdicts; [[ -n $why && $EPOCHSECONDS -lt $deadline && ! -e /qdrant/init/start-now ]]; do
        if [ "$why" != "$said" ]; then
          say "waiting for at most $((deadline - EPOCHSECONDS)) s with a damaged replica: $why." \
            "To start now: kubectl exec ${POD_NAME:-POD} -c qdrant -- touch init/start-now"
        fi
        said=$why
        if ends; then exit 0; fi
        sleep 1
      done
    }
    # isolate carries out a verdict. With last, no twin can have newer writes, so a repaired replica is Active again.
    isolate() {
      local replica=$1 verdict=$2 name=${1%/*}/shard_${1##*/} next=ManualRecovery
      read_states "$replica"
      if [[ $verdict = last && ! -e $name.initializing ]]; then
        next=Active
      else
        [ -e "$name.initializing" ] || unload "$replica" 'it may have missed writes'
        forget_transfers "$replica"
      fi
      if [ "$verdict" = dead ]; then next=Dead; fi
      set_state "$replica" "$next"
      rm -f "$name.suspended"
      say "$replica starts as $next on this peer. See $page"
    }
    isolate_dummies() {
      local i verdicts
      dummies=()
      each_replica find_dummy
      [ "${#dummies[@]}" -gt 0 ] || return 0
      await_verdicts
      for i in "${!dummies[@]}"; do isolate "${dummies[i]}" "${verdicts[i]:-suspended}"; done
    }
    # await_snapshot gives the server ten seconds to finish a snapshot of the consensus, whose position it stores last. After
    # an earlier kill, the leader would send the snapshot again.
    await_snapshot() {
      for _ in {1..100}; do
        if fenced || [[ ! $1/replica_state.json -nt storage/raft_state.json ]]; then return; fi
        sleep 0.1
      done
    }
    # A snapshot of the consensus overwrites the states.
    has_active_dummy() {
      local replica flag
      for replica in "${dummies[@]}"; do
        flag=${replica%/*}/shard_${replica##*/}.initializing
        [ -s "$flag" ] || continue
        read_states "$replica"
        if [ "$state" = Active ]; then
          await_snapshot "$replica"
          return 0
        fi
        # The server leaves the flag of a Dummy that it drops or deletes, and a shard of that number may come back.
        if [[ ! -d $replica || $states = *'"is_local":false'* ]]; then rm -f "$flag"; fi
      done
      return 1
    }
    # unload_unloadable lets a server try each replica, and unloads those that its log names. That server has none of the
    # pod's ports, and without a message queue it ends before it takes part in the consensus.
    unload_unloadable() {
      local log=/qdrant/init/trial.log finished=/qdrant/init/trial-finished regular trial line
      local failure='Failed to load local shard \\?"[^"]*/(collections/[^"\\]*)\\?", initializing'
      mapfile -t regular < /qdrant/shepherd/arguments
      rm -f "$finished"
      env QDRANT__STORAGE__HANDLE_COLLECTION_LOAD_ERRORS=true QDRANT__CLUSTER__CONSENSUS__MAX_MESSAGE_QUEUE_SIZE=0 \
        QDRANT__SERVICE__HOST=127.0.0.1 QDRANT__SERVICE__{HTTP,GRPC}_PORT=0 QDRANT__LOG_LEVEL=ERROR \
        QDRANT__TELEMETRY_DISABLED=true QDRANT_INIT_FILE_PATH=$finished ./qdrant "${regular[@]}" "$@" >"$log" 2>&1 &
      trial=$!
      while kill -0 "$trial"; do
        if [ -e "$finished" ] || ends; then kill -KILL "$trial" || true; fi
        sleep 0.2
      done 2>/dev/null
      if ends; then exit 0; fi
      while read -r line; do
        [[ $line =~ $failure ]] || continue
        say "warning: $line"
        unload "storage/${BASH_REMATCH[1]}" 'the server cannot load it'
      done < "$log"
    }
    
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
      local from=$((EPOCHSECONDS + 60)) why=''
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
      until fenced || has_active_dummy; do
        kill -0 "$server" || return 0
        sleep 0.5
      done
      kill -0 "$server" || return 0
      # The fence may be over before a large process has ended.
      : > /qdrant/init/killed || true
      kill -KILL "$server"
    }
    # The server creates this file when it has loaded its collections. Its code 101 is a panic.
    loaded=${QDRANT_INIT_FILE_PATH:-.qdrant-initialized}
    failed_to_load() { [[ $stopping = no && $code = 101 && ! -e $loaded ]]; }
    # Only a trial shows whether a suspended replica has been repaired.
    if [ -n "$(find storage/collections -mindepth 2 -maxdepth 2 -name '*.suspended' 2>/dev/null)" ]; then
      unload_unloadable "$@"
    fi
    tried=no
    while :; do
      isolate_dummies
      if fenced; then say 'the server is fenced: waiting until the pod reaches its peers'; fi
      while fenced; do
        if ends; then exit 0; fi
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
      if failed_to_load && [ "$tried" = no ]; then
        say 'the server has failed to start: trying again without the replicas that it cannot load'
        server='' tried=yes
        unload_unloadable "$@"
      elif ends || ! { rm /qdrant/init/killed 2>/dev/null || fenced; }; then
        break
      else
        tried=no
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
              app: qdrant-proxy
              app.kubernetes.io/name: qdrant-proxy
              app.kubernetes.io/instance: "q"
        - podSelector:
            matchLabels:
              app: qdrant-test
              app.kubernetes.io/name: qdrant-test
              app.kubernetes.io/instance: "q"
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6334, protocol: TCP}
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
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {port: 6336, protocol: TCP}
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
# templates/proxy-configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: "q-qdrant-proxy"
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
  nginx.conf: |
    worker_processes 2;
    worker_rlimit_nofile 16384; # the soft limit is often 1024, and each call takes two connections
    error_log /dev/stderr crit; # lines below this level have whole requests, with their parameters
    pid /tmp/nginx.pid;
    
    events {
        worker_connections 8192;
    }
    
    http {
        server_tokens off;
        default_type application/json;
        client_body_temp_path /tmp/client;
        proxy_temp_path /tmp/proxy;
        fastcgi_temp_path /tmp/fastcgi;
        uwsgi_temp_path /tmp/uwsgi;
        scgi_temp_path /tmp/scgi;
    
        # The id of a request: the client's, if it is well-formed. The audit log of the server has it too.
        map $http_x_request_id $id {
            "~^[A-Za-z0-9][A-Za-z0-9._:/@+=-]{0,127}$" $http_x_request_id;
            default $request_id;
        }
    
        # No parameters, headers or bodies, which may have keys or payload, and nothing that is not valid in JSON.
        map $request_uri $path {
            "~^(?<before>[!->@-~]*)(\?|$)" $before;
            default "(not ASCII)";
        }
        map $http_user_agent $agent {
            "~^[ -~]*$" $http_user_agent;
            default "(not ASCII)";
        }
        log_format access escape=json '{"time":"$time_iso8601","id":"$id","client":"$remote_addr","method":"$request_method","path":"$path","protocol":"$server_protocol","status":$status,"grpc_status":"$sent_http_grpc_status$sent_trailer_grpc_status","bytes":$bytes_sent,"seconds":$request_time,"server":"$upstream_addr","server_status":"$upstream_status","server_seconds":"$upstream_response_time","user_agent":"$agent"}';
    
        # Limits of each pod of the proxy, for each client address and for each key.
        limit_req_zone $binary_remote_addr zone=address:10m rate=2000r/s;
        limit_conn_zone $binary_remote_addr zone=connections:10m;
        limit_req_status 429;
        limit_conn_status 429;
        client_header_timeout 10s;
        client_max_body_size 32m;
    
        # What a browser may do with an answer: nothing, apart from the dashboard.
        map $uri $policy {
            "~^/dashboard" "default-src 'self'; connect-src 'self' https://snapshots.qdrant.io; script-src 'self' 'wasm-unsafe-eval'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; font-src 'self' data:; worker-src 'self' blob:; object-src 'none'; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";
            default "default-src 'none'; frame-ancestors 'none'";
        }
    
        # The files of the dashboard are some megabytes. Browsers may keep them, and ask whether they have changed.
        map $uri $caching {
            "~^/dashboard" no-cache;
            default no-store;
        }
    
        # Requests that concern the servers and not the data, by method and path. Everything is refused that is not known.
        map "$request_method $uri" $refused {
            # What the dashboard reads.
            "~^GET /(cluster|telemetry|issues)$" "";
            "~^GET /collections/[^/]+/cluster$" "";
            "~^\w+ /collections/[^/]+/((cluster|debug|truncate_unapplied_wal)(/|$)|shards/(?!delete$))" yes;
            "~^\w+ /(collections|aliases|dashboard)(/|$)" "";
            "~^\w+ /(healthz|readyz|livez|health|readiness)?$" "";
            default yes;
        }
    
        # nginx sends paths as the client wrote them, and a server may resolve dots in another way.
        map $request_uri $climbs {
            "~*^[^?]*(/|%2f)(\.|%2e){1,2}(/|%2f|[?#]|$)" yes;
            # In $uri, an encoded slash in the name of an alias would shift the segments that $refused matches.
            "~*^/+[^/?]+/+[^/?]*%2f[^/?]*/(?!(aliases|exists|facet|index|points|snapshots|vectors)([/?]|$))" yes;
        }
    
        # Qdrant's clients wait and repeat only with this header. A 429 of the server has its own.
        map "$status$upstream_http_retry_after" $retry_after {
            429 1;
        }
    
        upstream rest {
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            server q-qdrant-upstream:6333 max_fails=0;
            keepalive 32;
            keepalive_time 5m; # new servers get their share
            keepalive_timeout 4s; # without shepherd, the server closes idle connections after 5 seconds
        }
        upstream grpc {
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            server q-qdrant-upstream:6334 max_fails=0;
            keepalive 32;
            keepalive_time 5m;
        }
    
        # Variables make nginx read the files at each handshake, so that a renewed certificate needs no restart.
        map $nginx_version $certificate {
            default /tls;
        }
        ssl_certificate $certificate/tls.crt;
        ssl_certificate_key $certificate/tls.key;
        ssl_protocols TLSv1.2 TLSv1.3;
        ssl_ciphers ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305;
        ssl_session_cache shared:tls:10m;
        ssl_session_tickets off;
    
        # REST and the dashboard.
        server {
            listen 6333 ssl http2;
            access_log /dev/stdout access;
            add_header X-Request-Id $id always;
            add_header Retry-After $retry_after always;
            add_header Cache-Control "$caching" always;
            proxy_hide_header Cache-Control;
            add_header Content-Security-Policy "$policy" always;
            proxy_hide_header Content-Security-Policy;
            add_header Cross-Origin-Opener-Policy "same-origin" always;
            proxy_hide_header Cross-Origin-Opener-Policy;
            add_header Cross-Origin-Resource-Policy "same-origin" always;
            proxy_hide_header Cross-Origin-Resource-Policy;
            add_header Permissions-Policy "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()" always;
            proxy_hide_header Permissions-Policy;
            add_header Referrer-Policy "no-referrer" always;
            proxy_hide_header Referrer-Policy;
            add_header Strict-Transport-Security "max-age=31536000; includeSubDomains" always;
            proxy_hide_header Strict-Transport-Security;
            add_header X-Content-Type-Options "nosniff" always;
            proxy_hide_header X-Content-Type-Options;
            add_header X-Frame-Options "DENY" always;
            proxy_hide_header X-Frame-Options;
            add_header X-Permitted-Cross-Domain-Policies "none" always;
            proxy_hide_header X-Permitted-Cross-Domain-Policies;
            limit_req zone=address burst=4000 nodelay;
            limit_conn connections 2000;
    
            # Errors of the proxy look like those of the server.
            error_page 403 @403;
            location @403 {
                return 403 '{"status":{"error":"the proxy does not allow this path"},"time":0}';
            }
            error_page 413 @413;
            location @413 {
                return 413 '{"status":{"error":"the request is too large"},"time":0}';
            }
            error_page 429 @429;
            location @429 {
                return 429 '{"status":{"error":"too many requests"},"time":0}';
            }
            error_page 502 @502;
            location @502 {
                return 502 '{"status":{"error":"no server answers"},"time":0}';
            }
            error_page 504 @504;
            location @504 {
                return 504 '{"status":{"error":"the server has not answered in time"},"time":0}';
            }
            if ($refused) {
                return 403;
            }
            if ($climbs) {
                return 403;
            }
    
            proxy_http_version 1.1;
            proxy_set_header Connection "";
            proxy_set_header Host $host;
            proxy_set_header X-Request-Id $id;
            proxy_set_header Referer "request:$id"; # the server logs this header, and no ids
            proxy_set_header X-Forwarded-For $remote_addr;
            proxy_set_header Forwarded ""; # the server would believe it
            proxy_set_header X-Forwarded-Proto $scheme;
            proxy_connect_timeout 5s;
            proxy_read_timeout 5m;
            # Another server gets a request only if the first one fails at once, not after it has worked for minutes.
            proxy_next_upstream_timeout 15s;
            # Nothing is stored here: a client without a key could fill the disk.
            proxy_request_buffering off;
            proxy_max_temp_file_size 0;
            location / {
                proxy_pass http://rest;
            }
            # The paths of other services, for health checks that cannot be changed.
            location = /health {
                proxy_pass http://rest/healthz;
            }
            location = /readiness {
                proxy_pass http://rest/readyz;
            }
            # Snapshots have any size, and take their time.
            location ~ ^(/collections/[^/]+(/shards/[^/]+)?)?/snapshots?(/|$) {
                client_max_body_size 0;
                proxy_read_timeout 1h;
                proxy_pass http://rest;
            }
        }
    
        # gRPC.
        server {
            listen 6334 ssl http2;
            access_log /dev/stdout access;
            client_max_body_size 0; # as the server
            add_header X-Request-Id $id always;
            limit_req zone=address burst=4000 nodelay;
            limit_conn connections 2000;
    
            # Errors of the proxy are errors of gRPC, which come with the status 200.
            error_page 404 405 =200 /status/12;
            location = /status/12 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 12 always;
                add_header grpc-message "there is no such call" always;
                return 200 "";
            }
            error_page 500 502 503 =200 /status/14;
            location = /status/14 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 14 always;
                add_header grpc-message "no server answers" always;
                return 200 "";
            }
            error_page 400 =200 /status/3;
            location = /status/3 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 3 always;
                add_header grpc-message "the request is invalid" always;
                return 200 "";
            }
            error_page 408 504 =200 /status/4;
            location = /status/4 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 4 always;
                add_header grpc-message "the server has not answered in time" always;
                return 200 "";
            }
            error_page 403 =200 /status/7;
            location = /status/7 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 7 always;
                add_header grpc-message "the proxy does not allow this call" always;
                return 200 "";
            }
            error_page 429 =200 /status/8;
            location = /status/8 {
                internal;
                default_type application/grpc;
                add_header X-Request-Id $id always;
                add_header grpc-status 8 always;
                add_header grpc-message "too many requests" always;
                add_header retry-after 1 always;
                return 200 "";
            }
    
            grpc_set_header X-Request-Id $id;
            grpc_set_header X-Forwarded-For $remote_addr;
            grpc_set_header Forwarded "";
            grpc_connect_timeout 5s;
            grpc_read_timeout 5m;
            grpc_send_timeout 5m;
            # Snapshots take their time, as on REST.
            location ~ ^/qdrant\.Snapshots/(Create|List|Delete)$ {
                grpc_read_timeout 1h;
                grpc_pass grpc://grpc;
            }
            location / {
                return 403;
            }
            # The same as REST allows. qdrant.StorageRead, for example, returns the files of the storage.
            location ~ ^/(qdrant\.(Points|Qdrant)/|qdrant\.Collections/(Get|List|Create|Update|Delete|UpdateAliases|ListAliases|ListCollectionAliases|CollectionExists|CollectionClusterInfo|CreateShardKey|DeleteShardKey|ListShardKeys)$|grpc\.(health|reflection)\.) {
                grpc_pass grpc://grpc;
            }
        }
    
        # For the kubelet, and for metrics.
        server {
            listen 8080;
            access_log off;
            location = /healthz {
                return 200 '{"title":"healthy"}';
            }
            location = /status {
                stub_status;
            }
        }
    }
---
# templates/proxy-deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "q-qdrant-proxy"
  namespace: "qdrant-test"
  labels:
    app: qdrant-proxy
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app: qdrant-proxy
      app.kubernetes.io/name: qdrant-proxy
      app.kubernetes.io/instance: "q"
  template:
    metadata:
      annotations:
        checksum/config: 72301f76d90320e620cd4b10d2f6548d2a450ccbb92c70716350ec19e1df2d67
      labels:
        app: qdrant-proxy
        app.kubernetes.io/instance: q
        app.kubernetes.io/name: qdrant-proxy
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: qdrant-proxy
                  app.kubernetes.io/instance: q
                  app.kubernetes.io/name: qdrant-proxy
              topologyKey: kubernetes.io/hostname
            weight: 100
      securityContext:
        fsGroup: 3000
        runAsGroup: 2000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      # Calls that are under way have this long to end.
      terminationGracePeriodSeconds: 120
      containers:
        - name: nginx
          image: "docker.io/nginxinc/nginx-unprivileged:1.30.6"
          imagePullPolicy: IfNotPresent
          command: [nginx, -c, /etc/nginx/qdrant/nginx.conf, -g, "daemon off;"]
          ports:
            - {name: http, containerPort: 6333, protocol: TCP}
            - {name: grpc, containerPort: 6334, protocol: TCP}
            - {name: status, containerPort: 8080, protocol: TCP}
          # Not of the servers: without them, the proxy answers with an error that says so.
          readinessProbe:
            httpGet: {path: /healthz, port: status}
            periodSeconds: 2
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /healthz, port: status}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Services and load balancers still send requests for a moment. Then nginx accepts no more connections, and
              # ends when all requests are answered.
              exec:
                command:
                  - sh
                  - -c
                  - sleep 30; kill -QUIT 1; while kill -0 1; do sleep 1; done
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: config, mountPath: /etc/nginx/qdrant, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: config
          configMap: {name: "q-qdrant-proxy"}
        - name: tmp
          emptyDir: {}
        - name: tls
          secret: {secretName: "public-certificate"}
---
# templates/proxy-networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "q-qdrant-proxy"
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
      app: qdrant-proxy
      app.kubernetes.io/name: qdrant-proxy
      app.kubernetes.io/instance: "q"
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector: {}
        - ipBlock: {cidr: "198.51.100.0/24"}
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6334, protocol: TCP}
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
        - {port: 6334, protocol: TCP}
---
# templates/proxy-pdb.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "q-qdrant-proxy"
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
  unhealthyPodEvictionPolicy: AlwaysAllow # it has no data
  selector:
    matchLabels:
      app: qdrant-proxy
      app.kubernetes.io/name: qdrant-proxy
      app.kubernetes.io/instance: "q"
---
# templates/proxy-service.yaml
# For clients of the proxy in the cluster, and for an Ingress and routes.
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-proxy"
  namespace: "qdrant-test"
  labels:
    app: qdrant-proxy
    app.kubernetes.io/instance: q
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/part-of: qdrant
    app.kubernetes.io/version: 1.19.0
    helm.sh/chart: qdrant-CHART-VERSION
spec:
  
  
  selector:
    app: qdrant-proxy
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
---
# templates/proxy-upstream-service.yaml
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-upstream"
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
  
  
  selector:
    app: "qdrant"
    app.kubernetes.io/name: "qdrant"
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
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
---
# templates/service-loadbalancer.yaml
# For clients outside the cluster. It requires an API key; see _validate.tpl.
apiVersion: v1
kind: Service
metadata:
  name: "q-qdrant-lb"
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
  type: LoadBalancer
  loadBalancerSourceRanges:
    - 198.51.100.0/24
  externalTrafficPolicy: Local
  
  selector:
    app: qdrant-proxy
    app.kubernetes.io/name: qdrant-proxy
    app.kubernetes.io/instance: "q"
  ports:
    - {name: http, port: 6333, targetPort: http, protocol: TCP}
    - {name: grpc, port: 6334, targetPort: grpc, protocol: TCP}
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
  replicas: 3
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
        checksum/config: 3dde53b8313d6cf64d589b93420b211f58f4b7f67c38af00b1341fd7b985e154
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: qdrant-init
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
      terminationGracePeriodSeconds: 120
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
                secretKeyRef: {name: "keys", key: "api-key"}
            # Optional entries: without one, the variable is not set. Qdrant 1.18 would treat an empty value as a key.
            - name: QDRANT__SERVICE__READ_ONLY_API_KEY
              valueFrom:
                secretKeyRef: {name: "keys", key: "read-only-api-key", optional: true}
            - name: QDRANT__SERVICE__ALT_API_KEY
              valueFrom:
                secretKeyRef: {name: "keys", key: "alt-api-key", optional: true}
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
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 7
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Services remove the pod as soon as it is deleted, but proxies and clients notice that later. The server keeps
              # serving requests until then.
              exec:
                command: [sleep, "10"]
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 500m
              memory: 1Gi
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
            - {name: qdrant-config, mountPath: /qdrant/config/start.sh, subPath: start.sh, readOnly: true}
            - {name: qdrant-init, mountPath: /qdrant/init}
      volumes:
        - name: qdrant-config
          configMap:
            name: "q-qdrant"
        - name: qdrant-init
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
            storage: "10Gi"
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
            storage: "10Gi"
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
      image: docker.io/qdrant/qdrant:v1.19.0-unprivileged
      imagePullPolicy: IfNotPresent
      env:
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - name: SERVICE
          value: "q-qdrant.$(NAMESPACE).svc.cluster.local"
        - name: CLUSTER
          value: "true"
        - name: PEERS
          value: "3"
        - name: API_KEY
          valueFrom:
            secretKeyRef: {name: "keys", key: "api-key"}
      command:
        - /bin/bash
        - -c
        - |
          set -uo pipefail
          fail() { echo "FAIL: $*"; exit 1; }
          
          # request METHOD HOST PATH [BODY] prints the response body. It fails if the status is not 2xx.
          IFS=$' \t\r' read -r key <<<"${API_KEY:-}" # without the line feed that a Secret may end in
          request() {
            local method=$1 host=$2 path=$3 body=${4:-} status line answer
            exec 3<>"/dev/tcp/$host/6333" || { echo "$host does not respond on port 6333" >&2; return 1; }
            { printf '%s %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n' "$method" "$path" "$host"
              [ -z "$key" ] || printf 'api-key: %s\r\n' "$key"
              printf 'Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' "${#body}" "$body"; } >&3
            read -r -t 30 _ status _ <&3 || { echo "$host: no response to $method $path" >&2; return 1; }
            while IFS= read -r line <&3 && [ "$line" != $'\r' ]; do :; done
            answer=$(cat <&3); exec 3>&-
            printf '%s' "$answer"
            case $status in 2*) ;; *) echo "$method $path at $host: status $status: $answer" >&2; return 1 ;; esac
          }
          
          # GET /cluster lists each peer as "id":{"uri":"http://name:6335/"}.
          members() { grep -oE '"[0-9]+":\{"uri":"[^"]+"' <<<"$1" | sort; }
          leader() { grep -oE '"leader":[0-9]+' <<<"$1"; }
          
          # one_cluster exits with the reason if the peers are not one cluster with one leader.
          one_cluster() {
            local cluster peers want count host view
            cluster=$(request GET "$SERVICE" /cluster) || fail "the client Service does not return the state of the cluster"
            peers=$(members "$cluster"); want=$(leader "$cluster")
            [ -n "$want" ] || fail "the cluster has no leader: $cluster"
            count=$(grep -c . <<<"$peers")
            [ "$count" -ge "$PEERS" ] || fail "the cluster has $count peers, but $PEERS are expected: $cluster"
            for host in $(sed -E 's#.*"uri":"https?://([^:/]+).*#\1#' <<<"$peers"); do
              view=$(request GET "$host" /cluster) || fail "peer $host does not return the state of the cluster"
              [ "$(members "$view")" = "$peers" ] || fail "peer $host lists different peers: $view"
              [ "$(leader "$view")" = "$want" ] || fail "peer $host follows a different leader: $view"
              grep -q '"consensus_thread_status":"working"' <<<"$view" || fail "the consensus thread of peer $host has stopped: $view"
              echo "ok: $host is one of $count peers, $want"
            done
          }
          
          if [ "$CLUSTER" = true ]; then
            # Right after an installation, peers may be joining or electing a leader.
            until result=$(one_cluster 2>&1); do
              [ "$SECONDS" -lt "${TIMEOUT:-60}" ] || { echo "$result"; exit 1; }
              sleep 1
            done
            echo "$result"
          fi
          
          collection=helm-test-$RANDOM$RANDOM
          request PUT "$SERVICE" "/collections/$collection" '{"vectors":{"size":4,"distance":"Dot"}}' >/dev/null || fail "cannot create a collection"
          trap 'request DELETE "$SERVICE" "/collections/$collection" >/dev/null' EXIT
          request PUT "$SERVICE" "/collections/$collection/points?wait=true" \
            '{"points":[{"id":1,"vector":[1,0,0,0],"payload":{"city":"Berlin"}},{"id":2,"vector":[0,1,0,0],"payload":{"city":"London"}}]}' >/dev/null || fail "cannot write points"
          found=$(request POST "$SERVICE" "/collections/$collection/points/query" '{"query":[0,1,0,0],"limit":1,"with_payload":true}') || fail "cannot search"
          grep -q '"city":"London"' <<<"$found" || fail "the search returned a different point: $found"
          echo "ok: wrote two points and found the nearest one"
          
          if [ -n "$key" ]; then
            if key='' request GET "$SERVICE" /collections >/dev/null 2>&1; then fail "the server responds to a request without a key"; fi
            echo "ok: refused without the key"
          fi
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

data:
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
    # The server takes an empty key for none, and accepts every request.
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
    untested_minor=''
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
    # A later version can store the ids under a new name, and every peer would then unload its intact replicas.
    has_unknown_ids() {
      local file
      [ -n "$untested_minor" ] || return 1
      if [[ -e $1/mutable_id_tracker.mappings || -e $1/id_tracker.mappings || -e $1/id_tracker.i2e ]]; then return 1; fi
      for file in "$1"/id_tracker.*; do
        # These lie beside the known files of ids, and remain if such a file is lost.
        case ${file##*/id_tracker.} in versions | deleted | e2i | is_uuid) continue ;; esac
        if [ -s "$file" ]; then
          say "warning: the ids of $1 are not checked, because Qdrant $untested_minor is untested and ${file##*/} is an unknown file"
          return 0
        fi
      done
      return 1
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
    complete_segment() {
      { [ -e "$1/version.info" ] || is_unfinished "$1"; } && { has_ids "$1" || has_unknown_ids "$1"; } && has_vectors "$1"
    }
    # count_points prints the size of a segment's versions, which have eight bytes for each point.
    count_points() { cat "$1"/{,mutable_}id_tracker.versions 2>/dev/null | wc -c || true; }
    # An optimizer writes the version of its new segment last, and deletes the old segments after that. If it is killed
    # before, the server deletes the new one and loses nothing. The old ones then have at least as many points.
    is_unfinished() {
      local other points=0
      for other in "${1%/*}"/*; do
        [[ -e $other/version.info && $other != *.deleted ]] || continue
        # A segment that was sealed later shows that this one is not the last that was built.
        if [[ -s $other/id_tracker.versions && $other/version.info -nt $1/segment.json ]]; then return 1; fi
        points=$((points + $(count_points "$other")))
      done
      [ "$points" -gt 0 ] && [ "$points" -ge "$(count_points "$1")" ]
    }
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
    # forget_transfers removes the transfers from a replica, because a Dummy before Qdrant 1.19.2 cannot apply
    # their end. Such a server reads this script if its container restarts during an upgrade.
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
    
    # A server never gets past a committed entry of the consensus that it cannot apply, and ends with it at each start.
    # read_queue sets pending to the index of the entry that the server has yet to apply, and fails if there is none.
    read_queue() {
      raft='' pending=''
      { read -r raft < storage/raft_state.json; } 2>/dev/null || true
      [[ $raft =~ \"apply_progress_queue\":\[([0-9]+),([0-9]+)\] ]] && ((BASH_REMATCH[1] <= BASH_REMATCH[2])) && pending=${BASH_REMATCH[1]}
    }
    # skip_entry counts an entry as applied, if it is exactly the next one. No server may run.
    skip_entry() {
      local queue='"apply_progress_queue":['
      if ! read_queue || [ "$pending" != "$1" ]; then return 0; fi
      mkdir -p storage/.shepherd/skipped
      overwrite "storage/.shepherd/skipped/raft_state.$1.json" "$raft"
      overwrite storage/raft_state.json "${raft/"$queue$1,"/"$queue$(($1 + 1)),"}"
      say "warning: entry $1 of the consensus is skipped, and storage/.shepherd/skipped has the earlier state"
    }
    # entry_verdict succeeds if the sidecar has that word for the pending entry: wait, or after an operator's decision, skip.
    entry_verdict() {
      local index word
      { read -r index word < /qdrant/shepherd/pending-entry; } 2>/dev/null && [ "$word" = "$1" ] && read_queue && [ "$pending" = "$index" ]
    }
    # await_skip follows a failed start. It waits here for the decision on an entry that can never apply, because the kubelet's
    # back-off would delay each entry by minutes.
    await_skip() {
      read_queue || return 1
      sleep 3 # for the sidecar
      if entry_verdict wait; then
        say "not starting: no server can apply entry $pending of the consensus. Run kubectl shepherd skip-entry"
      fi
      while entry_verdict wait; do
        if ends; then exit 0; fi
        sleep 0.5
      done
      entry_verdict skip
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
    # The sidecar writes a line into this pipe after a fence, because the server may be acknowledging writes alone.
    wake=/qdrant/init/wake
    [ -p "$wake" ] || mkfifo "$wake" || true
    enforce() {
      until fenced || entry_verdict skip || has_active_dummy; do
        kill -0 "$server" || return 0
        if [ -p "$wake" ]; then read -r -t 0.5 _ <>"$wake" || true; else sleep 0.5; fi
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
      if entry_verdict skip; then skip_entry "$pending"; fi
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
      if failed_to_load && server='' && await_skip; then
        tried=no
      elif failed_to_load && [ "$tried" = no ]; then
        say 'the server has failed to start: trying again without the replicas that it cannot load'
        tried=yes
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

data:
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
    # The server takes an empty key for none, and accepts every request.
    if [[ ${QDRANT__SERVICE__API_KEY-not set} != *[^[:space:]]* ]]; then
      refuse 'the API key is empty, and the server would accept every request. Write a key into its Secret'
    fi
    arguments=()
    
    page=docs/operations/damaged-files.md
    remedy="A peer with a damaged volume must be replaced, or restored ($page)"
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
    if read_queue; then say "entry $pending of the consensus is pending; if the server fails with it, see docs/operations/stuck-consensus.md"; fi
    isolate_dummies
    exec ./qdrant "${arguments[@]}" "$@"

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
{{- if .root.Values.cluster.enabled }}
# Only the consensus gives a collection a UUID.
grep -ls '"uuid":null' storage/collections/*/config.json | while read -r config; do
  say "warning: ${config%/*} seems to come from a server without cluster mode, so Qdrant can erase it. See docs/operations/cluster-mode.md"
done || true
{{- end }}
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
{{- if not .root.Values.cluster.allowUnclusteredData }}
if ! joined && compgen -G 'storage/collections/*' >/dev/null; then
  refuse 'the volume has collections but belongs to no cluster, and in cluster mode Qdrant can erase them later.' \
    'Set cluster.enabled=false and restore a backup into a new release (docs/operations/cluster-mode.md),' \
    'or accept that with cluster.allowUnclusteredData=true'
fi
{{- end }}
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
{{- end }}

page=docs/operations/damaged-files.md
{{- if .shepherd }}
remedy="A damaged volume needs kubectl shepherd replace ${POD_NAME:-POD}, or a restore ($page)"
{{- else }}
remedy="A peer with a damaged volume must be replaced, or restored ($page)"
{{- end }}
untested_minor={{ include "qdrant.untestedMinor" .root | squote }}
{{ .root.Files.Get "files/check-volume.sh" | trim }}

{{ tpl (.root.Files.Get "files/isolate-replicas.sh.tpl") . | trim }}

{{ tpl (.root.Files.Get "files/skip-entries.sh.tpl") . | trim }}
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
{{- if include "qdrant.divertsPeers" .root }}
# The sidecar diverts the names of lost peers in /etc/hosts, and renews a deadline meanwhile. If it dies, the file is
# restored in place, so that no two servers stay apart.
end_old_diversions() {
  local deadline
  read -r deadline < /qdrant/shepherd/hosts.deadline || return 0
  [ "${EPOCHREALTIME/[.,]/}" -lt "$deadline" ] || cat /qdrant/shepherd/hosts.clean 1<> /etc/hosts || true
}
{{- end }}
# The sidecar writes a line into this pipe after a fence, because the server may be acknowledging writes alone.
wake=/qdrant/init/wake
[ -p "$wake" ] || mkfifo "$wake" || true
enforce() {
  until fenced || entry_verdict skip || has_active_dummy; do
    kill -0 "$server" || return 0
    {{- if include "qdrant.divertsPeers" .root }}
    end_old_diversions
    {{- end }}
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
{{- else }}
isolate_dummies
exec ./qdrant "${arguments[@]}" "$@"
{{- end }}

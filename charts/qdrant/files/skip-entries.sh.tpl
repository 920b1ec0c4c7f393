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
{{- if .shepherd }}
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
{{- else }}
{{- range .root.Values.cluster.skipEntries }}
skip_entry {{ int64 . }}
{{- end }}
if read_queue; then say "entry $pending of the consensus is pending; if the server fails with it, see docs/operations/stuck-consensus.md"; fi
{{- end }}

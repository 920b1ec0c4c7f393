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

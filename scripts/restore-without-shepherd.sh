#!/usr/bin/env bash
# restore-without-shepherd.sh FOLDER ID COLLECTION URL... restores one collection of a backup with standard tools: mc,
# aws or rclone, age, zstd, tar, jq, sha256sum and curl. docs/reference/backup.md explains the steps.
#
#   FOLDER   ALIAS/BUCKET/PREFIX for mc, s3://BUCKET/PREFIX for aws, or REMOTE:BUCKET/PREFIX for rclone
#   URL...   the REST address of every peer
#
# IDENTITY names the file with the private key of age, and QDRANT_API_KEY has the API key. REPLICAS is the number of
# replicas of each shard, 1 by default. TMPDIR needs room for twice the largest shard.
# shellcheck disable=SC2016 # the variables in single quotes belong to jq
set -euo pipefail
[ $# -ge 4 ] || { sed -n '2,9s/^# \{0,1\}//p' "$0" >&2; exit 2; }
folder=${1%/} id=$2 name=$3 replicas=${REPLICAS:-1}
shift 3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
path=collections/$(jq -rn --arg name "$name" '$name | @uri')

fail() { echo "$*" >&2; exit 1; }
get() {
  case ${folder%%/*} in
    s3:) aws s3 cp "$folder/$1" - ;;
    *:*) rclone cat "$folder/$1" ;;
    *) mc cat "$folder/$1" ;;
  esac </dev/null
}
decrypt() { if [[ $1 == *.age ]]; then age --decrypt --identity "${IDENTITY:?}"; else cat; fi; }
decompress() { if [[ ${1%.age} == *.zst ]]; then zstd --decompress --stdout; else cat; fi; }
field() { jq -c "$@" "$work/collection"; }

# unpack OBJECT FILE writes the stream of an object to a file, and checks its hash.
unpack() {
  local key
  key=$(jq -r .key <<<"$1")
  get "$key" | decrypt "$key" | decompress "$key" >"$2"
  [ "$(sha256sum <"$2" | cut -d ' ' -f 1)" = "$(jq -r .sha256 <<<"$1")" ] || fail "$key is damaged"
}

# request ARGUMENT... writes the answer to the file answer. The API key stays out of the list of processes.
request() {
  curl --silent --show-error --fail-with-body --output "$work/answer" --header @<(echo "api-key: ${QDRANT_API_KEY:-}") "$@" ||
    fail "$(cat "$work/answer" 2>/dev/null)"
}
first=$1
call() { request --request "$1" "$first/$2" --header 'Content-Type: application/json' --data-binary "$3"; }

[ "$(jq . <<<9007199254740993)" = 9007199254740993 ] || fail "this jq rounds large numbers: install 1.7 or later"
# rclone prints nothing for a missing object, and does not fail.
manifest=$(get "v2/manifests/$id.json" 2>/dev/null) || true
[ -n "$manifest" ] || manifest=$(get "v1/manifests/$id.json") || true
[ -n "$manifest" ] || fail "$folder has no readable backup $id in v1/manifests or v2/manifests"
unpack "$(jq .signed.contents <<<"$manifest")" "$work/contents"
jq -e --arg name "$name" '.collections[] | select(.name == $name)' "$work/contents" >"$work/collection" ||
  fail "the backup has no collection $name; it has $(jq -c '[.collections[].name]' "$work/contents")"

call PUT "$path?timeout=120" "$(field --argjson n "$replicas" '.config | . + .params | del(.params) |
  .hnsw_config.full_scan_threshold |= ([., 10] | max) | .strict_mode_config.enabled = false |
  .replication_factor = $n | .write_consistency_factor = ([$n, .write_consistency_factor] | min)')"
call PATCH "$path" "$(field '{params: .config.params | {read_fan_out_factor, read_fan_out_delay_ms}}')"

# The shards of a key must get their old ids. The server counts on from the highest, so a key that is deleted again fills
# each gap.
next=1
while read -r from count key; do
  [ "$from" = "$next" ] || call PUT "$path/shards" "{\"shard_key\": \"restore-gap\", \"shards_number\": $((from - next))}"
  call PUT "$path/shards" "{\"shard_key\": $key, \"shards_number\": $count}"
  [ "$from" = "$next" ] || call POST "$path/shards/delete" '{"shard_key": "restore-gap"}'
  next=$((from + count))
done < <(field -r '[.shards[]? | select(.shardKey)] | group_by(.shardKey) | sort_by(.[0].id)[] |
  "\(.[0].id) \(length) \(.[0].shardKey | tojson)"')

while read -r index; do
  call PUT "$path/index?wait=true" "$index"
done < <(field '.indexes | to_entries[] | {field_name: .key, field_schema: .value}')

# remove_deleted SHARD URL deletes the points of a restored shard that are not among its live ids, if the backup lists them.
remove_deleted() {
  local entry offset=null batch list
  entry=$(field --argjson id "$1" '.shards[] | select(.id == $id and .liveIds)')
  [ -n "$entry" ] || return 0
  while read -r list; do
    unpack "$list" "$work/list"
    cat "$work/list"
  done < <(jq -c '.liveIds[]' <<<"$entry") >"$work/live"
  while :; do
    first=$2 call POST "$path/shards/$1/points/scroll" "{\"offset\": $offset, \"limit\": 10000, \"with_payload\": false}"
    jq '.result.points[].id' "$work/answer"
    offset=$(jq .result.next_page_offset "$work/answer")
    [ "$offset" != null ] || break
  done >"$work/restored"
  LC_ALL=C sort -o "$work/live" "$work/live"
  LC_ALL=C sort "$work/restored" | LC_ALL=C comm -23 - "$work/live" |
    jq -cs --argjson entry "$entry" 'range(0; length; 1000) as $i | {points: .[$i:$i + 1000], shard_key: $entry.shardKey}' >"$work/deletes"
  while read -r batch; do call POST "$path/points/delete?wait=true" "$batch"; done <"$work/deletes"
}

while read -r shard objects; do
  while read -r object; do
    unpack "$object" "$work/part"
    cat "$work/part"
  done < <(jq -c '.[]' <<<"$objects") >"$work/shard.tar"
  [ "$(tar --list --file "$work/shard.tar" | tail -n 1)" = shard_config.json ] || fail "shard $shard is not complete"
  : >"$work/peers"
  for url in "$@"; do
    request "$url/$path/cluster"
    if jq -e --argjson id "$shard" 'any(.result.local_shards[]; .shard_id == $id)' "$work/answer" >/dev/null; then
      jq .result.peer_id "$work/answer" >>"$work/peers"
      holder=$url
      request "$url/$path/shards/$shard/snapshots/upload?priority=no_sync" --form "snapshot=@$work/shard.tar"
    fi
  done
  sent=$(($(sort -u "$work/peers" | wc -l)))
  [ "$sent" = "$replicas" ] || fail "shard $shard went to $sent of $replicas replicas: delete $name, and name every peer"
  remove_deleted "$shard" "$holder"
done < <(field -r '.shards[]? | "\(.id) \(.shared + .log + [.object] | tojson)"')

# The server indexes the points of a log after the next write, such as this delete of no point.
while read -r key; do
  call POST "$path/points/delete?wait=true" "{\"filter\": {\"must\": [{\"has_id\": []}]}, \"shard_key\": $key}"
done < <(field '[.shards[]? | select(.log) | .shardKey] | unique[]')
call PATCH "$path" "$(field '{strict_mode_config: {enabled: (.config.strict_mode_config.enabled // false)}}')"
field -r '.shards[]? | select(.suspect) | "shard \(.id) may hold deleted points: \(.suspect)"' >&2

# Aliases that exist stay as they are.
request "$first/aliases"
call POST collections/aliases "$(field --slurpfile live "$work/answer" '.name as $name |
  {actions: [((.aliases // []) - [$live[0].result.aliases[].alias_name])[] |
  {create_alias: {alias_name: ., collection_name: $name}}]}')"
echo "restored $name from backup $id"

#!/usr/bin/env bash
# `go install …/cmd/shepherd@latest` ignores go.work, and downloads the commit of client/ that go.mod requires.
#
#   client-version.sh            requires the last commit of main that changed client/
#   client-version.sh check      fails unless the required commit is on main, and the commands compile with it
#   client-version.sh current    fails unless it also has the present client/, as a release needs
#
# Only commits of main count, because a squash or a rebase gives those of a branch other hashes.
set -euo pipefail
cd "$(dirname "$0")/.."
client=github.com/qdrant-shepherd/shepherd/client
required=$(awk -v client="$client" '$1 == client {print $2}' go.mod)
commit=${required##*-}

refuse() {
  echo "$1" >&2
  exit 1
}

# merged prints the newest commit of HEAD that main has. In a clone without main, that is HEAD.
merged() {
  local mains
  mains=$(git for-each-ref --format='%(objectname)' refs/heads/main 'refs/remotes/*/main')
  # shellcheck disable=SC2086 # the commits are words
  git merge-base HEAD ${mains:-HEAD}
}

update() {
  local time hash file text
  read -r time hash < <(TZ=UTC git log -1 --date=format-local:%Y%m%d%H%M%S --format='%cd %H' "$(merged)" -- client)
  local new=v0.0.0-$time-${hash:0:12}
  for file in go.mod go.work; do
    text=$(<"$file")
    printf '%s\n' "${text/"$client $required"/$client $new}" >"$file"
  done
  echo "go.mod and go.work require $client $new; commit them"
  git diff --quiet "$hash" -- client || echo "that leaves out the changes of client/ that are not on main yet"
}

require_merged() {
  git merge-base --is-ancestor "$commit" "$(merged)" 2>/dev/null ||
    refuse "go.mod requires the commit $commit of client/, which is not on main; run: make client-version"
}

# compile builds the root module in a workspace with the required client, which shares the build cache with go.work.
compile() {
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  git archive "$commit" client | tar -x -C "$scratch"
  cp go.work* "$scratch"
  go work edit -dropuse . -use "$PWD" "$scratch/go.work"
  GOWORK=$scratch/go.work go build -o /dev/null ./cmd/... ||
    refuse "go install would fail with the commit $commit of client/; merge the change of client/ into main first, then run: make client-version"
}

if [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" != false ]; then
  [ -n "${1:-}" ] || refuse "cannot find the commits of client/ in a clone without history; run: git fetch --unshallow"
  echo "SKIP: the required commit of client/ is not checked in a clone without history; run: git fetch --unshallow"
  exit 0
fi
case ${1:-} in
'') update ;;
check)
  require_merged
  git diff --quiet "$commit" -- client || compile
  ;;
current)
  require_merged
  git diff --quiet "$commit" -- client || refuse "client/ has changed since the commit that go.mod requires; run: make client-version"
  ;;
*) refuse "usage: client-version.sh [check|current]" ;;
esac

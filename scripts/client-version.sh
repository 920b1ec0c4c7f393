#!/usr/bin/env bash
# Makes the root module require the last commit that changed client/. `go install …/cmd/shepherd@latest` ignores go.work
# and downloads that version. A pseudo-version needs no tag, but its commit must reach main with the same hash.
set -euo pipefail
cd "$(dirname "$0")/.."
client=github.com/qdrant-shepherd/shepherd/client
[ -z "$(git status --porcelain -- client)" ] || { echo "client/ has changes that no commit has; commit them first" >&2; exit 1; }
read -r time commit < <(TZ=UTC git log -1 --date=format-local:%Y%m%d%H%M%S --format='%cd %H' -- client)
old=$(awk -v client="$client" '$1 == client {print $2}' go.mod)
new=v0.0.0-$time-${commit:0:12}
for file in go.mod go.work; do
  text=$(<"$file")
  printf '%s\n' "${text/"$client $old"/$client $new}" >"$file"
done
echo "go.mod and go.work require $client $new; commit them"

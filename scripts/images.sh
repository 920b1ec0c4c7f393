#!/usr/bin/env bash
# images.sh [--compose] [SUITE...] pulls the images that all e2e suites share, and those that tests/e2e/suites.yaml lists
# for the given ones. "all" is every suite, and --compose adds the compose stack. It tries every image before it fails.
set -euo pipefail
cd "$(dirname "$0")/.."
images=''
if [ "${1:-}" = --compose ]; then
  # The tests replace the server by the tested version, which all suites share.
  images=$(sed -n '/qdrant\/qdrant:/d; s/^ *image: //p' compose/compose.yaml compose/compose.monitoring.yaml compose/compose.proxy.yaml)
  shift
fi
images+=" $(go run ./tests/listimages "$@")"
missing=''
for image in $images; do
  docker image inspect "$image" >/dev/null 2>&1 || docker pull "$image" || missing+=" $image"
done
[ -z "$missing" ] || { echo "cannot pull$missing; check the network, or use docker load" >&2; exit 1; }

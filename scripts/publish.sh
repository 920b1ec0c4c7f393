#!/usr/bin/env bash
# publish.sh REGISTRY pushes the images of shepherd and vector, and the chart with the digest of the first. The script
# builds the published chart in dist/publish. The files in the repository do not change. HELM_PUSH_FLAGS are additional
# flags of helm push, and IMAGE_PUSH_FLAGS of tools/image. For example, -binary linux/amd64=FILE -binary
# linux/arm64=FILE pushes existing binaries. VECTOR_PUSH_FLAGS is the same for vector. sign.sh has the variables for
# signatures.
#
# publish.sh REGISTRY DIRECTORY PLATFORMS is for `make install`. It pushes only shepherd for these platforms, and the
# chart, which it builds in DIRECTORY. Their tags have a hash of the content, so that no tag ever moves.
set -euo pipefail
cd "$(dirname "$0")/.."
registry=${1:-}
registry=${registry#oci://}
registry=${registry%/}
[ -n "$registry" ] || { echo "make publish: no registry: make publish OCI_REGISTRY=registry.example.org/charts" >&2; exit 2; }
out=${2:-dist/publish} platforms=${3:-linux/amd64,linux/arm64} partial=${2:+yes}
version=$(sed -n 's/^version: //p' charts/qdrant/Chart.yaml)
published=$version
tag=${version//+/_}${partial:+-DIGEST}
helm_flags=$(scripts/registry.sh "$registry" qdrant)
scripts/sign.sh check

image=$registry/qdrant-shepherd
# The binary has the chart's own version, so that a commit that does not change it restarts no pod.
# shellcheck disable=SC2086 # the flags are words
digest=$(go run ./tools/image -version "$version" -platform "$platforms" -push "$image:$tag" ${IMAGE_PUSH_FLAGS:-})
[[ $digest =~ ^sha256:[0-9a-f]{64}$ ]] || { echo "make publish: invalid image digest: $digest" >&2; exit 1; }
tag=${tag/%DIGEST/${digest:7:12}}
scripts/sign.sh image "$image@$digest" "$version" "${platforms%%,*}"
if [ -z "$partial" ]; then
  vector=$registry/qdrant-vector:${version//+/_}
  # shellcheck disable=SC2086 # the flags are words
  vector+=@$(go run ./tools/image -command vector -version "$version" -platform "$platforms" -push "$vector" ${VECTOR_PUSH_FLAGS:-})
  scripts/sign.sh image "$registry/qdrant-vector@${vector##*@}" "$version"
  rm -rf dist/publish
fi

mkdir -p "$out"
awk -v image="$image" -v tag="$tag" -v digest="$digest" '
  /^[^ #]/ { section = $1 }
  section == "shepherd:" && /^    repository: null$/ { print "    repository: \"" image "\""; filled++; next }
  section == "shepherd:" && /^    digest: null$/ { print "    digest: \"" digest "\""; filled++; next }
  section == "shepherd:" && /^    tag: null$/ { print "    tag: \"" tag "\""; filled++; next }
  { print }
  END { exit filled != 3 }
' charts/qdrant/values.yaml >"$out/values.yaml" || { echo "make publish: cannot find shepherd.image in values.yaml" >&2; exit 1; }

if [ -n "$partial" ]; then
  content=$({ find charts/qdrant values -type f | LC_ALL=C sort | git hash-object --stdin-paths; cat "$out/values.yaml"; } | git hash-object --stdin)
  published=${version%%+*}-c${content:0:12}-g$(git rev-parse --short=12 HEAD 2>/dev/null || echo unknown)
fi
scripts/package.sh "$out" "$out/values.yaml" "$published"
# Without a login of Docker, the image was pushed with that of Podman, which Helm does not look for.
podman_login=${REGISTRY_AUTH_FILE:-${XDG_RUNTIME_DIR:-}/containers/auth.json}
if [ -e "$podman_login" ] && [ ! -e "${DOCKER_CONFIG:-$HOME/.docker}/config.json" ]; then
  export HELM_REGISTRY_CONFIG=${HELM_REGISTRY_CONFIG:-$podman_login}
fi
# Each package has the time in it, so a second push would move the tag.
# shellcheck disable=SC2086 # the flags are words
if [ -n "$partial" ] && helm show chart $helm_flags "oci://$registry/qdrant" --version "$published" >"$out/push.log" 2>&1; then
  echo "the registry has the chart $published already"
else
  helm push $helm_flags "$out/qdrant-$published.tgz" "oci://$registry" 2>&1 | tee "$out/push.log"
fi
scripts/sign.sh chart "$registry/qdrant@$(sed -n 's/^Digest: //p' "$out/push.log")"
[ -z "$partial" ] || exit 0
echo "the image of the command vector: $vector"
echo "the chart's defaults have neither shepherd nor an API key; for production, follow docs/install.md"
echo "install the chart: helm install q oci://$registry/qdrant --version $version"

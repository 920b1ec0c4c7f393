#!/usr/bin/env bash
# programs.sh DIRECTORY installs the programs that the tests of backups and of the proxy run, unless they are on PATH.
# They come from conda-forge, and Azurite from npm. programs.sh DIRECTORY NAME=VERSION… installs those instead.
# Their files are in TOOLS_CACHE if that is set. SHORT=1 leaves out those that only slow tests use.
set -euo pipefail
directory=${1:?usage: programs.sh DIRECTORY}
mkdir -p "$directory"
cache=${TOOLS_CACHE:-$(cd "$directory" && pwd)}
programs='' packages=''
if [ $# -gt 1 ]; then
  for package in "${@:2}"; do programs+=" ${package%=*}" packages+=" $package"; done
else
  for pair in nginx=nginx minio=minio-server mc=minio-client age=age age-keygen=age zstd=zstd; do
    command -v "${pair%=*}" >/dev/null || programs+=" ${pair%=*}" packages+=" ${pair#*=}"
  done
  [ "$(jq . 2>/dev/null <<<9007199254740993)" = 9007199254740993 ] || programs+=" jq" packages+=" jq>=1.7" # older ones round numbers
fi
if [ $# = 1 ] && [ -z "${SHORT:-}" ]; then
  "$(dirname "$0")/clients.sh" "$directory" "$cache" || echo "the tests with Qdrant's own clients will be skipped" >&2
  command -v traefik >/dev/null || programs+=" traefik" packages+=" traefik>=3.4"
  command -v chromium firefox >/dev/null || programs+=" firefox" packages+=" firefox gtk3 alsa-lib"
  if command -v npm >/dev/null && ! command -v azurite-blob >/dev/null; then
    # Later versions need a newer Node.js than 20. Only slow tests use it, so the other programs do not depend on it.
    if npm install --prefix "$cache/.azurite" --ignore-scripts --no-audit --no-fund --loglevel error azurite@3.35.0; then
      ln -sf "$cache/.azurite/node_modules/.bin/azurite-blob" "$directory/azurite-blob"
    else
      echo "cannot install Azurite: the tests of Azure Blob Storage will be skipped" >&2
    fi
  fi
fi
[ -n "$programs" ] || exit 0

prefix=$cache/.programs
if ! grep -qsxF "$packages" "$prefix/installed"; then
  conda=$(command -v micromamba || command -v conda) || { echo "cannot install$programs: install them, or micromamba or conda" >&2; exit 1; }
  verb=create
  [ ! -d "$prefix/conda-meta" ] || verb=install
  # shellcheck disable=SC2086 # the packages are words
  "$conda" "$verb" --yes --quiet --prefix "$prefix" --channel conda-forge --override-channels $packages
  echo "$packages" >>"$prefix/installed"
fi
for program in $programs; do
  # Firefox does not look for its libraries in the prefix.
  printf '#!/usr/bin/env bash\nLD_LIBRARY_PATH=%q exec %q "$@"\n' "$prefix/lib" "$prefix/bin/$program" >"$directory/$program"
  chmod +x "$directory/$program"
done

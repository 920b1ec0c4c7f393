#!/usr/bin/env bash
# clients.sh DIRECTORY CACHE installs Qdrant's clients for Python and JavaScript, at the versions of docs/connect.md, with their
# interpreters from conda-forge. DIRECTORY gets the commands qdrant-python and qdrant-node.
set -euo pipefail
directory=${1:?usage: clients.sh DIRECTORY CACHE} prefix=${2:?}/.clients
page=$(dirname "$0")/../docs/connect.md
read -r -a for_python < <(sed -n 's/^pip install //p' "$page")
read -r -a for_node < <(sed -n 's/^npm install //p' "$page")
# LangChain needs orjson, which has no build for a later Python.
interpreters=("python=$(<"$(dirname "$0")/../.python-version")" nodejs=26)
wanted="${interpreters[*]} ${for_python[*]} ${for_node[*]}"

if ! grep -qsxF "$wanted" "$prefix/installed"; then
  conda=$(command -v micromamba || command -v conda) || { echo "cannot install $wanted: install micromamba or conda" >&2; exit 1; }
  "$conda" create --yes --quiet --prefix "$prefix" --channel conda-forge --override-channels pip "${interpreters[@]}"
  "$prefix/bin/python" -m pip install --quiet --no-compile "${for_python[@]}"
  PATH=$prefix/bin:$PATH npm install --prefix "$prefix" --ignore-scripts --no-audit --no-fund --loglevel error "${for_node[@]}"
  echo "$wanted" >"$prefix/installed"
fi
printf '#!/usr/bin/env bash\nexec %q "$@"\n' "$prefix/bin/python" >"$directory/qdrant-python"
# Node.js looks for the imports of a program on standard input in its working directory.
printf '#!/usr/bin/env bash\ncd %q && exec bin/node "$@"\n' "$prefix" >"$directory/qdrant-node"
chmod +x "$directory"/qdrant-{python,node}

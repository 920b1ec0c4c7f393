#!/usr/bin/env bash
# preflight.sh CHECK fails, with the remedy, if a target of the Makefile cannot work here. It builds nothing.
set -euo pipefail

refuse() {
  echo "$1" >&2
  exit 1
}

# docker_fails sets complaint to Docker's own error.
docker_fails() { ! complaint=$(docker info 2>&1 >/dev/null); }

need_docker() {
  ! docker_fails || refuse "no Docker engine answers${complaint:+ ($complaint)}; install or start Docker, with access for your user${1:-}"
}

# The nodes of kind share the kernel's limits. Without enough instances, kubeadm or kube-proxy fail with "too many open files".
check_inotify() {
  local instances advice
  instances=$(PATH=$PATH:/usr/sbin:/sbin sysctl -n fs.inotify.max_user_instances 2>/dev/null) || return 0
  [ "$instances" -lt 512 ] || return 0
  advice="fs.inotify.max_user_instances is $instances, which four more nodes of kind can exhaust; run:"
  advice+=" sudo sysctl fs.inotify.max_user_instances=512 fs.inotify.max_user_watches=524288"
  if docker ps --format '{{.Label "io.x-k8s.kind.cluster"}}' | grep -vx -e '' -e "${1:-}" >/dev/null; then
    refuse "another kind cluster runs, and $advice"
  fi
  echo "WARNING: $advice" >&2
}

steps() {
  echo "The steps, with their usual minutes on two cores; Go compiles only the first time:"
  printf '  %s\n' "$@"
}

case ${1:-} in
docker) need_docker ;;
up)
  [ "${UP:-}" != kind ] || need_docker ", or leave UP unset to run without it"
  [ "${TLS:-}" != 1 ] || need_docker ", or leave TLS unset to run without it"
  cluster='compile Kubernetes, and start it without containers: 8'
  if [ "${UP:-}" != local ]; then
    if docker_fails; then
      echo "going on without Docker: $complaint"
    else
      check_inotify "${CLUSTER:-qdrant-up}"
      cluster="pull the images and create a kind cluster, while shepherd's image compiles: 3"
    fi
  fi
  steps 'compile the installer: 7' "$cluster" 'install the chart, and search: 2' 'compile the tools for your next steps: 2'
  ;;
e2e)
  if [ -z "${E2E_KUBECONFIG:-}" ]; then
    need_docker ", or set E2E_KUBECONFIG to a cluster for tests"
    check_inotify
  fi
  steps 'pull the images: 2' 'compile the tools, shepherd and the tests: 15' 'create a kind cluster: 3' 'run the suites: see docs/testing.md'
  ;;
linux) [ "$(uname -s)" = Linux ] || refuse "the server of the image runs only on Linux; set QDRANT_BIN to one from https://github.com/qdrant/qdrant/releases" ;;
registry)
  [ -n "${OCI_REGISTRY:-}" ] || refuse "make publish: no registry: make publish OCI_REGISTRY=registry.example.org/charts"
  "$(dirname "$0")/registry.sh" "$OCI_REGISTRY" qdrant-shepherd qdrant-vector qdrant >/dev/null
  steps 'compile Helm: 5' 'compile shepherd and vector for two platforms: 12' 'push the images and the chart: 1'
  ;;
install)
  if [ -z "${OCI_REGISTRY:-}" ] || [ -z "${NAMESPACE:-}" ]; then
    refuse "name a registry and a namespace: make install OCI_REGISTRY=registry.example.org/team NAMESPACE=qdrant"
  fi
  [ "${YES:-}" = 1 ] || [ -t 0 ] || refuse "there is no terminal to ask in; set YES=1 to install without a question"
  "$(dirname "$0")/registry.sh" "$OCI_REGISTRY" qdrant-shepherd qdrant >/dev/null
  steps 'compile Helm and the installer: 6' 'check the cluster, and show the plan: 1' 'compile and publish shepherd: 4' 'install and test: 5'
  ;;
tar)
  if [[ $(tar --version) != *"GNU tar"* ]] || ! command -v sha256sum >/dev/null; then
    refuse "reproducible archives need GNU tar and sha256sum; install them, and put them first on PATH"
  fi
  ;;
*) refuse "usage: preflight.sh docker|up|e2e|linux|registry|install|tar" ;;
esac

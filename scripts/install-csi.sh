#!/usr/bin/env bash
# Installs the Kubernetes project's hostpath CSI driver and the snapshot controller into the cluster of KUBECONFIG, for
# E2E_INSTALL_CSI. The driver is for tests only: it keeps all volumes on one node.
set -euo pipefail
: "${KUBECONFIG:?set it to the kubeconfig of a cluster for tests}"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# fetch REPOSITORY COMMIT
fetch() {
  git init --quiet "$1"
  git -C "$1" fetch --quiet --depth 1 "https://github.com/kubernetes-csi/$1" "$2"
  git -C "$1" checkout --quiet FETCH_HEAD
}
fetch external-snapshotter 78e32cd84e0abec2621924a30e38c755f93e180a # v8.6.0
fetch csi-driver-host-path cc78ee78ae23908c9e0607df2fe09c7ecfa52597 # v1.18.0

kubectl apply --kustomize external-snapshotter/client/config/crd
kubectl wait --for condition=Established --timeout 2m crd --all
kubectl apply --kustomize external-snapshotter/deploy/kubernetes/snapshot-controller
# One replica needs no election, and the suites would report its Lease as left behind.
sed -i.orig '/"--leader-election"/d' csi-driver-host-path/deploy/kubernetes-latest/hostpath/csi-hostpath-plugin.yaml
csi-driver-host-path/deploy/kubernetes-latest/deploy.sh
kubectl apply --filename csi-driver-host-path/examples/csi-storageclass.yaml
# A snapshot is a run of tar, and the server deletes files meanwhile.
kubectl patch volumesnapshotclass csi-hostpath-snapclass --type merge --patch '{"parameters": {"ignoreFailedRead": "true"}}'
kubectl --namespace kube-system rollout status --timeout 5m deployment/snapshot-controller

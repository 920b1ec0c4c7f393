#!/usr/bin/env bash
# verify-release.sh REGISTRY [VERSION] verifies the chart, the image of shepherd that it names, that of vector, and their SBOMs.
# The signer is COSIGN_PUBLIC_KEY, or the workflow COSIGN_IDENTITY. ARCHIVES names a directory with downloaded archives and their checksums.
set -euo pipefail
fail() { echo "make verify-release: $*" >&2; exit 1; }
registry=${1#oci://}
registry=${registry%/}
version=${2:-$(sed -n 's/^version: //p' "$(dirname "$0")/../charts/qdrant/Chart.yaml")}
version=${version#v}
[ -n "$registry" ] || fail "no registry: set OCI_REGISTRY"
command -v cosign >/dev/null || fail "there is no cosign; run: make release-programs"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
if [ -n "${COSIGN_PUBLIC_KEY:-}" ]; then
  cosign trusted-root create --out "$scratch/root.json"
  signer=(--key "$COSIGN_PUBLIC_KEY" --trusted-root "$scratch/root.json" --insecure-ignore-tlog)
elif [ -n "${COSIGN_IDENTITY:-}" ]; then
  signer=(--certificate-identity "$COSIGN_IDENTITY" --certificate-oidc-issuer https://token.actions.githubusercontent.com)
else
  fail "no signer: set COSIGN_PUBLIC_KEY or COSIGN_IDENTITY"
fi
unset COSIGN_KEY

# `cosign verify` would accept any attestation as a signature, so the type is named.
signature=https://sigstore.dev/cosign/sign/v1
verify() {
  # shellcheck disable=SC2086 # the flags are words
  if ! cosign verify-attestation "${signer[@]}" ${COSIGN_FLAGS:-} --type "$2" "$3" >/dev/null 2>"$scratch/log"; then
    cause=$(tail -1 "$scratch/log")
    # Anything else, such as an unreadable key, says nothing about the release.
    [[ $cause =~ no\ matching\ attestations|none\ of\ the\ attestations\ matched ]] || fail "cannot verify the $1 of $3: $cause"
    fail "$3 has no $1 by this signer: it is unsigned, changed, or signed by another ($cause)"
  fi
  echo "verified the $1 of $3"
}
# shellcheck disable=SC2086 # the flags are words
pulled=$(helm pull ${HELM_PUSH_FLAGS:-} "oci://$registry/qdrant" --version "$version" --untar --untardir "$scratch" 2>&1) || fail "$pulled"
verify signature $signature "$registry/qdrant@$(sed -n 's/^Digest: //p' <<<"$pulled")"
grep -qxF "version: $version" "$scratch/qdrant/Chart.yaml" || fail "the tag $version has the chart of another version"
digest=$(sed -n '/^shepherd:/,/^[a-z]/s/^    digest: "\(.*\)"/\1/p' "$scratch/qdrant/values.yaml")
for image in "$registry/qdrant-shepherd@$digest" "$registry"/qdrant-{shepherd,vector}:"${version//+/_}"; do
  verify signature $signature "$image"
  verify SBOM cyclonedx "$image"
done
if [ -n "${ARCHIVES:-}" ]; then
  cosign verify-blob "${signer[@]}" --bundle "$ARCHIVES/checksums.txt.sigstore.json" "$ARCHIVES/checksums.txt"
  (cd "$ARCHIVES" && shasum --algorithm 256 --check --ignore-missing checksums.txt)
fi

#!/usr/bin/env bash
# krew.sh DIRECTORY VERSION prints the krew manifest for the archives of shepherd in a directory.
set -euo pipefail
home=https://github.com/${GITHUB_REPOSITORY:-qdrant-shepherd/shepherd}
cat <<END
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: shepherd
spec:
  version: v$2
  homepage: $home
  shortDescription: Operate a Qdrant cluster
  platforms:
END
for archive in "$1/shepherd_$2"_*.tar.gz; do
  name=$(basename "$archive" .tar.gz)
  IFS=_ read -r _ _ os arch <<<"$name"
  cat <<END
    - selector:
        matchLabels: {os: $os, arch: $arch}
      uri: $home/releases/download/v$2/$name.tar.gz
      sha256: "$(sha256sum "$archive" | cut -d' ' -f1)"
      bin: $(tar --list --file "$archive" | grep /shepherd)
END
done

# Runs for a tag vX.Y.Z, where X.Y.Z is the version of the chart. Builds the archives, then pushes the image and the
# chart.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
concurrency:
  group: release-${{ github.ref }}
  cancel-in-progress: false
jobs:
  artifacts:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions: {contents: read, id-token: write}
    env:
      COSIGN_KEYLESS: 1
      VERSION: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # go.mod requires an earlier commit of client/.
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache-dependency-path: '**/go.sum'}
      - run: make release-programs
      - run: make release-artifacts
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with: {name: release, path: dist/release/, if-no-files-found: error}
  publish:
    needs: artifacts
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions: {contents: read, id-token: write, packages: write}
    env:
      COSIGN_KEYLESS: 1
      COSIGN_IDENTITY: ${{ github.server_url }}/${{ github.workflow_ref }}
      # The registry is a setting of the GitHub repository.
      OCI_REGISTRY: ${{ vars.OCI_REGISTRY }}
      # Only GitHub's own registry gets the token of the workflow.
      REGISTRY_USER: ${{ secrets.REGISTRY_USER || github.actor }}
      REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || (startsWith(vars.OCI_REGISTRY, 'ghcr.io/') && github.token) || '' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache-dependency-path: '**/go.sum'}
      - run: make registry-login
      - run: make release-programs
      - run: make publish
      - run: make verify-release

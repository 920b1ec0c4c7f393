# Checks that take too long for every change: the suites at full size, the oldest and newest versions, fuzzing, random
# sequences, network faults, the slow tests, arm64 and security scans.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: nightly
  cancel-in-progress: false
jobs:
  suites:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      names: ${{ steps.suites.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache: false}
      - id: suites
        run: make e2e-matrix
  full-size:
    needs: suites
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.suites.outputs.names) }}
    env:
      FULL: 1
      SUITE: ${{ matrix.suite }}
      E2E_INSTALL_CSI: ${{ github.workspace }}/scripts/install-csi.sh
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0} # the suite upgrades builds earlier releases
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache-dependency-path: "go.sum\ntests/e2e/suites.yaml"}
      - run: make runner-space
      - run: make images
      - run: make programs
      - run: make test-e2e
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with: {name: 'e2e-${{ matrix.suite }}', path: artifacts/, if-no-files-found: ignore}
  versions:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # kind images of the oldest and the newest Kubernetes version that the chart supports.
        node:
          - kindest/node:v1.30.13@sha256:397209b3d947d154f6641f2d0ce8d473732bd91c87d9575ade99049aa33cd648
          - kindest/node:v1.37.0@sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5
        # The oldest version of Qdrant that the chart installs, and its default.
        qdrant: [v1.20.4, v1.21.0]
        # The commands that `make tools` builds.
        helm: [helm, helm4]
    env:
      SUITE: core,basics,lifecycle
      FULL: 1
      HELM: ${{ matrix.helm }}
      KIND_NODE_IMAGE: ${{ matrix.node }}
      E2E_QDRANT_IMAGE: docker.io/qdrant/qdrant:${{ matrix.qdrant }}-unprivileged
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache-dependency-path: "go.sum\ntests/e2e/suites.yaml"}
      - run: make runner-space
      - run: make images
      - run: make test-e2e
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with: {name: 'versions-${{ strategy.job-index }}', path: artifacts/, if-no-files-found: ignore}
  # The step of an upgrade, with which shepherd checks its features.
  previous-server:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      SUITE: core,backups,point-in-time,standby
      FULL: 1
      E2E_QDRANT_IMAGE: docker.io/qdrant/qdrant:v1.20.4-unprivileged
      QDRANT_BIN: ${{ github.workspace }}/bin/qdrant
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache-dependency-path: "go.sum\ntests/e2e/suites.yaml"}
      - run: make runner-space
      - run: make images
      - run: make programs
      - run: make qdrant-binary
      - run: make test-unit PACKAGES=./internal/shepherd/featurecheck
      - run: make test-e2e
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with: {name: previous-server, path: artifacts/, if-no-files-found: ignore}
  macos:
    runs-on: macos-15
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache: false}
      - run: make test-short
  fuzz:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache: false}
      - run: make fuzz FUZZTIME=4m
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with: {name: fuzz, path: '**/testdata/fuzz/', if-no-files-found: ignore}
  sequences:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      QDRANT_BIN: ${{ github.workspace }}/bin/qdrant
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache: false}
      - run: make qdrant-binary
      - run: make programs
      - run: make test-sequences MINUTES=60
  faults:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache: false}
      # The pods of these tests are network namespaces, which Ubuntu gives only to root.
      - run: make test-servers PACKAGES=./tests/faults
        env:
          GOFLAGS: -trimpath '-exec=sudo --preserve-env'
  test-all:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    env:
      QDRANT_BIN: ${{ github.workspace }}/bin/qdrant
      RAPID_SEED: ${{ github.run_id }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # go.mod requires an earlier commit of client/.
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache-dependency-path: '**/go.sum'}
      - run: make qdrant-binary
      - if: runner.arch == 'X64' # the other runner has no conda
        run: make programs
      - if: runner.arch == 'X64'
        run: make release-programs
      - run: make test-all
      - run: make bench-observe
      - run: make cross-compile
  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: go.mod, cache: false}
      - run: make release-programs
      - run: make scan
      - if: ${{ !cancelled() }}
        run: make scan-images

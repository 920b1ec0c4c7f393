MAKEFLAGS += --warn-undefined-variables --no-builtin-rules
# Not in .SHELLFLAGS, which make 3.81 of macOS ignores.
SHELL := /bin/bash -euo pipefail
.DELETE_ON_ERROR:
.SUFFIXES:
.DEFAULT_GOAL := help

$(if $(word 2,$(CURDIR)),$(error make cannot work in a path with a space: move the clone out of "$(CURDIR)"))
BIN := $(CURDIR)/bin
progress := $(CURDIR)/scripts/progress.sh
export PATH := $(BIN):$(PATH)

# The toolchain line of go.mod names the Go patch release with the latest fixes of the standard library. An older Go
# downloads it. GOTOOLCHAIN=local uses the installed Go instead.
ifeq ($(origin GOTOOLCHAIN),undefined)
export GOTOOLCHAIN := $(shell sed -n 's/^toolchain //p' go.mod)
endif

# All Go code is compiled with the same settings, so that tools, tests, the image and other clones share the build cache.
# With -trimpath its keys do not depend on the directory, and without DWARF the compiler is faster. Only the race detector
# needs cgo. Linker flags can differ. internal/dev/repository has the same flags, for the programs that run the compiler.
COMPILER_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(strip $(COMPILER_FLAGS) $(filter-out $(COMPILER_FLAGS),$(shell GOTOOLCHAIN=local go env GOFLAGS 2>/dev/null)))
export CGO_ENABLED := 0

# Tools are built and installed here, once for all clones. bin/ has copies of them.
XDG_CACHE_HOME ?=
export TOOLS_CACHE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/qdrant-shepherd/tools

# Every tool is built from a Go module at a fixed version, which Go's checksum database verifies. go.mod lists most
# tools and their versions.
version_of = $(shell awk '$$1 == "$(1)" && $$2 ~ /^v/ {print $$2; exit}' go.mod)
HELM_VERSION := $(call version_of,helm.sh/helm/v3)
KIND_VERSION := $(call version_of,sigs.k8s.io/kind)
GOTESTSUM_VERSION := $(call version_of,gotest.tools/gotestsum)
GOLANGCI_LINT_VERSION := v2.16.0
ACTIONLINT_VERSION := v1.7.12
# A snapshot of Go's vulnerability database. It is a Go module, so that a scan needs no server.
VULNDB_VERSION := v0.0.0-20261105234957-e22db6528018
VULNDB := $(TOOLS_CACHE)/vulndb-$(VULNDB_VERSION)
# The Kubernetes version that `helm template` and `helm lint` assume.
KUBERNETES_VERSION := 1.37

# The race detector makes the tests several times slower, so it runs only with RACE=1 and in CI. It needs a C compiler.
CI ?=
RACE ?= $(filter true,$(CI))
race = $(if $(filter-out 0 false,$(RACE)),$(if $(shell command -v $$(go env CC)),-race,$(error the race detector (RACE=1 or CI=true) needs a C compiler: apt-get install gcc libc6-dev, or run the tests without it, RACE=0)))

RUN ?= .
SUITE ?=
FROM ?=
# Packages to test instead of those of the target. Tools that only the packages of the target need are not built then.
PACKAGES ?=
# Whether RUN or PACKAGES selects tests.
named := $(if $(PACKAGES)$(filter-out .,$(RUN)),yes)
SHORT ?=
FULL ?=
KEEP ?=
OCI_REGISTRY ?=
ARGS ?=
QDRANT_BIN ?=
# The image in values-kind.yaml and in the tests. It is in no registry.
SHEPHERD_IMAGE := docker.io/library/qdrant-shepherd:dev
export FULL KEEP
# The seed of the property tests. It is fixed, so that a run does not fail by chance; the nightly workflow sets a new one.
FIXED_SEED := 1
export RAPID_SEED ?= $(FIXED_SEED)

# A test run writes its events (NAME.json) and the exit code of its runner (NAME.exit). tools/summary evaluates both.
RESULTS ?= artifacts/results
override RESULTS := $(abspath $(RESULTS))
GOTESTSUM_FORMAT ?=
SUMMARY ?= go run ./tools/summary
# With a pattern, some packages of a target may have no matching test.
TOGETHER = $(if $(filter .,$(RUN)),,-together)
comma := ,
space := $(subst x,,x x)
count := -count=1

# $(call gotest,NAME,FLAGS AND PACKAGES,ENVIRONMENT) is one test run. It always succeeds; the summary reports failures.
# `make lint` runs vet, which here would analyse every dependency again.
define gotest
mkdir -p $(RESULTS); rm -f $(RESULTS)/$(1).json $(RESULTS)/$(1).exit; code=0; \
$(3) gotestsum --format $(or $(GOTESTSUM_FORMAT),pkgname-and-test-fails) --hide-summary=skipped --jsonfile $(RESULTS)/$(1).json -- $(count) -vet=off $(2) || code=$$?; \
echo $$code >$(RESULTS)/$(1).exit
endef

##@ Help

.PHONY: help
help: ## Show this list.
	@awk 'BEGIN {FS = ":.*## "} /^##@/ {printf "\n%s\n", substr($$0, 5)} /^[a-z0-9-]+:.*## / {printf "  \033[36m%-18s\033[0m %s\n", $$1, $$2}' $(MAKEFILE_LIST)

##@ Use it

.PHONY: install plugin up down compose-up compose-down
install: preflight-install $(BIN)/.helm-$(HELM_VERSION) ## Check the cluster of the current context, then publish, install or upgrade, and test: OCI_REGISTRY=registry.example.org/team NAMESPACE=qdrant. VALUES="FILE…" chooses the values, and YES=1 does not ask.
	@$(progress) "compiling the installer" go build -o /dev/null ./tools/install
	@go run ./tools/install

PLUGIN_DIR ?= $(or $(shell go env GOBIN),$(firstword $(subst :, ,$(shell go env GOPATH)))/bin)
plugin: ## Install `kubectl shepherd` and its completion into PLUGIN_DIR, by default the directory of `go install`.
	$(call build,$(PLUGIN_DIR)/kubectl-shepherd,./cmd/shepherd,-X main.version=$$(sed -n 's/^version: //p' charts/qdrant/Chart.yaml),grpcnotrace)
	@install scripts/kubectl-complete.sh "$(PLUGIN_DIR)/kubectl_complete-shepherd"
	@[ "$$(command -v kubectl-shepherd)" -ef "$(PLUGIN_DIR)/kubectl-shepherd" ] || echo "kubectl does not find it yet: put $(PLUGIN_DIR) first on your PATH"

up: preflight-up ## Start a cluster, install the chart, and write and search real vectors. UP=kind uses Docker, UP=local processes of this machine (it downloads Qdrant, unless QDRANT_BIN=/path/to/qdrant or QDRANT_DOWNLOAD=0); by default kind if Docker runs. TLS=1 encrypts all connections on kind.
	@$(progress) "make up is working" go run ./tools/up

down: ## Delete everything that `make up` created.
	@go run ./tools/up down

compose-up: ## Start Qdrant on this machine with docker compose (MONITORING=1 adds Prometheus and Grafana).
	scripts/compose.sh up --detach --wait

compose-down: ## Stop the compose stack and keep its volumes.
	scripts/compose.sh down

##@ Develop

.PHONY: kubernetes kind kubectl tools cluster-tools generate golden lint vulncheck verify image package publish
kubernetes: ## Compile the control plane for `make test-all` and for `make up` without Docker. The first time takes about six minutes.
	@echo "building tools/localkube; the first time takes several minutes"
	go run ./tools/localkube

kind: $(BIN)/.kind-$(KIND_VERSION)
kubectl: $(BIN)/kubectl
cluster-tools: $(BIN)/.helm-$(HELM_VERSION) kind kubectl
tools: cluster-tools $(BIN)/.gotestsum-$(GOTESTSUM_VERSION) $(BIN)/helm4 ## Build the pinned tools into bin/.

generate: ## Generate the chart's schema and values table from values.yaml, copy the examples into the README of client/vector, and write the reference of both commands and the version of Qdrant.
	go run ./tools/gen

golden: ## Update the rendered manifests in tests/render/testdata. Review the difference.
	go test -vet=off -run "^$$" ./tests/render/profiles
	go test -vet=off ./tests/render/profiles -run Golden -update || git diff --stat -- tests/render/testdata

lint: $(BIN)/.helm-$(HELM_VERSION) $(BIN)/.golangci-lint-$(GOLANGCI_LINT_VERSION) $(BIN)/.actionlint-$(ACTIONLINT_VERSION) $(VULNDB)/index/db.json ## Check Go, its modules, the chart, the scripts and the workflows.
	golangci-lint run ./... ./client/...
	go run ./tools/plain
	# Only gofmt here: a linter would type-check all of Kubernetes.
	test -z "$$(gofmt -l tools/kubernetes tools/certmanager)"
	go run ./tools/vulncheck -db $(VULNDB) -tags e2e,compose,controlplane ./... ./client/...
	helm lint --strict --quiet --kube-version $(KUBERNETES_VERSION) charts/qdrant
	helm lint --strict --quiet --kube-version $(KUBERNETES_VERSION) charts/qdrant -f values/values-dev.yaml
	helm lint --strict --quiet --kube-version $(KUBERNETES_VERSION) charts/qdrant -f values/values-recommended.yaml
	helm lint --strict --quiet --kube-version $(KUBERNETES_VERSION) charts/qdrant -f values/values-prod.yaml -f values/values-kind.yaml
	go run ./tools/suites check
	# The golden files contain the chart's scripts, except the start script without shepherd and the standby proxy's.
	helm template q charts/qdrant --kube-version $(KUBERNETES_VERSION) --set shepherd.enabled=false,guard.enabled=false | go run ./tools/shell - scripts/*.sh .ci/run tests/internal/release/launcher/helm compose/*.yaml tests/render/testdata/*.yaml
	helm template q charts/qdrant -f values/values-prod.yaml -f values/values-standby.yaml | go run ./tools/shell -
	actionlint .github/workflows/*.yaml

vulncheck: $(VULNDB)/index/db.json ## Fail if the binaries or the client call code with a known vulnerability. (`make lint` checks module versions only.)
	go run ./tools/vulncheck -db $(VULNDB) -level symbol ./cmd/... ./client/...

verify: ## Fail if a generated file is out of date, or if `go install` would not compile.
	go run ./tools/gen -check
	scripts/tidy.sh -diff
	scripts/client-version.sh check

image: ## Build the shepherd image into dist/shepherd.tar, and load it as $(SHEPHERD_IMAGE) if Docker is running.
	mkdir -p dist
	@$(progress) "building the image of shepherd" go run ./tools/image -tag $(SHEPHERD_IMAGE) -tarball dist/shepherd.tar
	@if docker info >/dev/null 2>&1; then docker load --quiet --input dist/shepherd.tar; else echo "Docker is not running: dist/shepherd.tar is not loaded"; fi

package: $(BIN)/.helm-$(HELM_VERSION) ## Package the chart, with the profiles, into dist/.
	scripts/package.sh dist

publish: preflight-registry package ## Push the images of shepherd and vector, and the chart, to an OCI registry: OCI_REGISTRY=registry.example.org/charts. COSIGN_KEY=file signs them.
	@$(progress) "compiling and publishing" scripts/publish.sh "$(OCI_REGISTRY)"

##@ Release

VERSION ?=
RELEASE ?= HEAD
.PHONY: record-release client-version cross-compile release-artifacts changelog-section registry-login release-programs verify-release scan scan-images
record-release: ## Record what the commit RELEASE offers, so that `make test-short` holds later versions to it.
	tree=$$(mktemp -d); trap 'rm -rf "$$tree"' EXIT; git archive "$(RELEASE)" | tar -x -C "$$tree"; \
	TREE=$$tree RELEASE=$$(git show --no-patch --format=%cs-%h "$(RELEASE)^{commit}") go test -tags record -count=1 -timeout 60m -run '^TestRecord$$' ./tests/compatibility

client-version: ## Make go.mod require the last commit of main that changed client/, with which `go install` builds shepherd.
	scripts/client-version.sh

cross-compile: ## Check that shepherd and vector compile for Windows and macOS, as a release needs.
	for system in windows darwin; do GOOS=$$system go build ./cmd/shepherd ./client/cmd/vector; done

release-artifacts: preflight-tar $(BIN)/.helm-$(HELM_VERSION) ## Build the archives of a release into dist/release. VERSION=v1.2.3 must be the version of the chart.
	scripts/release.sh "$(VERSION)"

release-programs: ## Install cosign, syft and trivy into bin/. Needs micromamba or conda.
	# conda-forge has no cosign that can verify entries of Rekor v2.
	$(call fetch,github.com/sigstore/cosign/v3/cmd/cosign,v3.1.7)
	scripts/programs.sh $(BIN) syft=1.44.0 trivy=0.70.0

verify-release: $(BIN)/.helm-$(HELM_VERSION) ## Verify the signatures and SBOMs of VERSION in OCI_REGISTRY, with COSIGN_PUBLIC_KEY or COSIGN_IDENTITY.
	@scripts/verify-release.sh "$(OCI_REGISTRY)" "$(VERSION)"

scan: $(BIN)/.helm-$(HELM_VERSION) vulncheck ## Run vulncheck, verify the module cache, and scan the objects of every profile with trivy.
	go mod verify
	scripts/scan.sh config

scan-images: $(BIN)/.helm-$(HELM_VERSION) ## Scan the images of shepherd, vector, Qdrant and nginx with trivy, which downloads its database.
	scripts/scan.sh images

changelog-section: ## Print the section of CHANGELOG.md for a release: VERSION=v1.2.3.
	@scripts/changelog.sh "$(VERSION)"

registry-login: ## Log in to OCI_REGISTRY with the environment variables REGISTRY_USER and REGISTRY_PASSWORD.
	@host=$${OCI_REGISTRY:?}; host=$${host#oci://}; host=$${host%%/*}; [[ .$$host != *.docker.io ]] || host=; \
	printf '%s' "$${REGISTRY_PASSWORD:?}" | docker login --username "$${REGISTRY_USER:?}" --password-stdin $$host

##@ Test

.PHONY: test test-first test-rest test-short test-servers test-all test-unit test-render test-controlplane test-compose test-e2e
# TestEnvtest links all of Kubernetes once more.
envtest := $(if $(PACKAGES)$(SHORT),,envtest)
TESTS_OF_GO := test render controlplane $(envtest)
gotestsum := $(BIN)/.gotestsum-$(GOTESTSUM_VERSION)
helm := $(BIN)/.helm-$(HELM_VERSION)

test: $(if $(named),test-all,test-first) ## Test the chart's profiles, shepherd's plans, backups and the client. RUN=pattern or PACKAGES selects among all tests of test-all.

# The packages of `make test`, the quickest first. They import neither the clientset of Kubernetes nor Parquet, which take minutes to compile.
FIRST := ./internal/serverversion ./internal/clusterapi ./internal/shepherd/topology ./internal/shepherd/plan ./internal/shepherd/declaration \
  ./internal/collectionconfig ./internal/compare ./internal/standby ./internal/backup/... ./client/vector/... ./tests/render/profiles

# Packages that test-short does not compile: their tests run go, make, a load or a sweep, or they link Helm's installer
# or kubectl. slowtest.Skip marks single tests in the others.
SLOW := ./tests/gate ./tests/publish ./internal/dev/bench ./tools/bench ./tools/gen ./tools/image ./tools/summary ./tools/vulncheck \
  ./internal/dev/local/helm ./internal/dev/local/up ./tools/up ./tools/kubectl ./tests/internal/crds ./tests/internal/randomvalues ./tests/sequences \
  ./tests/faults
# $(call except,PACKAGES) prints all other packages. The client's come first: its tests wait, which at the end would leave the cores idle.
except = go list -find ./client/... ./... | grep -vxFf <(go list -find $(1))
# Prints those of $$packages that belong to the product, and whose code or tests start a goroutine.
NOT_PRODUCT := ./tests/... ./tools/... ./docs/... ./internal/dev/... ./internal/testutil/...
concurrent = go list -find -f '{{.ImportPath}} {{.Dir}}' $$($(call except,$(NOT_PRODUCT) $(WITHOUT_RACE)) | grep -xF "$$packages") | \
  while read -r package directory; do if grep -qE '^[[:space:]]*go [[:alpha:]]|\.(Go|AfterFunc)\(' "$$directory"/*.go; then echo "$$package"; fi; done
# $(call short,NAME,NAME OF THE SECOND RUN,PACKAGES) is one run of `go test -short`. With the race detector, the concurrent
# packages have a second one to themselves.
define short
@echo "compiling and testing; the first time takes several minutes"; packages="$(or $(PACKAGES),$(3))"; raced=$$packages; \
$(if $(race),$(if $(PACKAGES),,raced=$$($(concurrent)); packages=$$(grep -vxF "$$raced" <<<"$$packages");)) \
$(call gotest,$(1),-short -timeout 20m $$packages,); \
$(if $(race),$(call gotest,$(2),-race -short -timeout 20m $$raced,CGO_ENABLED=1);) \
$(SUMMARY) -note "deeper layers: make test-all (Go only), make test-servers, make test-compose and make test-e2e (Docker)" $(RESULTS)/$(1).json $(if $(race),$(RESULTS)/$(2).json)
endef
# Go's test cache skips the packages that an edit cannot affect. It knows neither the server nor the seed, and CI runs what it reports.
test-first test-rest test-short: count := $(if $(filter true,$(CI))$(QDRANT_BIN)$(filter-out $(FIXED_SEED),$(RAPID_SEED)),-count=1)
test-first: $(gotestsum)
	$(call short,test,race,$$(go list -find $(FIRST)))
	@echo "left out: shepherd's controllers, the command vector, and most tests of the chart and the documents; make test-rest runs them"

test-rest: $(gotestsum) ## Run the unit and render tests that `make test` leaves out, without the slow ones.
	$(call short,rest,rest-race,$$($(call except,$(SLOW) $(FIRST))))

test-short: $(gotestsum) ## Run the tests of both `make test` and `make test-rest`.
	$(call short,test,race,$$($(call except,$(SLOW))))

# The tests on real servers that every change must pass, as PACKAGE:TEST.
ESSENTIAL := ./tests/backup:TestRestore ./tests/backup:TestRecoveryPoints ./tests/compatibility:TestAStoredBackup \
  ./tests/backup:TestARefusedWriteIsNotReplayed \
  ./tests/standby:TestASwitchAndAFailover ./internal/shepherd/start:TestRealServers ./tests/proxy:TestGRPC \
  ./tests/proxy:TestAnAbandonedWriteIsNotSentAgain ./tests/proxy:TestWhatNoServerCanApplyIsRefused \
  ./tests/conformance:TestRealServers ./tests/conformance:TestRealPoints \
  ./tests/internal/ledger:TestSingleDroppedWritesAreNamed \
  ./tests/internal/ledger:TestALostVolumeIsReported ./tests/internal/ledger:TestALostWriteIsReported \
  ./tests/internal/ledger:TestAReplicaThatMissedWritesIsReported ./tests/internal/ledger:TestNothingIsLostWhenOneOfTwoReplicasIsKilled
# The same in tests/faults, whose binary is also the sidecar, and so has a run of its own with the race detector.
ESSENTIAL_FAULTS := TestEachReaction TestWritesGoOnWhileAServerHangs TestAReturnUnderWritesLosesNone TestABlackoutErasesNoOnlyCopy \
  TestShepherdChangesNoPointAndNoAnswer TestNoRequestStopsTheConsensus TestAnOverloadInBatchesIsAnswered
# $(call essential,1) are their packages, and $(call essential,2) their names.
essential = $(sort $(foreach test,$(ESSENTIAL),$(word $(1),$(subst :, ,$(test)))))
server = QDRANT_BIN="$(or $(QDRANT_BIN),$(BIN)/qdrant)"
server_tests = $(if $(named),-run '$(RUN)',-short -run '^($(subst $(space),|,$(call essential,2)))$$')
test-servers: $(gotestsum) $(if $(QDRANT_BIN),,qdrant-binary) ## Run the essential tests on real servers, or all tests of PACKAGES=./tests/backup with them (RUN=pattern). Needs QDRANT_BIN or Docker, and make programs.
	@$(call gotest,servers,-p 4 -timeout 60m $(server_tests) $(or $(PACKAGES),$(call essential,1)),$(server)); \
	$(if $(named),,$(call gotest,faults,$(race) -short -parallel 3 -timeout 30m -run '^($(subst $(space),|,$(ESSENTIAL_FAULTS)))$$' ./tests/faults,$(server) $(if $(race),CGO_ENABLED=1));) \
	$(SUMMARY) $(RESULTS)/servers.json $(if $(named),,$(RESULTS)/faults.json)

# With PACKAGES it is one run, whose tag leaves out no test.
test-all: $(gotestsum) $(if $(PACKAGES),,$(helm) $(BIN)/helm4) ## Run all tests that need only Go, and with QDRANT_BIN all on real servers. The first time compiles Kubernetes.
	@echo "the property tests draw from RAPID_SEED=$(RAPID_SEED)"
ifeq ($(PACKAGES),)
	@failed=0; rm -f $(foreach name,$(TESTS_OF_GO),$(RESULTS)/$(name).json $(RESULTS)/$(name).exit); \
	for suite in unit render controlplane; do $(MAKE) --no-print-directory test-$$suite SUMMARY=: || failed=1; done; \
	go run ./tools/summary -note "deeper layers: make test-compose and make test-e2e (Docker)" $(TOGETHER) $(TESTS_OF_GO:%=$(RESULTS)/%.json) || failed=1; \
	exit $$failed
else
	@$(call gotest,test,$(race) -tags controlplane -timeout 60m -run '$(RUN)' $(PACKAGES),$(if $(race),CGO_ENABLED=1)); \
	$(SUMMARY) $(RESULTS)/test.json
endif

test-unit: $(gotestsum) $(if $(PACKAGES),,$(helm)) ## Run the unit tests (RUN=pattern, RACE=1, QDRANT_BIN=/path/to/qdrant to include the tests on real servers).
	@packages="$(or $(PACKAGES),$$($(call except,$(WITHOUT_RACE) ./internal/dev/local/helm ./internal/dev/local/up)))"; \
	$(call gotest,test,$(race) -timeout 60m -run '$(RUN)' $$packages,$(if $(race),CGO_ENABLED=1)); \
	$(SUMMARY) $(RESULTS)/test.json

# These have no concurrency of their own. With the race detector, Helm and Prometheus take minutes to compile, and
# the random clusters of internal/shepherd/plan ten times as long.
# internal/dev/local/helm and internal/dev/local/up link Helm too. Only test-controlplane runs their tests, without the race detector,
# although internal/dev/local/up has concurrency. tests/standby, tests/sequences and tests/faults spend their time in real
# servers, and the tests beside the follower run with the race detector.
WITHOUT_RACE := ./tests/compatibility ./tests/render/... ./tests/docs/... ./tests/project/... ./tests/internal/chart/... ./tests/internal/crds/... \
  ./tests/internal/evidence/... ./tests/internal/promcheck/... ./tests/internal/randomvalues/... ./tests/internal/release/... ./tools/up/... ./tools/kubectl/... \
  ./internal/shepherd/plan/... ./tests/standby/... ./tests/sequences/... ./tests/damage/... ./tests/faults/...
# The tag is for tests/internal/release.
test-render: $(gotestsum) $(if $(PACKAGES),,$(helm) $(BIN)/helm4) ## Run the tests that never use the race detector: of the chart, the documents and shepherd's plans (RUN=pattern).
	@$(call gotest,render,-tags e2e -timeout 60m -run '$(RUN)' $(or $(PACKAGES),$(WITHOUT_RACE)),); \
	$(SUMMARY) $(RESULTS)/render.json

# The nested module is compiled as internal/dev/local/controlplane does it; otherwise all of Kubernetes would be compiled
# again.
test-controlplane: $(gotestsum) $(if $(PACKAGES),,$(helm) $(BIN)/helm4) ## Test the chart with a real Kubernetes control plane, without Docker (RUN=pattern; SHORT=1 leaves out the slow tests and tests/up).
	@$(if $(PACKAGES),,assets=$$(go run ./tools/localkube);) \
	$(if $(envtest),(cd tools/kubernetes && export KUBEBUILDER_ASSETS=$$assets GOWORK=off && $(call gotest,envtest,-timeout 60m -run '$(RUN)' .,)) & envtest=$$!;) \
	$(call gotest,controlplane,-tags controlplane -ldflags=-w -p 4 -parallel 12 $(if $(SHORT),-short -timeout 20m,-timeout 60m) -run '$(RUN)' $(or $(PACKAGES),./internal/dev/local/... ./tests/controlplane/... $(if $(SHORT),,./tests/up/...)),); \
	$(if $(envtest),wait $$envtest;) \
	$(SUMMARY) $(TOGETHER) $(RESULTS)/controlplane.json $(envtest:%=$(RESULTS)/%.json)

.PHONY: random-values
random-values: $(gotestsum) ## Render RANDOM_VALUES random values (10,000 by default), and ask a real API server for the result.
	@export RANDOM_VALUES=$${RANDOM_VALUES:-10000}; \
	$(call gotest,random-values,-tags controlplane -ldflags=-w -timeout 180m -run '^TestTheAPIServerTakesWhatTheSchemaLetsThrough$$' ./tests/controlplane/...,); \
	$(SUMMARY) $(RESULTS)/random-values.json

test-compose: $(if $(PACKAGES),,preflight-docker image) $(gotestsum) ## Test the compose stack, and each alert by its fault (RUN=pattern; SHORT=1 leaves out the alerts, and the upgrade, which needs the image of the last release). Needs Docker.
	@$(call gotest,compose,-tags compose $(if $(SHORT),-short) -parallel 4 -timeout 20m -run '$(RUN)' $(or $(PACKAGES),./tests/compose/... $(if $(SHORT),,./tests/alerts/...)),); \
	$(SUMMARY) $(RESULTS)/compose.json

# One test run for each suite, with its name in E2E_SUITE. With RUN or PACKAGES there is one run, named SUITE or "all".
asked := $(subst $(comma), ,$(SUITE))
# The results of a second run would replace those of the first.
$(if $(filter-out $(words $(sort $(asked))),$(words $(asked))),$(error a suite is named twice in SUITE=$(SUITE)))
suites = $(if $(named),$(or $(asked),all),$$(go run ./tools/suites select '$(or $(SUITE),core)' '$(FROM)'))
# Several suites share a kind cluster: the first one creates it in this directory, and the recipe deletes it at its end.
sharing = $(if $(named)$(filter-out 0 false,$(KEEP)),,$(filter all,$(asked))$(word 2,$(asked)))
define share_cluster
cluster=qdrant-e2e-$$$$-$$RANDOM; export E2E_SHARED_CLUSTER=$${TMPDIR:-/tmp}/$$cluster; \
trap '[ ! -d "$$E2E_SHARED_CLUSTER" ] || kind delete cluster --quiet --name $$cluster --kubeconfig "$$E2E_SHARED_CLUSTER/kubeconfig"; rm -rf "$$E2E_SHARED_CLUSTER"' EXIT;
endef
test-e2e: GOTESTSUM_FORMAT := $(or $(GOTESTSUM_FORMAT),testname)
test-e2e: $(if $(PACKAGES),$(gotestsum),e2e-images e2e-tools image) ## Run the end-to-end suite core on a kind cluster (SUITE=scaling,losses or SUITE=all runs others, and FROM=name continues there; RUN=pattern runs in the cluster of SUITE; FULL=1 uses 100,000 vectors; KEEP=1 keeps the cluster). Needs Docker.
	@suites="$(suites)"; $(if $(sharing),$(share_cluster)) \
	files=; for suite in $$suites; do \
		echo "== suite $$suite ($$(date -u +%T))"; export E2E_SUITE=$$suite; began=$$SECONDS; \
		pattern=$(if $(named),'$(RUN)',"$$(go run ./tools/suites pattern $$suite)"); \
		$(call gotest,e2e-$$suite,-tags e2e -parallel 3 -timeout 180m -run "$$pattern" $(or $(PACKAGES),./tests/e2e/...),$(progress) "compiling and running the suite $$suite"); \
		counts=$$($(SUMMARY) $(RESULTS)/e2e-$$suite.json 2>/dev/null | tail -n 1) || true; \
		echo "== suite $$suite ended after $$((SECONDS - began)) s: $$counts"; \
		files="$$files $(RESULTS)/e2e-$$suite.json"; \
	done; \
	$(SUMMARY) -table $$files

# Only the suite basics uses Helm 4 by itself.
HELM ?=
.PHONY: e2e-tools
e2e-tools: cluster-tools $(gotestsum) $(if $(named)$(filter all basics helm4,$(asked) $(HELM)),$(BIN)/helm4)

# The nodes of an existing cluster pull for themselves.
.PHONY: e2e-images
e2e-images: preflight-e2e
	@suites="$(if $(named),,$(suites))"; \
	[ -n "$${E2E_KUBECONFIG:-}" ] || $(progress) "pulling the images" scripts/images.sh $$suites

MINUTES ?= 10
SEED ?=
.PHONY: soak
soak: GOTESTSUM_FORMAT := $(or $(GOTESTSUM_FORMAT),standard-verbose)
soak: preflight-e2e tools image ## Run random disruptions on a kind cluster for MINUTES, and check that no data is lost. SEED=number repeats those of an earlier run. Needs Docker.
	@export E2E_SUITE=soak SOAK_SEED=$(SEED) SOAK_MINUTES=$(MINUTES); \
	$(call gotest,soak,-tags e2e -timeout $$(($(MINUTES) + 60))m -run '^TestSoak$$' ./tests/e2e/...,); \
	$(SUMMARY) -table $(RESULTS)/soak.json

.PHONY: test-sequences
test-sequences: GOTESTSUM_FORMAT := $(or $(GOTESTSUM_FORMAT),standard-verbose)
test-sequences: $(gotestsum) ## Run random sequences of commands on two regions for MINUTES, and check aliases and tokens against a model. SEED=number repeats one. Needs QDRANT_BIN and make programs.
	@export SEQUENCES_SEED=$(SEED) SEQUENCES_MINUTES=$(MINUTES); \
	$(call gotest,sequences,-timeout $$(($(MINUTES) + 60))m ./tests/sequences,); \
	$(SUMMARY) $(RESULTS)/sequences.json

.PHONY: bench
bench: $(helm) ## Run the benchmark for an hour, report in artifacts/bench, and update docs/performance.md. ARGS="--tier quick" only reports. Needs QDRANT_BIN or Docker.
	go test -run '^$$' -bench '^BenchmarkHits$$' -count 3 ./client/vector
	scripts/bench.sh --against all --out artifacts/bench $(or $(ARGS),--docs docs)

.PHONY: bench-files
bench-files: ## Load files of 3 GB with the command vector, and print the rates. Needs QDRANT_BIN, and 20 GB on the disk.
	go build -o $(BIN)/bench ./tools/bench
	go build -o $(BIN)/vector -ldflags "-s -w" ./client/cmd/vector
	$(BIN)/bench files $(ARGS)

.PHONY: bench-observe
bench-observe: ## Measure and bound the processor time in which shepherd observes large clusters.
	go test -run '^$$' -bench '^BenchmarkLook$$' -benchtime 1x ./internal/shepherd/tend

FUZZTIME ?= 60s
.PHONY: fuzz images programs qdrant-binary e2e-matrix runner-space
fuzz: ## Run each fuzz target for FUZZTIME.
	scripts/fuzz.sh "$(FUZZTIME)"

images: preflight-docker ## Pull the images for the compose and e2e suites, or for those of SUITE. Needs Docker.
	scripts/images.sh $(or $(asked),--compose all)

programs: ## Install the missing programs of the tests into bin/. Needs micromamba or conda, and npm for Azurite (SHORT=1 leaves out those of the slow tests).
	SHORT=$(SHORT) scripts/programs.sh $(BIN)

qdrant-binary: preflight-linux preflight-docker ## Copy the server from its image to bin/qdrant, for QDRANT_BIN. Needs Docker.
	scripts/qdrant-binary.sh $(BIN)/qdrant

runner-space: ## On a runner that GitHub hosts, delete the SDKs of Android and .NET, whose space the tests need. It does nothing elsewhere.
	@[ "$${RUNNER_ENVIRONMENT:-}" != github-hosted ] || sudo rm -rf /usr/local/lib/android /usr/share/dotnet

e2e-matrix: ## Write the names of the e2e suites as an output of a GitHub workflow.
	@names=$$(go run ./tools/suites names | awk '{ printf "%s\"%s\"", separator, $$1; separator = "," }'); \
	printf 'names=[%s]\n' "$$names" >>"$${GITHUB_OUTPUT:-/dev/stdout}"

##@ Tools

# The first prerequisite of a target that cannot work on every machine, so that it fails before it builds anything.
preflight-%:
	@scripts/preflight.sh $*

# $(call build,FILE,PACKAGE,LINKER FLAGS,TAGS) builds a tool in the cache, where Go leaves one that is up to date alone, and
# copies it into the clone.
define build
@echo "building $(notdir $(1)); the first time takes several minutes"; began=$$SECONDS; mkdir -p $(BIN) $(dir $(1)); \
$(progress) "building $(notdir $(1))" go build -buildvcs=false -tags "$(4)" -ldflags "-s -w $(3)" -o "$(TOOLS_CACHE)/$(notdir $(1))" $(2); \
install "$(TOOLS_CACHE)/$(notdir $(1))" $(1); echo "built $(notdir $(1)) in $$((SECONDS - began)) s"
endef

# $(call fetch,PACKAGE,VERSION) does the same for a tool that go.mod does not list.
define fetch
@echo "building $(notdir $(1)); the first time takes several minutes"; mkdir -p $(BIN); \
GOBIN="$(TOOLS_CACHE)" go install -ldflags "-s -w" $(1)@$(2); \
install "$(TOOLS_CACHE)/$(notdir $(1))" $(BIN)
endef

minor := $(lastword $(subst ., ,$(KUBERNETES_VERSION)))

$(BIN)/.helm-$(HELM_VERSION):
	# Set the versions that are set in a release of Helm. Without them, Helm assumes Kubernetes 1.20.
	$(call build,$(BIN)/helm,helm.sh/helm/v3/cmd/helm,-X helm.sh/helm/v3/internal/version.version=$(HELM_VERSION) -X helm.sh/helm/v3/pkg/lint/rules.k8sVersionMajor=1 -X helm.sh/helm/v3/pkg/lint/rules.k8sVersionMinor=$(minor) -X helm.sh/helm/v3/pkg/chartutil.k8sVersionMajor=1 -X helm.sh/helm/v3/pkg/chartutil.k8sVersionMinor=$(minor),)
	@touch $@

$(BIN)/.kind-$(KIND_VERSION):
	$(call build,$(BIN)/kind,sigs.k8s.io/kind,,)
	@touch $@

$(BIN)/.gotestsum-$(GOTESTSUM_VERSION):
	$(call build,$(BIN)/gotestsum,gotest.tools/gotestsum,,)
	@touch $@

$(BIN)/.actionlint-$(ACTIONLINT_VERSION):
	$(call fetch,github.com/rhysd/actionlint/cmd/actionlint,$(ACTIONLINT_VERSION))
	@touch $@

# The module contains one file for each vulnerability. govulncheck needs an index of modules to read them.
$(VULNDB)/index/db.json:
	$(call fetch,golang.org/x/vulndb/cmd/indexdb,$(VULNDB_VERSION))
	rm -rf "$(TOOLS_CACHE)"/vulndb-*
	indexdb -vulns "$$(go mod download -json golang.org/x/vulndb@$(VULNDB_VERSION) | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')/data/osv" -out $(VULNDB)

# Its version is in go.mod, so it is rebuilt when that changes.
$(BIN)/kubectl: tools/kubectl/main.go go.mod
	$(call build,$@,./tools/kubectl,,)

# Its version is in go.mod too. Unlike Helm 3, it uses the Kubernetes version of the client-go module that it is built
# with.
$(BIN)/helm4: go.mod
	$(call build,$@,helm.sh/helm/v4/cmd/helm,-X helm.sh/helm/v4/internal/version.version=$(call version_of,helm.sh/helm/v4),)

# It has many dependencies and only `make lint` needs it, so it is not a tool of go.mod.
$(BIN)/.golangci-lint-$(GOLANGCI_LINT_VERSION):
	$(call fetch,github.com/golangci/golangci-lint/v2/cmd/golangci-lint,$(GOLANGCI_LINT_VERSION))
	@touch $@

# For .ci/run.
$(BIN)/summary:
	go build -o $@ ./tools/summary

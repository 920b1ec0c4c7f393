package project

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/programtest"
)

// words runs a command in the root of the repository, apart from the make that may be running this test.
func words(t *testing.T, program string, arguments ...string) []string {
	t.Helper()
	require.NoError(t, repository.TrackSources())
	command := exec.CommandContext(t.Context(), program, arguments...)
	command.Dir, command.Stderr = root, os.Stderr
	command.Env = append(os.Environ(), "MAKEFLAGS=", "PACKAGES=", "RUN=.", "CC=true")
	out, err := command.Output()
	require.NoError(t, err)
	return strings.Fields(string(out))
}

// packagesOf returns those that a target of make passes to gotestsum, with the race detector on.
func packagesOf(t *testing.T, target string) []string {
	t.Helper()
	bin := t.TempDir()
	programtest.Write(t, filepath.Join(bin, "gotestsum"), []byte("#!/bin/sh\necho \"$@\"\n"))
	said := words(t, "make", target, "RACE=1", "gotestsum=", "SUMMARY=:", "BIN="+bin, "RESULTS="+bin)
	return slices.DeleteFunc(said, func(word string) bool { return !strings.HasPrefix(word, rootModule) })
}

func withTests(t *testing.T, tags string, patterns ...string) []string {
	t.Helper()
	const format = "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}"
	return words(t, "go", append([]string{"list", "-find", "-tags=" + tags, "-f", format}, patterns...)...)
}

// onlyAtNight are the packages whose tests would take the gate beyond its 30 minutes. The workflows run them.
var onlyAtNight = []string{
	"./tests/gate", "./tests/publish", "./tests/sequences", "./tests/faults", "./tests/alerts", "./tests/up", "./internal/dev/bench",
	"./tests/internal/crds", "./tests/internal/randomvalues", "./tests/internal/release",
	"./tools/bench", "./tools/gen", "./tools/image", "./tools/summary", "./tools/vulncheck", "./tools/up", "./tools/kubectl",
}

func TestEveryPackageIsInASectionOfTheGate(t *testing.T) {
	t.Parallel()
	const tags = "e2e,compose,controlplane"
	covered := slices.Concat(packagesOf(t, "test"), packagesOf(t, "test-rest"))
	assert.ElementsMatch(t, packagesOf(t, "test-short"), covered)
	for _, target := range []string{"test", "test-rest", "test-controlplane", "test-compose", "test-e2e"} {
		assert.Regexp(t, `(?m)^[^#]*\bmake `+target+`[ $]`, read(t, ".ci/run"))
	}
	// The packages of the last three.
	covered = append(covered, withTests(t, tags, "./internal/dev/local/...", "./tests/controlplane/...", "./tests/compose/...", "./tests/e2e/...")...)
	covered = append(covered, withTests(t, tags, onlyAtNight...)...)
	for _, name := range withTests(t, tags, "./...", "./client/...") {
		assert.True(t, slices.Contains(covered, name), "no section of .ci/run tests %s", name)
	}
}

func TestMakeTestCompilesLittle(t *testing.T) {
	t.Parallel()
	heavy := []string{"k8s.io/client-go/informers", "k8s.io/client-go/kubernetes/typed", "github.com/parquet-go", "github.com/apache/arrow-go", "helm.sh/helm/v3/pkg/action"}
	assert.Empty(t, violations(t, append([]string{"-test"}, packagesOf(t, "test")...), heavy))
}

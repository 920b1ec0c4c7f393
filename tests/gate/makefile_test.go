package gate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// make 3.81 ignores .SHELLFLAGS, and always passes -c.
func TestAFailedBuildLeavesNoStampWithMake381(t *testing.T) {
	t.Parallel()
	bin := t.TempDir()
	stamp := filepath.Join(bin, ".kind-v1")
	code, out := try(t, []string{programs(t, map[string]string{"go": "exit 1"})}, "make", ".SHELLFLAGS=-c", "BIN="+bin, "KIND_VERSION=v1", stamp)
	assert.NotZero(t, code, out)
	assert.Contains(t, out, "building kind")
	assert.NoFileExists(t, stamp)
}

func TestWhatCannotWorkBuildsNothing(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ command, program, script, says string }{
		{"test-e2e", "docker", "echo permission denied >&2; exit 1", "(permission denied)"},
		{"test-e2e", "docker", "exit 1", "no Docker engine answers"},
		{"test-compose", "docker", "exit 1", "no Docker engine answers"},
		{"images", "docker", "exit 1", "no Docker engine answers"},
		{"up UP=kind", "docker", "exit 1", "leave UP unset"},
		{"up TLS=1", "docker", "exit 1", "leave TLS unset"},
		{"publish", "docker", "exit 1", "no registry"},
		{"install", "docker", "exit 1", "name a registry and a namespace"},
		{"install OCI_REGISTRY=registry.invalid NAMESPACE=qdrant YES=", "docker", "exit 1", "set YES=1"},
		{"qdrant-binary", "uname", "echo Darwin", "runs only on Linux"},
		{"release-artifacts", "tar", "echo bsdtar", "need GNU tar"},
	} {
		t.Run(test.command, func(t *testing.T) {
			path := programs(t, map[string]string{test.program: test.script, "go": "echo go has run >&2; exit 1"})
			code, out := try(t, []string{path, "E2E_KUBECONFIG=", "OCI_REGISTRY=", "UP="}, append([]string{"make", "BIN=" + t.TempDir()}, strings.Fields(test.command)...)...)
			assert.NotZero(t, code, out)
			assert.Contains(t, out, test.says)
			assert.NotContains(t, out, "go has run")
		})
	}
}

func TestThePreflightOfKind(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		check, instances, clusters string
		advises                    bool
		code                       int
	}{
		"enough instances":     {check: "e2e", instances: "1024", clusters: "other"},
		"few":                  {check: "e2e", instances: "128", advises: true},
		"few, and one is busy": {check: "e2e", instances: "128", clusters: "qdrant-up", advises: true, code: 1},
		"few, in a second run": {check: "up", instances: "128", clusters: "qdrant-up", advises: true},
	} {
		path := programs(t, map[string]string{"sysctl": "echo " + test.instances, "docker": "echo " + test.clusters})
		code, out := try(t, []string{path, "E2E_KUBECONFIG=", "UP="}, "scripts/preflight.sh", test.check)
		assert.Equal(t, test.code, code, name)
		assert.Equal(t, test.advises, strings.Contains(out, "sudo sysctl fs.inotify"), name)
		assert.Equal(t, code == 0, strings.Contains(out, "usual minutes"), name)
	}
}

func TestE2EPullsItsImagesFirst(t *testing.T) {
	t.Parallel()
	offline := programs(t, map[string]string{"docker": `[ "$1" = info ]`})
	code, out := try(t, []string{offline, "E2E_KUBECONFIG="}, "make", "BIN="+t.TempDir(), "test-e2e")
	assert.NotZero(t, code, out)
	assert.Regexp(t, "cannot pull .*metrics-server", out)
	assert.NotContains(t, out, "building")

	code, out = try(t, []string{offline, "E2E_KUBECONFIG=existing"}, "make", "e2e-images")
	assert.Zero(t, code, out)
}

// runsOf returns the arguments of each run of gotestsum that a command of make asks for. It runs no test.
func runsOf(t *testing.T, arguments ...string) []string {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	path := programs(t, map[string]string{"gotestsum": `echo "$* " >>` + log, "docker": "exit 0"})
	command := []string{"make", "--old-file=e2e-tools", "--old-file=image", "gotestsum=", "SUMMARY=:", "BIN=" + t.TempDir(), "RESULTS=" + t.TempDir()}
	code, out := try(t, []string{path, "CC=true"}, append(command, arguments...)...)
	require.Zero(t, code, out)
	runs, err := os.ReadFile(log)
	require.NoError(t, err)
	return strings.Split(strings.TrimSuffix(string(runs), "\n"), "\n")
}

func TestWhatMakeTestSelects(t *testing.T) {
	t.Parallel()
	runs := runsOf(t, "test-short")
	require.Len(t, runs, 1)
	for _, want := range []string{" -short ", "/tests/render ", "/shepherd/tend ", "/client/vector "} {
		assert.Contains(t, runs[0], want)
	}
	assert.NotContains(t, runs[0], "/tests/gate ")

	split := runsOf(t, "test-short", "RACE=1")
	require.Len(t, split, 2)
	assert.Regexp(t, " -race .*/shepherd/tend ", split[1])
	assert.NotContains(t, split[1], "/internal/stat ")
	assert.NotContains(t, split[1], "/tests/")
	for word := range strings.FieldsSeq(runs[0]) {
		if strings.HasPrefix(word, "github.com/") {
			assert.Equal(t, 1, strings.Count(split[0]+split[1], " "+word+" "), word)
		}
	}
}

func TestTheTestCacheIsOffInCIAndWithAServer(t *testing.T) {
	t.Parallel()
	assert.NotContains(t, runsOf(t, "test", "QDRANT_BIN=")[0], " -count=1 ")
	assert.Contains(t, runsOf(t, "test", "QDRANT_BIN=", "CI=true")[0], " -count=1 ")
	assert.Contains(t, runsOf(t, "test", "QDRANT_BIN=qdrant")[0], " -count=1 ")
}

func TestPropertyTestsHaveAFixedSeedUnlessOneIsGiven(t *testing.T) {
	t.Parallel()
	const show = "--eval=seed: ; @echo seed $$RAPID_SEED."
	_, out := try(t, nil, "make", show, "seed")
	assert.Contains(t, out, "seed 1.")
	_, out = try(t, []string{"RAPID_SEED=7"}, "make", show, "seed")
	assert.Contains(t, out, "seed 7.")
	assert.Contains(t, runsOf(t, "test", "QDRANT_BIN=", "RAPID_SEED=7")[0], " -count=1 ")
}

func TestWhatMakeTestE2ESelects(t *testing.T) {
	t.Parallel()
	_, names := try(t, nil, "go", "run", "./tools/suites", "names")
	for variable, suites := range map[string]string{"SUITE=": "core", "SUITE=losses,scaling": "losses scaling", "RUN=TestTLS": "all", "SUITE=all": names} {
		runs := runsOf(t, "test-e2e", variable)
		require.Len(t, runs, len(strings.Fields(suites)), variable)
		for i, suite := range strings.Fields(suites) {
			assert.Contains(t, runs[i], "/e2e-"+suite+".json ")
		}
	}
}

func TestMakeTestE2EContinuesFromASuite(t *testing.T) {
	t.Parallel()
	runs := runsOf(t, "test-e2e", "SUITE=core,losses,scaling", "FROM=losses")
	require.Len(t, runs, 2)
	assert.Contains(t, runs[0], "/e2e-losses.json ")
}

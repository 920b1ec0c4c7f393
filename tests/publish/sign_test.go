package publish

import (
	"debug/elf"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/registry"
)

// shell returns a function that runs a script in the repository, with a directory of the test in $T.
func shell(t *testing.T, programs ...string) func(script string) (string, error) {
	t.Helper()
	slowtest.Skip(t)
	tools, err := filepath.Abs(filepath.Join(root, "bin"))
	require.NoError(t, err)
	t.Setenv("PATH", tools+string(os.PathListSeparator)+os.Getenv("PATH"))
	for _, program := range append(programs, "helm") {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("SKIP: there is no %s; run: make tools programs release-programs", program)
		}
	}
	home := t.TempDir()
	for _, variable := range []string{"T", "HELM_CACHE_HOME", "HELM_CONFIG_HOME", "HELM_DATA_HOME", "DOCKER_CONFIG", "TRIVY_CACHE_DIR"} {
		t.Setenv(variable, home)
	}
	return func(script string) (string, error) {
		command := exec.CommandContext(t.Context(), "bash", "-ec", script)
		command.Dir = root
		out, err := command.CombinedOutput()
		return string(out), err
	}
}

func TestSignedRelease(t *testing.T) {
	run, address := shell(t, "cosign", "syft", "jq"), registry.Start(t)+"/charts"
	works := func(script string) string {
		t.Helper()
		out, err := run(script)
		require.NoError(t, err, out)
		return out
	}
	// A real program, so that its SBOM has modules.
	works(`CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -o "$T/program" ./tools/suites`)
	binaries := fmt.Sprintf("-binary linux/amd64=%s/program -binary linux/arm64=%s", os.Getenv("T"), standIn(t, elf.EM_AARCH64))
	for variable, value := range map[string]string{
		"OCI_REGISTRY": address, "HELM_PUSH_FLAGS": "--plain-http", "COSIGN_PASSWORD": "", "IMAGE_PUSH_FLAGS": binaries, "VECTOR_PUSH_FLAGS": binaries,
	} {
		t.Setenv(variable, value)
	}
	const verify = `make verify-release COSIGN_PUBLIC_KEY="$T/cosign.pub" `
	fails := func(variables, why string) {
		t.Helper()
		out, err := run(verify + variables)
		require.Error(t, err, out)
		assert.Regexp(t, why, out)
	}
	works(`cd "$T"; cosign generate-key-pair; cosign generate-key-pair --output-key-prefix other`)
	assert.Contains(t, works("make publish"), "nothing is signed")
	fails("", `/qdrant@\S+ has no signature`)

	vector := regexp.MustCompile(`\S+/qdrant-vector:([^@]+)`).FindStringSubmatch(works(`make publish COSIGN_KEY="$T/cosign.key"`))
	works(`(cd "$T"; shasum --algorithm 256 program >checksums.txt); COSIGN_KEY="$T/cosign.key" scripts/sign.sh file "$T/checksums.txt"`)
	works(verify + `ARCHIVES="$T" OCI_REGISTRY="$OCI_REGISTRY/"`)
	fails(`COSIGN_PUBLIC_KEY="$T/other.pub"`, "has no signature")
	fails(`COSIGN_PUBLIC_KEY="$T/absent.pub"`, "cannot verify the signature")
	fails(`COSIGN_PUBLIC_KEY="$T/cosign.key"`, "cannot verify the signature")

	page, err := os.ReadFile(filepath.Join(root, "docs", "security.md"))
	require.NoError(t, err)
	documented := strings.NewReplacer("REGISTRY", address, "VERSION", vector[1]).Replace(regexp.MustCompile("cosign trusted-root[^`]+").FindString(string(page)))
	works(`cd "$T"; ` + documented)
	sbom, err := os.ReadFile(filepath.Join(os.Getenv("T"), "sbom.json"))
	require.NoError(t, err)
	modules := regexp.MustCompile(`\tdep\t(\S+)\t(v\S+)`).FindAllStringSubmatch(works(`go version -m "$T/program"`), -1)
	require.NotEmpty(t, modules)
	for _, module := range modules {
		assert.Contains(t, string(sbom), module[1]+"@"+module[2])
	}

	works(`echo >>"$T/program"`)
	fails(`ARCHIVES="$T"`, "program: FAILED")
	out, err := run(`cd "$T"; ` + documented)
	require.Error(t, err)
	assert.Contains(t, out, "program: FAILED")
	// The image with that changed byte gets the tag, and an SBOM by the right key.
	works(`go run ./tools/image -command vector -platform linux/amd64,linux/arm64 $VECTOR_PUSH_FLAGS -push ` + vector[0])
	works(`cd "$T"; echo '{}' >sbom.json; cosign signing-config create --out config.json
		cosign attest --yes --key cosign.key --signing-config config.json --trusted-root root.json --type cyclonedx --predicate sbom.json ` + vector[0])
	fails("", `/qdrant-vector:\S+ has no signature`)
}

func TestScan(t *testing.T) {
	run := shell(t, "trivy")
	// Whether a waiver has expired is for make scan to say.
	waivedUntil := func(year string) string {
		return `sed 's/expired_at: .*/expired_at: ` + year + `-01-01/' scripts/scan-waivers.yaml >"$T/w.yaml"; WAIVERS="$T/w.yaml" scripts/scan.sh config `
	}
	out, err := run(waivedUntil("2999") + "values/values-prod.yaml")
	require.NoError(t, err, out)
	out, err = run(waivedUntil("2000") + "values/values-prod.yaml")
	require.Error(t, err)
	assert.Regexp(t, `have expired.* KSV-0036`, out)
	out, err = run(`echo 'extraContainers: [{name: x, image: "x:1", securityContext: {privileged: true}}]' >"$T/v.yaml"; ` +
		waivedUntil("2999") + `"$T/v.yaml"`)
	require.Error(t, err)
	assert.Contains(t, out, "securityContext.privileged")
}

func TestEachWaiverHasAReasonAndExpires(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "scripts", "scan-waivers.yaml"))
	require.NoError(t, err)
	var kinds map[string][]map[string]any
	require.NoError(t, yaml.Unmarshal(text, &kinds))
	for _, waiver := range slices.Concat(slices.Collect(maps.Values(kinds))...) {
		assert.NotEmpty(t, waiver["statement"], waiver["id"])
		assert.NotEmpty(t, waiver["expired_at"], waiver["id"])
	}
}

package project

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/module"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// TestGoInstallFromABareClone: Given a repository with the commits of this branch and no tag; When somebody runs
// `go install …@latest` for both commands; Then they work.
func TestGoInstallFromABareClone(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	bare, bin := t.TempDir(), t.TempDir()
	output(t, bare, nil, "git", "init", "--quiet", "--bare", "--initial-branch=main")
	output(t, root, nil, "git", "push", "--quiet", "--no-verify", "--no-follow-tags", bare, "HEAD:refs/heads/main")
	goEnv := func(name string) string { return output(t, root, nil, "go", "env", name) }
	environment := []string{
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + bare + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + rootModule,
		"GIT_ALLOW_PROTOCOL=file", "GONOPROXY=" + rootModule, "GOSUMDB=off", "GOTOOLCHAIN=local", "GOBIN=" + bin,
		// A shared module cache could have a version that the repository lacks. It still serves the dependencies, and
		// -trimpath lets the build cache recognise them in their new place.
		"GOMODCACHE=" + t.TempDir(), "GOFLAGS=-modcacherw " + repository.CompilerFlags,
		"GOPROXY=file://" + filepath.ToSlash(goEnv("GOMODCACHE")) + "/cache/download," + goEnv("GOPROXY"),
	}
	for _, command := range []string{rootModule + "/cmd/vector", clientModule + "/cmd/vector", rootModule + "/cmd/shepherd"} {
		output(t, bin, environment, filepath.Join(goEnv("GOROOT"), "bin", "go"), "install", "-ldflags=-s -w", command+"@latest")
		assert.NotEmpty(t, output(t, bin, nil, filepath.Join(bin, filepath.Base(command)), "version"))
	}
	vector, err := os.Stat(filepath.Join(bin, "vector"))
	require.NoError(t, err)
	assert.Less(t, vector.Size(), int64(33_000_000), "the command has grown; see what a new dependency brings")
}

// An outdated client may still compile, and `go install` would then build another shepherd than the one that is tested.
func TestShepherdRequiresThePresentClient(t *testing.T) {
	t.Parallel()
	if output(t, root, nil, "git", "rev-parse", "--is-shallow-repository") == "true" {
		t.Skip("SKIP: this clone has no history; run: git fetch --unshallow")
	}
	commit, err := module.PseudoVersionRev(required(t, mod(t, "go.mod"), clientModule))
	require.NoError(t, err)
	require.Empty(t, output(t, root, nil, "git", "rev-list", "HEAD.."+commit), "go.mod requires a commit of another branch; run: make client-version")
	diff := []string{"diff", "--name-only", commit, "HEAD", "--", ":!*_test.go"}
	linked := violations(t, []string{"./cmd/...", "./pkg/..."}, []string{clientModule})
	require.NotEmpty(t, linked)
	for _, path := range linked {
		diff = append(diff, ":(glob)"+strings.TrimPrefix(path, rootModule+"/")+"/*.go")
	}
	assert.Empty(t, output(t, root, nil, "git", diff...), "these files have changed since the commit that go.mod requires; run: make client-version")
}

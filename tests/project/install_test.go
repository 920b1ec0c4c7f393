package project

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
	for _, command := range []string{clientModule + "/cmd/vector", rootModule + "/cmd/shepherd"} {
		output(t, bin, environment, filepath.Join(goEnv("GOROOT"), "bin", "go"), "install", "-ldflags=-s -w", command+"@latest")
		assert.NotEmpty(t, output(t, bin, nil, filepath.Join(bin, filepath.Base(command)), "version"))
	}
	vector, err := os.Stat(filepath.Join(bin, "vector"))
	require.NoError(t, err)
	assert.Less(t, vector.Size(), int64(33_000_000), "the command has grown; see what a new dependency brings")
}

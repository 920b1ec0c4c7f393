package compose

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
)

const root = "../.."

// A variable that .env.example does not explain is one that nobody finds; a default that it gets wrong is worse.
func TestEnvExampleIsComplete(t *testing.T) {
	used := map[string]string{}
	for _, file := range []string{"compose.yaml", "compose.monitoring.yaml", "compose.proxy.yaml", "compose.tls.yaml"} {
		content := regexp.MustCompile(`(?m)^\s*#.*$`).ReplaceAllString(read(t, "compose", file), "")
		// $${ is for the shell in the container.
		for _, match := range regexp.MustCompile(`[^$]\$\{([A-Z_]+)(?::-([^}]*))?`).FindAllStringSubmatch(content, -1) {
			name, fallback := match[1], match[2]
			if previous, seen := used[name]; seen && previous != fallback && fallback != "" {
				assert.Empty(t, previous, "%s has two defaults", name)
			}
			if used[name] == "" {
				used[name] = fallback
			}
		}
	}
	require.NotEmpty(t, used)

	explained := map[string]string{}
	explanation := false
	for line := range strings.Lines(read(t, "compose", ".env.example")) {
		line = strings.TrimSpace(line)
		assignment := regexp.MustCompile(`^#?([A-Z_]+)=(.*)$`).FindStringSubmatch(line)
		switch {
		case assignment != nil:
			assert.True(t, explanation, "%s has no explanation above it", assignment[1])
			assert.True(t, strings.HasPrefix(line, "#"), "%s is set: a copy of the file must change nothing", assignment[1])
			explained[assignment[1]] = assignment[2]
		case strings.HasPrefix(line, "# "):
			explanation = true
		case line == "":
			explanation = false
		}
	}
	assert.Equal(t, used, explained, ".env.example (the second) has to have the variables and defaults of the compose files (the first)")
}

func TestKeysThatTheServerGets(t *testing.T) {
	shell, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("SKIP: the command of compose.yaml needs bash to be run: install it with the system's package manager")
	}
	var file struct {
		Services map[string]struct{ Command []string }
	}
	require.NoError(t, yaml.Unmarshal([]byte(read(t, "compose", "compose.yaml")), &file))
	command := file.Services["qdrant"].Command
	require.Len(t, command, 3)
	require.Equal(t, []string{"bash", "-c"}, command[:2])
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "qdrant"),
		[]byte("#!"+shell+"\necho \"started: ${QDRANT__SERVICE__API_KEY-none} ${QDRANT__SERVICE__ALT_API_KEY-none} ${QDRANT__SERVICE__READ_ONLY_API_KEY-none}\"\n"), 0o700))
	for _, test := range []struct{ name, key, other, want string }{
		{"no key", "not set", "", "started: none none none\n"},
		{"a key", "k", "", "started: k none none\n"},
		{"all keys", "k", "o", "started: k o o\n"},
		{"an empty key", "", "", "warning: QDRANT_API_KEY is empty, so the server accepts every request\nstarted: none none none\n"},
		{"line feeds", "k\n", "o\r\n", "started: k o o\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			// Compose makes $ of $$.
			run := exec.CommandContext(t.Context(), shell, "-c", strings.ReplaceAll(command[2], "$$", "$"))
			run.Dir = dir
			run.Env = []string{"QDRANT__SERVICE__API_KEY=" + test.key, "QDRANT__SERVICE__ALT_API_KEY=" + test.other, "QDRANT__SERVICE__READ_ONLY_API_KEY=" + test.other}
			out, err := run.CombinedOutput()
			assert.Equal(t, test.want, string(out))
			assert.NoError(t, err)
		})
	}
}

// The stack runs what the chart installs, and the Prometheus whose parser checks the rules.
func TestImagesFollowTheProject(t *testing.T) {
	appVersion := find(t, `(?m)^appVersion: "?v?([\d.]+)"?`, read(t, "charts", "qdrant", "Chart.yaml"))
	assert.Contains(t, read(t, "compose", "compose.yaml"), fmt.Sprintf("docker.io/qdrant/qdrant:v%s-unprivileged", appVersion))

	assert.Contains(t, read(t, "compose", "compose.yaml"), "image: "+images.Nginx+"\n")

	// As a module, Prometheus 3.15.0 is v0.315.0.
	minor := find(t, `github.com/prometheus/prometheus v0\.3(\d+\.\d+)`, read(t, "go.mod"))
	assert.Contains(t, read(t, "compose", "compose.monitoring.yaml"), "docker.io/prom/prometheus:v3."+minor)
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(append([]string{root}, path...)...))
	require.NoError(t, err)
	return string(content)
}

func find(t *testing.T, pattern, in string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(in)
	require.NotNil(t, match, "nothing matches %s", pattern)
	return match[1]
}

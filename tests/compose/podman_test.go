//go:build compose

package compose

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/programtest"
)

// Versions of podman-compose: the newest, and an old one that distributions still have.
var podmanComposes = []string{"1.6.0", "1.0.6"}

// Implementations of compose understand different forms of variables. One that does not understand how the key is handed on would start a
// server that is open to all. So all of them have to make the same environment of the file.
func TestPodmanComposeReadsTheSameEnvironment(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("SKIP: podman-compose is a Python program: install python3 and pip")
	}
	docker, err := composeCommand()
	if err != nil {
		t.Skipf("SKIP: %v", err)
	}
	file := filepath.Join(root, "compose", "compose.yaml")
	bin := t.TempDir()
	// It asks for the version of podman, also when it only reads files.
	programtest.Write(t, filepath.Join(bin, "podman"), []byte("#!/bin/sh\necho podman version 5.0.0\n"))

	for _, version := range podmanComposes {
		t.Run(version, func(t *testing.T) {
			packages := t.TempDir()
			if _, err := run(t.Context(), nil, python, "-m", "pip", "install", "--quiet", "--target", packages, "podman-compose=="+version); err != nil {
				t.Skipf("SKIP: %v", err)
			}
			for name, given := range map[string][]string{
				"no key":       nil,
				"an empty key": {"QDRANT_API_KEY="},
				"all keys":     {"QDRANT_API_KEY=a", "QDRANT_ALT_API_KEY=b", "QDRANT_READ_ONLY_API_KEY=c", "QDRANT_HNSW_M=7", "QDRANT_ALLOWED_HOSTS=a,b"},
			} {
				environ := append((&stack{}).environ(), given...)
				want := environmentOf(t, environ, append(slices.Clone(docker), "--env-file", os.DevNull, "--file", file, "config")...)
				got := environmentOf(t, append(environ, "PYTHONPATH="+packages, "PATH="+bin+":"+os.Getenv("PATH")), python, "-m", "podman_compose", "--file", file, "config")
				assert.Equal(t, unescaped(want), got, name)
				assert.Contains(t, got, "QDRANT__SERVICE__API_KEY", name)
				assert.Contains(t, got["NGINX_CONF"], "map $host ", name)
			}
		})
	}
}

// unescaped undoes that Docker Compose prints each $ as $$, so that its output is a compose file again.
func unescaped(printed map[string]string) map[string]string {
	variables := map[string]string{}
	for name, value := range printed {
		variables[name] = strings.ReplaceAll(value, "$$", "$")
	}
	return variables
}

// environmentOf returns the variables of the server and of nginx in what a `config` command prints: a map, or a list of NAME=VALUE.
func environmentOf(t *testing.T, environ []string, command ...string) map[string]string {
	t.Helper()
	out, err := run(t.Context(), environ, command...)
	require.NoError(t, err)
	var config struct {
		Services map[string]struct{ Environment any }
	}
	require.NoError(t, yaml.Unmarshal([]byte(out), &config), out)
	found := map[string]string{}
	for _, service := range config.Services {
		switch variables := service.Environment.(type) {
		case map[string]any:
			for name, value := range variables {
				found[name], _ = value.(string)
			}
		case []any:
			for _, variable := range variables {
				name, value, _ := strings.Cut(variable.(string), "=")
				found[name] = value
			}
		}
	}
	require.NotEmpty(t, found, out)
	return found
}

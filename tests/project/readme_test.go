package project

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheReadmeBeginsWithRealCommands(t *testing.T) {
	t.Parallel()
	screen, _, _ := strings.Cut(read(t, "README.md"), "## Shepherd at work")
	this := here(t)
	var commands []string
	for _, row := range regexp.MustCompile(`(?m)^((?:make|helm|docker) [^#&\n]+)`).FindAllStringSubmatch(screen, -1) {
		words := strings.Fields(row[1])
		commands = append(commands, words[0]+" "+words[1])
		switch words[0] {
		case "make":
			assert.Contains(t, this.targets, words[1])
			for _, assignment := range words[2:] {
				variable, _, _ := strings.Cut(assignment, "=")
				assert.True(t, this.variables(variable), "nothing reads %s", variable)
			}
		case "docker":
			assert.FileExists(t, filepath.Join(root, "compose.yaml"))
		case "helm":
			assert.FileExists(t, filepath.Join(root, words[3], "Chart.yaml"))
			assert.FileExists(t, filepath.Join(root, words[5]))
		}
	}
	assert.Equal(t, []string{
		"make up", "make test", "helm install", "make install", "make publish", "make plugin", "helm install",
		"docker compose", "make test-e2e", "make publish",
	}, commands)
	assert.NotRegexp(t, `values-(prod|hardened|low-latency)`, screen, "production has one file")
}

package project

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestReadmeIsShort(t *testing.T) {
	t.Parallel()
	assert.LessOrEqual(t, len(read(t, "README.md")), 7000, "the rest belongs in docs/")
}

func TestTheFirstScreenHasRealCommands(t *testing.T) {
	t.Parallel()
	screen := strings.Join(strings.Split(read(t, "README.md"), "\n")[:24], "\n")
	this := here(t)
	var commands []string
	// A row has the command, what it does, what it needs and its minutes.
	for _, row := range regexp.MustCompile("(?m)^\\| `(.+?)` \\| [^|]+ \\| [^|]+ \\| [^|]*\\d[^|]* \\|$").FindAllStringSubmatch(screen, -1) {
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
		}
	}
	assert.Equal(t, []string{"make up", "make test", "docker compose", "helm install", "make test-e2e", "make install"}, commands)
}

package project

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheCommandsOfTheReadmeExist(t *testing.T) {
	t.Parallel()
	this := here(t)
	commands := regexp.MustCompile(`(?m)^((?:make|helm|docker) [^#&\n]+)`).FindAllStringSubmatch(read(t, "README.md"), -1)
	assert.NotEmpty(t, commands)
	for _, row := range commands {
		words := strings.Fields(row[1])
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
}

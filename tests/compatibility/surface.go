// Package compatibility holds the project to what its releases offered. testdata/releases has the values of each one, and the
// names, the API and the examples of the last, which `make record-release` writes. testdata/formats has what they have stored.
package compatibility

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
)

// surface lists the names that programs depend on in a source tree, sorted, each with its kind in front.
func surface(t *testing.T, tree string) []string {
	t.Helper()
	var values valuesSchema
	require.NoError(t, json.Unmarshal(read(t, tree, "charts/qdrant/values.schema.json"), &values))
	names := values.paths("value ")
	for _, main := range []string{"cmd/shepherd", "client/cmd/vector"} {
		binary := build(t, tree, main)
		names = slices.Concat(names, flags(t, binary, main), referencedFlags(t, binary, main))
	}
	for _, source := range []string{"Makefile", "charts/qdrant/alerts", "compose", "client", "internal"} {
		require.NoError(t, fs.WalkDir(os.DirFS(tree), source, func(file string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && !strings.HasSuffix(file, "_test.go") {
				names = append(names, declared(file, string(read(t, tree, file)))...)
			}
			return err
		}))
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// declarations finds names in the files whose paths match, and that have a text.
var declarations = []struct {
	kind, text string
	path, name *regexp.Regexp
}{
	{"target", "", regexp.MustCompile(`^Makefile$`), regexp.MustCompile(`(?m)^([a-z0-9-]+):.*## `)},
	{"alert", "", regexp.MustCompile(`^charts/`), regexp.MustCompile(`- alert: (\w+)`)},
	{"compose", "", regexp.MustCompile(`^compose/compose.*yaml$`), regexp.MustCompile(`[^$]\$\{([A-Z_]+)`)},
	// A name, and then its help.
	{"metric", "client_golang/prometheus", regexp.MustCompile(`\.go$`), regexp.MustCompile(`"(?:shepherd_)?([a-z_]+)",\s*(?:Help:\s*)?"[A-Z0-9]\w* `)},
	{"json vector", "", regexp.MustCompile(`^client/internal/command/.*\.go$`), jsonField},
	{"json shepherd", "", regexp.MustCompile(`^internal/((shepherd|backup|compare|features|marks|standby)/.*|clusterapi/log)\.go$`), jsonField},
}

var jsonField = regexp.MustCompile(`json:"(\w+)`)

func declared(file, text string) (names []string) {
	for _, d := range declarations {
		if d.path.MatchString(file) && strings.Contains(text, d.text) {
			for _, match := range d.name.FindAllStringSubmatch(text, -1) {
				names = append(names, d.kind+" "+match[1])
			}
		}
	}
	return names
}

type valuesSchema struct {
	Properties map[string]valuesSchema `json:"properties"`
}

func (s valuesSchema) paths(prefix string) (paths []string) {
	for name, property := range s.Properties {
		paths = append(append(paths, prefix+name), property.paths(prefix+name+".")...)
	}
	return paths
}

var (
	subcommand = regexp.MustCompile(`(?m)^([a-z][a-z-]*)\t`)
	// A shorthand, a flag, or its variable.
	flagName = regexp.MustCompile(`(?m)^  (-\w), (--[\w-]+)|^      (--[\w-]+)|\(([A-Z]+_[A-Z0-9_]+)\)`)
)

var (
	referencedCommand = regexp.MustCompile("^## `\\w+ (.+)`")
	referencedFlag    = regexp.MustCompile("^\\| `(--[\\w-]+).*\\(([A-Z]+_[A-Z0-9_]+)\\)")
)

// referencedFlags finds the flags that the help hides, with their variables, in the reference that a program prints.
func referencedFlags(t *testing.T, binary, main string) (names []string) {
	t.Helper()
	var command string
	for line := range strings.Lines(run(t, "", binary, "reference")) {
		if match := referencedCommand.FindStringSubmatch(line); match != nil {
			command = "command " + main + " " + match[1]
		}
		if match := referencedFlag.FindStringSubmatch(line); match != nil {
			names = append(names, command+" "+match[1], command+" "+match[2])
		}
	}
	return names
}

// flags asks a command for its flags, and for those of its subcommands.
func flags(t *testing.T, binary, main string, words ...string) []string {
	t.Helper()
	command := strings.Join(append([]string{"command", main}, words...), " ")
	names := []string{command}
	for _, match := range flagName.FindAllStringSubmatch(run(t, "", binary, slices.Concat(words, []string{"--help"})...), -1) {
		for name := range strings.FieldsSeq(strings.Join(match[1:], " ")) {
			names = append(names, command+" "+name)
		}
	}
	for _, match := range subcommand.FindAllStringSubmatch(run(t, "", binary, slices.Concat([]string{"__complete"}, words, []string{""})...), -1) {
		if match[1] != "help" && match[1] != "completion" {
			names = append(names, flags(t, binary, main, slices.Concat(words, match[1:])...)...)
		}
	}
	return names
}

func build(t *testing.T, tree, main string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), path.Base(main))
	run(t, tree, "go", "build", "-ldflags=-s -w", "-o", binary, "./"+main)
	return binary
}

// run returns the standard output of a program that must succeed.
func run(t *testing.T, directory, program string, args ...string) string {
	t.Helper()
	require.NoError(t, repository.TrackSources())
	var complaints strings.Builder
	command := exec.CommandContext(t.Context(), program, args...)
	command.Dir, command.Stderr = directory, &complaints
	output, err := command.Output()
	require.NoError(t, err, "%s %v\n%s%s", program, args, output, &complaints)
	return string(output)
}

func read(t *testing.T, elements ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(elements...))
	require.NoError(t, err)
	return content
}

package docs

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vectorcommand"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
)

var roots = map[string]func() *cobra.Command{
	"shepherd": func() *cobra.Command { return command.Root("1.2.3", command.Process{}) },
	"vector":   func() *cobra.Command { return vectorcommand.Root("1.2.3", nil, commandline.Streams{}) },
}

func printed(t *testing.T, program string, arguments ...string) string {
	t.Helper()
	var out bytes.Buffer
	require.Zero(t, commandline.Run(t.Context(), roots[program](), arguments, commandline.Streams{Out: &out, Err: &out}), out.String())
	return out.String()
}

func forPeople(parent *cobra.Command) (all []*cobra.Command) {
	for _, cmd := range parent.Commands() {
		if !cmd.Hidden && cmd.Name() != "version" && !strings.Contains(cmd.GroupID, "Chart") {
			all = append(append(all, cmd), forPeople(cmd)...)
		}
	}
	return all
}

func TestEachCommandHasAParagraphAndAnExample(t *testing.T) {
	t.Parallel()
	for program, newRoot := range roots {
		for _, cmd := range forPeople(newRoot()) {
			assert.NotEmpty(t, cmd.Long, cmd.CommandPath())
			examples, err := calls(block{language: "bash", text: strings.ReplaceAll(cmd.Example, "kubectl ", "")})
			require.NoError(t, err)
			assert.NotEmpty(t, examples, cmd.CommandPath())
			for _, example := range examples {
				found, rest, err := newRoot().Find(example.words[1:])
				require.NoError(t, err)
				assert.Equal(t, cmd.CommandPath(), found.CommandPath())
				assert.NoError(t, found.ParseFlags(rest), example.words)
				assert.NoError(t, found.ValidateArgs(found.Flags().Args()), example.words)
			}
			_, flags, _ := strings.Cut(printed(t, program, append(strings.Fields(cmd.CommandPath())[1:], "--help")...), "\nFlags:")
			for line := range strings.Lines(flags) {
				assert.LessOrEqual(t, len(line), 121, line)
			}
		}
	}
}

func TestVersionAndCompletion(t *testing.T) {
	t.Parallel()
	for program := range roots {
		assert.Equal(t, program+" version 1.2.3\n", printed(t, program, "--version"))
		assert.Contains(t, printed(t, program, "completion", "bash"), "__start_"+program)
	}
}

func TestTheHelpHidesWhatTheChartSets(t *testing.T) {
	t.Parallel()
	help := printed(t, "shepherd", "status", "--delete-claims", "--help")
	assert.NotContains(t, help, "--delete-claims")
	assert.Contains(t, help, "Connection Flags:")
	assert.Contains(t, printed(t, "shepherd", "tend", "--help"), "--delete-claims")
}
